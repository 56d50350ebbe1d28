using LockService.Recipes.Queueing.Backlog;

namespace LockService.Recipes.Queueing.Deliveries;

/// <summary>A step in what becomes of a message.</summary>
/// <param name="Name">The message.</param>
/// <param name="Before">Its delivery before; null if there is none, since the message was never leased nor delayed.</param>
/// <param name="To">The delivery's record after it; null if the message is removed.</param>
internal readonly record struct DeliveryMove(MessageName Name, SeenDelivery? Before, DeliveryRecord? To)
{
    internal DeliveryMove(ReadyMessage ready, DeliveryRecord? to)
        : this(ready.Name, ready.Delivery, to) { }

    internal DeliveryMove(SeenDelivery seen, DeliveryRecord? to)
        : this(seen.Name, seen, to) { }

    /// <summary>The delivery after it, unless the message is removed.</summary>
    internal SeenDelivery After => new(Name, Before is { } before ? before.Version + 1 : 0, To!);

    /// <summary>Whether the message's group begins to wait for it.</summary>
    internal bool TakesGroup => To is { LeadsGroup: true } && Before is not { Record.LeadsGroup: true };

    /// <summary>Whether the next message of the group can be leased.</summary>
    internal bool FreesGroup => To is not { LeadsGroup: true } && Before is { Record.LeadsGroup: true };

    /// <summary>Whether there may be something for callers that wait: this message, or the next one of its group.</summary>
    internal bool MakesReady => FreesGroup || To is { State: DeliveryState.Returned };
}
