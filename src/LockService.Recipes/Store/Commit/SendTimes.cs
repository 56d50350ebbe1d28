namespace LockService.Recipes.Store.Commit;

/// <summary>
/// When this instance sent its latest transactions. ZooKeeper numbers all transactions in their order. So one with a higher number than one of our own was made after
/// ours was sent, whoever made it: that tells its age without comparing clocks.
/// </summary>
internal sealed class SendTimes
{
    private const int Remembered = 64;

    private readonly Lock _gate = new();
    private readonly (long Zxid, long SentAt)[] _latest = new (long, long)[Remembered];
    private int _next;

    /// <summary>A transaction was committed.</summary>
    /// <param name="zxid">Its number.</param>
    /// <param name="sentAt">When it was sent first, as a timestamp of the clock.</param>
    internal void Note(long zxid, long sentAt)
    {
        lock (_gate)
        {
            _latest[_next] = (zxid, sentAt);
            _next = (_next + 1) % Remembered;
        }
    }

    /// <summary>A moment before a transaction was made, by whomever, as late as it is known; null if that was long ago.</summary>
    internal long? Before(long zxid)
    {
        long? latest = null;
        lock (_gate)
        {
            foreach ((long own, long sentAt) in _latest)
            {
                latest = own > 0 && own <= zxid && (latest is null || sentAt > latest) ? sentAt : latest;
            }
        }

        return latest;
    }
}
