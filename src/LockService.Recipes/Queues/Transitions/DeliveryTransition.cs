using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>A change of one message's state.</summary>
/// <param name="Before">The delivery record before the change; null if the message has never been leased or delayed.</param>
/// <param name="To">The delivery record after the change; null to delete the message.</param>
internal readonly record struct DeliveryTransition(MessageName Name, VersionedDelivery? Before, DeliveryRecord? To)
{
    internal DeliveryTransition(ReadyMessage ready, DeliveryRecord? to)
        : this(ready.Name, ready.Delivery, to) { }

    internal DeliveryTransition(VersionedDelivery seen, DeliveryRecord? to)
        : this(seen.Name, seen, to) { }

    /// <summary>The limit that applies if the change adds znodes.</summary>
    internal QuotaClass GrowthClass { get; init; } = QuotaClass.Backlog;

    /// <summary>Whether a leased message is deleted on request, which an operator's forced deletion also does.</summary>
    internal bool IsAck => this is { Before.Record.State: DeliveryState.Leased, To: null, IsExpiry: false };

    private bool IsExpiry { get; init; }

    /// <summary>The delivery after the change. Not valid for a deletion.</summary>
    internal VersionedDelivery After => new(Name, Before is { } before ? before.Version + 1 : 0, To!);

    /// <summary>Whether the message starts to block the other messages of its group.</summary>
    internal bool TakesGroup => To is { BlocksGroup: true } && Before is not { Record.BlocksGroup: true };

    /// <summary>Whether the message stops blocking its group.</summary>
    internal bool FreesGroup => To is not { BlocksGroup: true } && Before is { Record.BlocksGroup: true };

    /// <summary>The number of operations that a deletion or a redrive takes: for the record, the markers or the message, and the group.</summary>
    internal int Operations => FreesGroup ? 4 : 3;

    /// <summary>Whether a message becomes ready: this one, or the next one in its group.</summary>
    internal bool MakesReady => FreesGroup || To is { State: DeliveryState.Returned };

    /// <summary>
    /// Returns this transition, or the deletion of the message if its TTL has expired and it would not be leased afterwards.
    /// </summary>
    internal DeliveryTransition OrRemovalIfExpired(long now) =>
        Name.HasExpired(now) && To is { State: not DeliveryState.Leased } ? this with { To = null, IsExpiry = true } : this;
}
