using System.CommandLine;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl bench</c></summary>
internal static class BenchCommand
{
    internal static Command New()
    {
        var clients = new Option<int>("--clients")
        {
            Description = "How many acquire at once, each a lock of its own.",
            DefaultValueFactory = _ => 10,
        };
        Option<Duration> time = Duration.NewOption("--time", "For how long.", "5s");
        var command = new Command("bench", "Measure how many locks a second are acquired and released.") { clients, time };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
                long start = TimeProvider.System.GetTimestamp();
                stop.CancelAfter(parsed.GetValue(time).Time);
                double[][] all = await Task.WhenAll(
                    Enumerable
                        .Range(0, parsed.GetValue(clients))
                        .Select(i => RunAsync(client.Locks, $"lockctl-bench:{Guid.NewGuid():N}", stop.Token))
                );
                double seconds = TimeProvider.System.GetElapsedTime(start).TotalSeconds;
                double[] times = [.. all.SelectMany(one => one).Order()];
                if (times.Length == 0)
                {
                    throw new InvalidOperationException("No lock was acquired in that time.");
                }

                double At(double share) => times[(int)(share * (times.Length - 1))];
                Console.WriteLine(
                    parsed.GetValue(Shared.Json)
                        ? FormattableString.Invariant(
                            $"{{\"perSecond\":{times.Length / seconds:0},\"medianMs\":{At(0.5):0.0},\"p99Ms\":{At(0.99):0.0}}}"
                        )
                        : FormattableString.Invariant(
                            $"{times.Length / seconds:0} locks a second; half of them took {At(0.5):0.0} ms at most, 99 % {At(0.99):0.0} ms."
                        )
                );
                return 0;
            }
        );
        return command;
    }

    /// <returns>How many milliseconds each acquisition took, with its release.</returns>
    private static async Task<double[]> RunAsync(Locks locks, string name, CancellationToken stop)
    {
        var times = new List<double>();
        while (!stop.IsCancellationRequested)
        {
            long start = TimeProvider.System.GetTimestamp();
            await using (await locks.TryAcquireAsync(name, cancellation: CancellationToken.None)) { }

            times.Add(TimeProvider.System.GetElapsedTime(start).TotalMilliseconds);
        }

        return [.. times];
    }
}
