namespace LockService.Benchmarks.Failover;

/// <summary>Times one trial: clients start, a fault strikes some seconds later, and the clients have a minute to recover.</summary>
internal sealed class FaultClock : IDisposable
{
    /// <summary>The fault strikes just after a waiter's second heartbeat, when a client needs longest to notice silence.</summary>
    private static readonly TimeSpan s_beforeFault = TimeSpan.FromSeconds(5.3);

    private readonly CancellationTokenSource _limit = new();
    private long _struck = long.MaxValue;

    /// <param name="fault">Injects the fault, which must last until the trial is over.</param>
    /// <param name="beforeFault">Runs just before the fault, and is not timed.</param>
    internal FaultClock(Func<Task> fault, Func<Task>? beforeFault = null) => Struck = StrikeAsync(fault, beforeFault);

    /// <summary>Completes when the fault has been injected.</summary>
    internal Task Struck { get; }

    /// <summary>Cancelled when the clients' time is up.</summary>
    internal CancellationToken Limit => _limit.Token;

    /// <summary>The seconds since the fault, or zero before it.</summary>
    internal double Seconds => Math.Max(0, TimeProvider.System.GetElapsedTime(Volatile.Read(ref _struck)).TotalSeconds);

    /// <summary>Writes every 50 ms until 10 s after the fault, and returns the longest pause since the fault, in seconds.</summary>
    internal async Task<double> LongestPauseAsync(Func<Task> write)
    {
        double longest = 0;
        for (double last = 0; last < 10; last = Seconds)
        {
            await PauseAsync();
            await write();
            longest = Math.Max(longest, Seconds - last);
        }

        return longest;
    }

    internal Task PauseAsync() => Task.Delay(TimeSpan.FromMilliseconds(50), TimeProvider.System, Limit);

    public void Dispose() => _limit.Dispose();

    private async Task StrikeAsync(Func<Task> fault, Func<Task>? beforeFault)
    {
        await Task.Delay(s_beforeFault, TimeProvider.System);
        if (beforeFault is not null)
        {
            await beforeFault();
        }

        Volatile.Write(ref _struck, TimeProvider.System.GetTimestamp());
        _limit.CancelAfter(TimeSpan.FromMinutes(1));
        await fault();
    }
}
