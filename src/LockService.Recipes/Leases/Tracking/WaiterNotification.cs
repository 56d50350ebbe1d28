namespace LockService.Recipes.Leases.Tracking;

/// <summary>The notifications that a <see cref="WaiterMailbox"/> holds. Each becomes the <c>WaiterEvent</c> of the same name.</summary>
[Flags]
internal enum WaiterNotification
{
    /// <summary>
    /// The waiter was removed from its document. Unlike the other notifications, this one stays in the mailbox permanently.
    /// </summary>
    Dropped = 1,
    LivenessChanged = 2,
    ResyncRequested = 4,
}
