namespace LockService.ZooKeeper.Session;

/// <summary>
/// Wakes the writer thread. If the writer is already awake, which is almost always the case under load, <see cref="Wake"/> takes no lock
/// and makes no system call.
/// </summary>
internal sealed class WorkSignal
{
    private readonly object _gate = new();
    private bool _sleeping;
    private bool _raised;

    /// <summary>Blocks until signalled or until the timeout elapses. Only one thread may wait.</summary>
    /// <param name="timeout">The timeout.</param>
    /// <param name="hasWork">
    /// Returns true if work is already available. A producer must call <see cref="Wake"/> after making it true.
    /// </param>
    internal void Wait(TimeSpan timeout, Func<bool> hasWork)
    {
        lock (_gate)
        {
            _sleeping = true;

            // Prevents a lost wake-up. We set _sleeping and then check for work; a producer adds work and then checks _sleeping. With a
            // barrier on both sides, at least one sees the other's write.
            Interlocked.MemoryBarrier();
            if (!_raised && !hasWork())
            {
                Monitor.Wait(_gate, timeout);
            }

            _sleeping = false;
            _raised = false;
        }
    }

    /// <summary>Signals that work may be available.</summary>
    internal void Wake()
    {
        Interlocked.MemoryBarrier();
        if (!Volatile.Read(ref _sleeping))
        {
            return;
        }

        lock (_gate)
        {
            if (_sleeping)
            {
                _sleeping = false;
                Monitor.Pulse(_gate);
            }
        }
    }

    /// <summary>Ends the current or the next wait, even if there is no work.</summary>
    internal void Interrupt()
    {
        lock (_gate)
        {
            _raised = true;
            Monitor.Pulse(_gate);
        }
    }
}
