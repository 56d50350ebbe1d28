namespace LockService.Recipes.Leases;

/// <summary>An edge of the wait-for graph.</summary>
/// <param name="Waiter">The owner that waits.</param>
/// <param name="Blocker">The owner that holds the lock or is an earlier waiter.</param>
/// <param name="Holds">True if the blocker is a holder, false if it is a waiter.</param>
/// <param name="Waiting">The approximate time for which the waiter has waited.</param>
public sealed record LockWait(string Lock, string Waiter, string Blocker, bool Holds, TimeSpan Waiting)
{
    /// <summary>The waiter's queue position, starting at 1.</summary>
    public int Position { get; init; }

    /// <summary>Whether the blocker is a former holder whose lock delay is running. A delay ends by itself, so it is in no deadlock.</summary>
    public bool IsDelay { get; init; }
}
