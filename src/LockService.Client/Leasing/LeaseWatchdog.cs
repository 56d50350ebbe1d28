namespace LockService.Client.Leasing;

/// <summary>
/// Checks leases at their deadlines, on one dedicated thread for the whole process. An ordinary timer fires on the thread pool. If the
/// application starves the pool, renewals stop and the timer is late as well, so the holder would keep working after another client has
/// acquired the resource. Thread-safe.
/// </summary>
internal static class LeaseWatchdog
{
    /// <summary>A wait does not count time that the machine spends asleep, so the clock is read at least this often.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMilliseconds(250);

    private static readonly object s_gate = new();
    private static readonly Dictionary<Lease, Check> s_byLease = [];
    private static readonly SortedSet<Check> s_byTime = new(
        Comparer<Check>.Create((a, b) => (a.DueAt, a.Number).CompareTo((b.DueAt, b.Number)))
    );

    private static long s_count;

    private static TimeSpan Now => LeaseClock.Instance.GetElapsedTime(0);

    /// <summary>Calls <see cref="Lease.Watch"/> after a delay. Replaces the lease's pending check, if it has one.</summary>
    internal static void Schedule(Lease lease, TimeSpan delay)
    {
        lock (s_gate)
        {
            if (s_count == 0)
            {
                new Thread(Run) { IsBackground = true, Name = "LockService lease watchdog" }.UnsafeStart();
            }

            Cancel(lease);
            s_count++;
            var check = new Check(Now + delay, s_count, lease);
            s_byLease.Add(lease, check);
            s_byTime.Add(check);
            if (s_byTime.Min == check)
            {
                Monitor.Pulse(s_gate);
            }
        }
    }

    internal static void Cancel(Lease lease)
    {
        lock (s_gate)
        {
            if (s_byLease.Remove(lease, out Check? check))
            {
                s_byTime.Remove(check);
            }
        }
    }

    private static void Run()
    {
        while (true)
        {
            Lease due = WaitForNextDue();
            due.Watch();
        }
    }

    private static Lease WaitForNextDue()
    {
        lock (s_gate)
        {
            while (true)
            {
                if (s_byTime.Min is not { } first)
                {
                    Monitor.Wait(s_gate);
                    continue;
                }

                double waitMs = Math.Min((first.DueAt - Now).TotalMilliseconds, s_maxWait.TotalMilliseconds);
                if (waitMs <= 0)
                {
                    Cancel(first.Lease);
                    return first.Lease;
                }

                Monitor.Wait(s_gate, (int)Math.Ceiling(waitMs));
            }
        }
    }

    private sealed record Check(TimeSpan DueAt, long Number, Lease Lease);
}
