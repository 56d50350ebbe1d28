using LockService.Store.Feeds;

namespace LockService.Recipes.Queues;

/// <summary>An event of a queue.</summary>
public sealed record QueueEvent(QueueEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == QueueEventType.Resync;

    /// <summary>The id of the message that the event concerns.</summary>
    public string? MessageId { get; init; }

    /// <summary>The whole state; only for <see cref="QueueEventType.Resync"/>.</summary>
    public QueueState? State { get; init; }
}
