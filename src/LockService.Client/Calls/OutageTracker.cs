namespace LockService.Client.Calls;

/// <summary>Finds the first failed call of each outage. Thread-safe.</summary>
/// <remarks>
/// A call changes only the phase in which it started. Otherwise the interleaved results of a slow service would be many outages.
/// </remarks>
internal sealed class OutageTracker
{
    private long _phase;

    /// <summary>Odd during an outage. Read it before a call.</summary>
    internal long Phase => Volatile.Read(ref _phase);

    /// <returns>Whether this failure begins an outage.</returns>
    internal bool RecordFailure(long phase) => long.IsEvenInteger(phase) && TryEnd(phase);

    internal void RecordSuccess(long phase)
    {
        if (long.IsOddInteger(phase))
        {
            TryEnd(phase);
        }
    }

    private bool TryEnd(long phase) => Interlocked.CompareExchange(ref _phase, phase + 1, phase) == phase;
}
