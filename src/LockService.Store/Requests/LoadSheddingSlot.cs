namespace LockService.Store.Requests;

/// <summary>
/// The slot that the current request holds in the HTTP layer's limit on work in flight. It flows with the async context, like
/// <see cref="StoreAccount"/>.
/// </summary>
/// <remarks>
/// A request that waits for another client costs no CPU time, and may wait for minutes. It must call <see cref="Release"/> first, or a few
/// hundred waiters would take all slots and starve the other requests.
/// </remarks>
public static class LoadSheddingSlot
{
    private static readonly AsyncLocal<IDisposable?> s_current = new();

    /// <summary>The slot, or null if the request has none. Disposing it must be idempotent and thread-safe.</summary>
    public static IDisposable? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>Returns the current request's slot, if it still has one. The request needs no slot to finish after its wait.</summary>
    public static void Release() => Current?.Dispose();
}
