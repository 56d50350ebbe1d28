namespace LockService.Store.Requests;

/// <summary>
/// Marks the current request as one that only renews or ends leases. Its reads have a queue of their own, so that other reads cannot delay
/// a renewal until its lease expires. The mark flows with the async context, like <see cref="StoreAccount"/>.
/// </summary>
public static class HolderPriority
{
    private static readonly AsyncLocal<bool> s_applies = new();

    /// <summary>Whether the reads of the current async method, and of the methods that it calls, are a holder's. False by default.</summary>
    public static bool Applies
    {
        get => s_applies.Value;
        set => s_applies.Value = value;
    }
}
