using LockService.Client.Leasing;

namespace LockService.Cli.Jobs;

/// <summary>When a job must stop, in nanoseconds of <see cref="LeaseClock"/>, which all processes on the machine share.</summary>
/// <param name="TerminateAt">When the job gets SIGTERM, or is killed on Windows: a fifth of the TTL before the lease can expire.</param>
/// <param name="KillAt">When the job gets SIGKILL: a tenth of the TTL before the lease can expire.</param>
internal readonly record struct JobDeadline(long TerminateAt, long KillAt)
{
    internal static JobDeadline Never => new(long.MaxValue, long.MaxValue);

    /// <summary>Not a time, but the message that allows a <see cref="Guardian"/> to exit and leave the job's daemons running.</summary>
    internal static JobDeadline Dismissal => new(-1, -1);

    internal static long Now => Nanoseconds(LeaseClock.Instance.GetElapsedTime(startingTimestamp: 0));

    /// <summary>Computes the deadline from a lease and its TTL.</summary>
    internal static JobDeadline Of(Lease lease, TimeSpan ttl)
    {
        // Read the clock first. If the process is frozen between the two reads, the deadline is then too early rather than too late.
        long now = Now;
        long end = now + Nanoseconds(lease.Remaining);
        return new JobDeadline(end - Nanoseconds(ttl / 5), end - Nanoseconds(ttl / 10));
    }

    /// <summary>SIGTERM after a delay from now, and SIGKILL the given time after SIGTERM.</summary>
    internal static JobDeadline After(TimeSpan delay, TimeSpan killAfter)
    {
        long terminateAt = Now + Nanoseconds(delay);
        return new JobDeadline(terminateAt, terminateAt + Nanoseconds(killAfter));
    }

    internal static JobDeadline Earliest(JobDeadline first, JobDeadline second) =>
        new(Math.Min(first.TerminateAt, second.TerminateAt), Math.Min(first.KillAt, second.KillAt));

    /// <summary>The deadline of a job that must stop early: SIGTERM now, and SIGKILL within the given time.</summary>
    internal JobDeadline Abandoned(TimeSpan killAfter)
    {
        long now = Now;
        return new JobDeadline(now, Math.Min(KillAt, now + Nanoseconds(killAfter)));
    }

    private static long Nanoseconds(TimeSpan time) => time.Ticks * TimeSpan.NanosecondsPerTick;
}
