using System.Collections.Concurrent;
using System.Net;

namespace LockService.Benchmarks.Deployed;

/// <summary>One run of a workload on one system.</summary>
internal sealed class Round
{
    private readonly DeployedRow _row;
    private readonly Deployment _system;
    private readonly double _durationMs;
    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly ConcurrentQueue<Operation> _operations = new();

    private Round(DeployedRow row, Deployment system, TimeSpan duration) =>
        (_row, _system, _durationMs) = (row, system, duration.TotalMilliseconds);

    internal double Seconds { get; private set; }

    private double NowMs => TimeProvider.System.GetElapsedTime(_start).TotalMilliseconds;

    /// <summary>Starts operations for the given time, and waits for those in flight.</summary>
    internal static async Task<Round> RunAsync(DeployedRow row, Deployment system, TimeSpan duration)
    {
        system.SetRoundTrips(row.RoundTripsMs);
        if (system is ServiceDeployment service)
        {
            service.SendsKeys = row.SendsKeys;
        }

        var round = new Round(row, system, duration);
        IEnumerable<Task> clients = row.Rate is { } rate
            ? await Task.Factory.StartNew(() => round.StartAtRate(rate), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            : Enumerable.Range(0, row.Clients).Select(round.RepeatAsync);
        await Task.WhenAll(clients);
        round.Seconds = round.NowMs / 1000;
        return round;
    }

    /// <summary>Returns the operations of one zone, or of all zones if <paramref name="zone"/> is null.</summary>
    internal IEnumerable<Operation> OperationsIn(int? zone) => _operations.Where(operation => zone is null || operation.Zone == zone);

    private async Task RepeatAsync(int client)
    {
        while (NowMs < _durationMs)
        {
            await MeasureAsync(client, NowMs, Task.CompletedTask);
        }
    }

    /// <summary>Starts operations at random times (a Poisson process), which are the same for every system.</summary>
    /// <returns>The last operation of each client.</returns>
    private Task[] StartAtRate(int perSecond)
    {
        var random = new Random(1);
        Task[] latest = [.. Enumerable.Repeat(Task.CompletedTask, _row.Clients)];
        int client = 0;
        for (double dueMs = 0; dueMs < _durationMs; dueMs -= Math.Log(1 - random.NextDouble()) * 1000 / perSecond)
        {
            PreciseSleep.Until(_start, dueMs);
            latest[client] = MeasureAsync(client, dueMs, latest[client]);
            client = (client + 1) % latest.Length;
        }

        return latest;
    }

    /// <summary>Measures from the time at which the operation was due, so that a stall counts for every operation that it delays.</summary>
    private async Task MeasureAsync(int client, double dueMs, Task previous)
    {
        await previous;
        bool hasFailed = false;
        try
        {
            await _row.RunAsync(_system, client);
        }
        catch (HttpRequestException e) when (e.StatusCode is HttpStatusCode.Gone or >= HttpStatusCode.InternalServerError)
        {
            hasFailed = true;
        }

        _operations.Enqueue(new Operation(client % _row.RoundTripsMs.Length, NowMs - dueMs, hasFailed));
    }
}

/// <summary>The zone, duration and outcome of one operation.</summary>
internal readonly record struct Operation(int Zone, double Ms, bool HasFailed);
