using LockService.Benchmarks.Reporting;
using LockService.Benchmarks.Servers;
using LockService.Testing;
using LockService.ZooKeeper;
using NetEx = org.apache.zookeeper;

namespace LockService.Benchmarks.ZooKeeperClients;

/// <summary>This project's ZooKeeper client beside ZooKeeperNetEx. The callers share one session, and each rewrites its own znode.</summary>
internal sealed class ZooKeeperClientsSection(BenchmarkOptions options)
{
    private const int MaxCallers = 64;

    private static readonly byte[] s_data = new byte[100];

    internal async Task RunAsync(ZooKeeperEnsemble ensemble)
    {
        string server = (await ensemble.LeaderAsync()).ConnectString;
        await using (var setup = new ZooKeeperClient(PatientOptions.For(server)))
        {
            await Task.WhenAll(Enumerable.Range(0, MaxCallers).Select(caller => setup.CreateAsync(PathOf(caller))));
        }

        await MeasureOwnAsync(server, MaxCallers, options.WarmUp / 4);
        await MeasureNetExAsync(server, callers: 1, options.Round);
        List<string[]> rows = [];
        foreach (int callers in (int[])[1, MaxCallers])
        {
            List<Round> own = [];
            List<Round> netEx = [];
            for (int round = 0; round < options.Rounds; round++)
            {
                own.Add(await MeasureOwnAsync(server, callers, options.Round));
                netEx.Add(await MeasureNetExAsync(server, callers, options.Round));
            }

            rows.Add(RowOf($"This project's, {callers} at a time", own));
            rows.Add(RowOf($"ZooKeeperNetEx, {callers} at a time", netEx));
        }

        Report.Write(
            options,
            "zookeeper",
            await ensemble.DescribeAsync(),
            new Table(["Client", "Writes/s", "Disconnections in a round"], rows)
        );
    }

    private static string PathOf(int caller) => $"/caller-{caller}";

    private static string[] RowOf(string title, List<Round> rounds) =>
        [title, Table.Median(rounds.Select(round => round.Rate)), Table.Median(rounds.Select(round => $"{round.Disconnections}"))];

    private static async Task<Round> MeasureOwnAsync(string server, int callers, TimeSpan time)
    {
        await using var client = new ZooKeeperClient(PatientOptions.For(server));
        await client.WhenConnectedAsync();
        var drops = new DropCounter();
        _ = CountDropsAsync();
        double rate = await WriteAsync<ZooKeeperException>(path => client.SetDataAsync(path, s_data, -1), callers, time);
        return new Round(rate, drops.Count);

        async Task CountDropsAsync()
        {
            for (SessionStatus status = client.Status; status.State != SessionState.Ended; )
            {
                status = await status.Next;
                if (status.State == SessionState.Connecting)
                {
                    drops.Add();
                }
            }
        }
    }

    private static async Task<Round> MeasureNetExAsync(string server, int callers, TimeSpan time)
    {
        NetEx.ZooKeeper.LogToFile = false;
        NetEx.ZooKeeper.LogToTrace = false;
        var drops = new DropCounter();
        var client = new NetEx.ZooKeeper(server, sessionTimeout: 60_000, drops);
        try
        {
            await Eventually.TrueAsync("ZooKeeperNetEx connects", () => client.getState() == NetEx.ZooKeeper.States.CONNECTED);
            double rate = await WriteAsync<NetEx.KeeperException.ConnectionLossException>(
                path => client.setDataAsync(path, s_data),
                callers,
                time
            );
            return new Round(rate, drops.Count);
        }
        finally
        {
            await client.closeAsync();
        }
    }

    /// <returns>The successful writes per second.</returns>
    private static async Task<double> WriteAsync<TLoss>(Func<string, Task> write, int callers, TimeSpan time)
        where TLoss : Exception
    {
        long start = TimeProvider.System.GetTimestamp();
        int[] writes = await Task.WhenAll(Enumerable.Range(0, callers).Select(caller => RepeatAsync(PathOf(caller))));
        return writes.Sum() / TimeProvider.System.GetElapsedTime(start).TotalSeconds;

        async Task<int> RepeatAsync(string path)
        {
            int done = 0;
            while (TimeProvider.System.GetElapsedTime(start) < time)
            {
                try
                {
                    await write(path);
                    done++;
                }
                catch (TLoss)
                {
                    // The disconnection is counted once, and not for each write that it fails.
                }
            }

            return done;
        }
    }

    private sealed record Round(double Rate, int Disconnections);

    private sealed class DropCounter : NetEx.Watcher
    {
        private int _count;

        internal int Count => Volatile.Read(ref _count);

        public override Task process(NetEx.WatchedEvent @event)
        {
            if (@event.getState() == Event.KeeperState.Disconnected)
            {
                Add();
            }

            return Task.CompletedTask;
        }

        internal void Add() => Interlocked.Increment(ref _count);
    }
}
