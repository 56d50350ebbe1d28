namespace LockService.Store.Commit;

/// <summary>
/// Finds a lower bound for the time of any transaction, without synchronized clocks. Zxids are totally ordered: if a transaction's zxid is
/// higher than that of one of ours, it happened after we sent ours. That send time is a safe lower bound, for example for the start of a
/// lease that another instance granted. Thread-safe.
/// </summary>
internal sealed class ZxidTimeline
{
    private const int Remembered = 64;

    private readonly Lock _gate = new();
    private readonly (long Zxid, long SentAt)[] _latest = new (long, long)[Remembered];
    private int _next;

    /// <summary>Records one of this instance's committed transactions.</summary>
    /// <param name="sentAt">When its first attempt was sent, as a monotonic timestamp.</param>
    internal void Record(long zxid, long sentAt)
    {
        lock (_gate)
        {
            _latest[_next] = (zxid, sentAt);
            _next = (_next + 1) % Remembered;
        }
    }

    /// <summary>
    /// The latest local timestamp that is known to precede the transaction with this zxid. Null if that transaction is older than all the
    /// transactions that this object remembers.
    /// </summary>
    internal long? TimestampBefore(long zxid)
    {
        long? latest = null;
        lock (_gate)
        {
            foreach ((long own, long sentAt) in _latest)
            {
                if (own > 0 && own <= zxid && (latest is null || sentAt > latest))
                {
                    latest = sentAt;
                }
            }
        }

        return latest;
    }
}
