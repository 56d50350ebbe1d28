using LockService.Store.Commit;
using LockService.Store.Requests;

namespace LockService.Store.Idempotency;

/// <summary>Guesses whether a request with an idempotency key is the retry of a request that was applied. Thread-safe.</summary>
/// <remarks>
/// Sending a write without first reading its idempotency record saves a round trip. But if the record exists, the write fails the
/// <c>multi</c> that it shares with other clients' writes, and those must be sent again. A client that replays keys in a loop would slow
/// all others down. So the record is read first if this instance has recently served the key, or if the account keeps sending keys that
/// other instances have served. A wrong guess costs only time.
/// </remarks>
internal sealed class RetryPredictor(TimeProvider clock)
{
    /// <summary>The hash codes of recent keys. A new key overwrites the key that has the same slot.</summary>
    private readonly int[] _recentKeys = new int[8_192];

    private readonly RecentConflicts _replayingAccounts = new(clock);

    private static string Account => RequestContext.Current.AccountId ?? "";

    /// <summary>Returns the guess, and remembers the key.</summary>
    internal bool PredictAndRemember(KeyedRequest key)
    {
        bool wasKnown = Remember(key);
        return wasKnown || _replayingAccounts.Contains(Account);
    }

    /// <summary>Records that a request turned out to be a retry only after its write had been attempted.</summary>
    internal void OnMissed() => _replayingAccounts.RecordConflict(Account);

    /// <returns>Whether the key was already known.</returns>
    private bool Remember(KeyedRequest key) =>
        Interlocked.Exchange(ref _recentKeys[(uint)key.Hash % _recentKeys.Length], key.Hash) == key.Hash;
}
