using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl bench</c></summary>
internal static class BenchCommand
{
    private static readonly ErrorOutput s_warnings = new();

    internal static Command Create()
    {
        var clients = new Option<int>("--clients")
        {
            Description = "The number of concurrent clients. Each uses its own lock.",
            DefaultValueFactory = _ => 10,
        };
        Option<Duration> time = Duration.CreateOption("--time", "How long to measure.", "5s");
        const string Description = "Measure the throughput and latency of acquire and release.";
        return new CliCommand("bench", Description, "lockctl bench --clients 50 --time 10s") { clients, time }.Writes(async context =>
        {
            using var stop = new CancellationTokenSource(context.Get(time).Time);
            long start = TimeProvider.System.GetTimestamp();
            double[][] perClient = await Task.WhenAll(
                Enumerable
                    .Range(0, context.Get(clients))
                    .Select(_ => RunAsync(context.ClientOptions, $"lockctl-bench:{Guid.NewGuid():N}", stop.Token))
            );
            double[] latencies = [.. perClient.SelectMany(samples => samples).Order()];
            if (latencies.Length == 0)
            {
                throw new InvalidOperationException("No lock was acquired in that time.");
            }

            double rate = latencies.Length / TimeProvider.System.GetElapsedTime(start).TotalSeconds;
            double Percentile(double fraction) => latencies[(int)(fraction * (latencies.Length - 1))];
            StandardOutput.WriteLine(
                context.IsJson
                    ? $"{{\"perSecond\":{rate:0},\"medianMs\":{Percentile(0.5):0.0},\"p99Ms\":{Percentile(0.99):0.0}}}"
                    : $"{rate:0} locks/s, median {Percentile(0.5):0.0} ms, p99 {Percentile(0.99):0.0} ms"
            );
        });
    }

    /// <returns>The duration of each acquire and release, in milliseconds.</returns>
    private static async Task<double[]> RunAsync(LockServiceOptions options, string name, CancellationToken stop)
    {
        // A shared client would run only 64 calls at a time.
        await using var client = new LockServiceClient(options, s_warnings);
        var times = new List<double>();
        while (!stop.IsCancellationRequested)
        {
            long start = TimeProvider.System.GetTimestamp();
            await using (await client.Locks.TryAcquireAsync(name, cancellationToken: CancellationToken.None)) { }

            times.Add(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);
        }

        return [.. times];
    }
}
