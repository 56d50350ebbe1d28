using LockService.Store.Documents;

namespace LockService.Recipes.Queues;

/// <summary>The settings and message counts of a queue.</summary>
public sealed record QueueState(string Name, QueueSettings Settings)
{
    /// <summary>The version of the settings, for use in a <see cref="StateCondition"/>. Equal settings have the same version.</summary>
    public long Version => Settings.Version;

    /// <summary>Names the messages that were counted, for a conditional purge, redrive or deletion; null if the queue does not exist.</summary>
    public string? AsOf { get; init; }

    /// <summary>Up to ten groups that wait behind a dead letter. Always empty in a list of queues.</summary>
    public IReadOnlyList<BlockedGroup> BlockedGroups { get; init; } = [];

    /// <summary>Whether deliveries are paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Messages that can be leased.</summary>
    public long Ready { get; init; }

    /// <summary>Messages whose delay has not elapsed.</summary>
    public long Delayed { get; init; }

    /// <summary>Messages that are leased to a consumer.</summary>
    public long Leased { get; init; }

    /// <summary>Messages that have reached their maximum number of deliveries.</summary>
    public long DeadLettered { get; init; }

    /// <summary>
    /// The longest time since a message first became due, on ZooKeeper's wall clock, without dead letters; null if no message is due.
    /// </summary>
    public TimeSpan? OldestAge { get; init; }

    /// <summary>
    /// For how long the queue has had a due message but no acknowledgement, to about a minute. A postponed message counts from the
    /// end of its delay. Zero while the queue is paused.
    /// </summary>
    public TimeSpan WithoutProgress { get; init; }
}
