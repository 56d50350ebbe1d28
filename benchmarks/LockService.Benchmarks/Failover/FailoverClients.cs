using LockService.Client;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Benchmarks.Failover;

/// <summary>The clients that live through one fault. Each role returns the seconds that it needed to recover.</summary>
/// <param name="urls">The URLs that the clients know.</param>
/// <param name="peer">A client at the healthy instance. Right after the fault, it causes the event that each role waits for.</param>
/// <param name="clock">Injects the fault.</param>
internal sealed class FailoverClients(Uri[] urls, LockServiceClient peer, FaultClock clock)
{
    /// <summary>Usually enough to put a client of each role at the failing instance. <see cref="InstanceTraffic"/> checks that.</summary>
    private const int ClientsPerRole = 8;

    /// <summary>Returns the table's cells for the standby, the consumer, the watch, the writer and the holder.</summary>
    internal async Task<string[]> MeasureAsync()
    {
        double?[] slowest = await Task.WhenAll(
            SlowestAsync(StandByAsync),
            SlowestAsync(ConsumeAsync),
            SlowestAsync(WatchAsync),
            SlowestAsync(WriteAsync),
            SlowestAsync(HoldAsync)
        );
        return
        [
            .. slowest[..^1].Select(seconds => seconds is null ? "**failed**" : $"{seconds:0.0}"),
            slowest[^1] is null ? "**lost**" : "kept",
        ];
    }

    /// <summary>Runs a role in separate client objects, so that none learns of the failure from another. Null if one did not recover.</summary>
    private async Task<double?> SlowestAsync(Func<LockServiceClient, string, Task<double>> role)
    {
        try
        {
            return (await Task.WhenAll(Enumerable.Range(0, ClientsPerRole).Select(_ => RunAsync()))).Max();
        }
        catch (Exception e) when (e is OperationCanceledException or LockServiceException or LeaseLostException)
        {
            await Console.Error.WriteLineAsync($"{role.Method.Name}: {e.Message}");
            return null;
        }

        async Task<double> RunAsync()
        {
            await using var client = new LockServiceClient(
                new LockServiceOptions { Url = urls[0], OtherUrls = urls[1..] },
                NullLogger<LockServiceClient>.Instance
            );
            return await role(client, $"{Guid.NewGuid():N}");
        }
    }

    private async Task<double> StandByAsync(LockServiceClient client, string name)
    {
        Task<LockHandle> standby;
        await using (await peer.Locks.AcquireAsync(name))
        {
            standby = client.Locks.AcquireAsync(name, new() { Wait = Timeout.InfiniteTimeSpan }, clock.Limit);
            await clock.Struck;
        }

        await using LockHandle granted = await standby;
        return clock.Seconds;
    }

    private async Task<double> ConsumeAsync(LockServiceClient client, string name)
    {
        var received = new TaskCompletionSource<double>(TaskCreationOptions.RunContinuationsAsynchronously);

        // The consumer ends when its client is disposed.
        _ = client.Queues.ConsumeAsync(name, (_, _) => Task.FromResult(received.TrySetResult(clock.Seconds)));
        await clock.Struck;
        await peer.Queues.EnqueueAsync(name, 1);
        return await received.Task.WaitAsync(clock.Limit);
    }

    private async Task<double> WatchAsync(LockServiceClient client, string name)
    {
        Task seen = client.Locks.WatchAsync(name, clock.Limit).FirstAsync(item => item is not { State.Held: false }).AsTask();
        await clock.Struck;
        await using LockHandle held = await peer.Locks.AcquireAsync(name);
        await seen;
        return clock.Seconds;
    }

    private Task<double> WriteAsync(LockServiceClient client, string name) =>
        clock.LongestPauseAsync(() => client.Counters.IncrementAsync(name, clock.Limit));

    /// <summary>Holds a lock with the default TTL until a renewal that was sent after the fault has succeeded.</summary>
    private async Task<double> HoldAsync(LockServiceClient client, string name)
    {
        var options = new LockOptions();
        await using LockHandle held = await client.Locks.AcquireAsync(name, options);
        while (clock.Seconds + held.Remaining.TotalSeconds <= options.Ttl.TotalSeconds)
        {
            await clock.PauseAsync();
            held.ThrowIfLost();
        }

        return clock.Seconds;
    }
}
