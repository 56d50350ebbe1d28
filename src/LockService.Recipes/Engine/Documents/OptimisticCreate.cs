namespace LockService.Recipes.Engine.Documents;

/// <summary>
/// Decides whether an uncached document may be assumed not to exist, which saves the read before an uncontended acquire. A wrong guess
/// costs the whole batch a round trip, so guessing is disabled for a short time after one.
/// </summary>
internal sealed class OptimisticCreate(TimeProvider clock)
{
    private static readonly TimeSpan s_disabledFor = TimeSpan.FromMilliseconds(100);

    private long _wrongAt = long.MinValue;

    internal bool IsEnabled =>
        Volatile.Read(ref _wrongAt) is var wrongAt && (wrongAt == long.MinValue || clock.GetElapsedTime(wrongAt) > s_disabledFor);

    /// <summary>
    /// Records a failed write. If <paramref name="wasWrong"/> is true, the write failed because the znode already existed, and guessing is
    /// disabled for a short time.
    /// </summary>
    internal void RecordConflict(bool wasWrong)
    {
        if (wasWrong)
        {
            Volatile.Write(ref _wrongAt, clock.GetTimestamp());
        }
    }
}
