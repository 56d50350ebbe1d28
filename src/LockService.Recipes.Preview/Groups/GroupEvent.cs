using LockService.Store.Feeds;

namespace LockService.Recipes.Preview.Groups;

/// <summary>A change in a group's membership.</summary>
public sealed record GroupEvent(GroupEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == GroupEventType.Resync;

    /// <summary>The member's name; null for <see cref="GroupEventType.Resync"/>.</summary>
    public string? Member { get; init; }

    /// <summary>The JSON data that the member has published.</summary>
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>The member's weight in the partition assignment.</summary>
    public int Weight { get; init; }

    /// <summary>The whole state; only for <see cref="GroupEventType.Resync"/>.</summary>
    public GroupState? State { get; init; }
}
