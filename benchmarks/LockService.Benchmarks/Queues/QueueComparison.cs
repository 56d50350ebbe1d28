using LockService.Benchmarks.Libraries;
using LockService.Benchmarks.Reporting;

namespace LockService.Benchmarks.Queues;

/// <summary>
/// Measures the rows of the queue table. The systems alternate in every round, so that a slow minute of the machine affects all of them.
/// </summary>
/// <remarks>
/// The systems' rates differ by up to two orders of magnitude. So unmeasured rounds first find the number of messages that keeps each system
/// busy for the length of a round, which also warms up its JIT compiler and that of its client.
/// </remarks>
internal sealed class QueueComparison(BenchmarkOptions options, IReadOnlyList<QueueSystem> systems)
{
    private const int LibrarySlots = 64;
    private const int MinMessages = 800;

    /// <summary>Bounds the backlog, so that it fits in every store.</summary>
    private const int MaxMessages = 100_000;

    /// <summary>Passes messages through a queue for about the given time, without measuring.</summary>
    internal static async Task WarmUpAsync(QueueSystem system, QueueWorkload workload, TimeSpan duration)
    {
        await system.CreateQueueAsync(workload);
        long start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < duration)
        {
            await FillAndDrainAsync(system, workload, 2 * MinMessages);
        }
    }

    /// <returns>The workload's rows of the table: a title, and a cell for each system.</returns>
    internal async Task<string[][]> MeasureAsync(QueueWorkload workload)
    {
        QueueSystem[] contenders = [.. systems.Where(system => workload.Groups is null || system.HasGroups)];
        foreach (QueueSystem system in contenders)
        {
            await system.CreateQueueAsync(workload);
        }

        if (workload.Rate is { } rate)
        {
            return [await MeasureLatencyAsync(contenders, workload, rate)];
        }

        Dictionary<QueueSystem, string[]> rates = await MeasureRatesAsync(contenders, phases: 2, (system, messages) =>
            FillAndDrainAsync(system, workload, messages)
        );
        return [RowOf(workload.EnqueueTitle, rates, phase: 0), RowOf(workload.ConsumeTitle, rates, phase: 1)];
    }

    /// <summary>Lets one consumer of a library drain a queue. A library calls one instance, so only such systems take part.</summary>
    internal async Task<string[]> MeasureAsync(Library library)
    {
        QueueWorkload workload = QueueWorkload.InBatches with { Key = library.Key };
        Dictionary<QueueSystem, Driver> drivers = [];
        try
        {
            foreach (ServiceQueues system in systems.OfType<ServiceQueues>().Where(system => system.Service.InstanceCount == 1))
            {
                drivers[system] = await Driver.StartAsync(library, system.Service.AddressOf(zone: 0));
            }

            Dictionary<QueueSystem, string[]> rates = await MeasureRatesAsync([.. drivers.Keys], phases: 1, async (system, messages) =>
            {
                await new QueueRound(system, workload, messages).FillAsync();
                return [await drivers[system].ConsumeAsync(workload.Key, messages, LibrarySlots)];
            });
            return RowOf($"Consume through the {library.Title} library, {LibrarySlots} handlers", rates, phase: 0);
        }
        finally
        {
            await Task.WhenAll(drivers.Values.Select(driver => driver.DisposeAsync().AsTask()));
        }
    }

    private static async Task<TimeSpan[]> FillAndDrainAsync(QueueSystem system, QueueWorkload workload, int messages)
    {
        var round = new QueueRound(system, workload, messages);
        return [await round.FillAsync(), await round.DrainAsync()];
    }

    /// <param name="contenders">The systems.</param>
    /// <param name="phases">The number of phases in a round, each of which handles all its messages.</param>
    /// <param name="runRound">Runs a round with that many messages, and returns the time of each phase.</param>
    /// <returns>For each system, a cell for each phase, in messages per second.</returns>
    private async Task<Dictionary<QueueSystem, string[]>> MeasureRatesAsync(
        QueueSystem[] contenders,
        int phases,
        Func<QueueSystem, int, Task<TimeSpan[]>> runRound
    )
    {
        Dictionary<QueueSystem, int> sizes = [];
        foreach (QueueSystem system in contenders)
        {
            int trial = await ScaleAsync(system, MinMessages, phases * options.Round / 2);
            sizes[system] = await ScaleAsync(system, trial, phases * options.Round);
        }

        Dictionary<QueueSystem, List<TimeSpan[]>> rounds = await AlternateAsync(contenders, system => runRound(system, sizes[system]));
        return contenders.ToDictionary(
            system => system,
            system => Enumerable.Range(0, phases).Select(phase => RateOf(system, phase)).ToArray()
        );

        string RateOf(QueueSystem system, int phase) =>
            Table.Median(rounds[system].Select(times => sizes[system] / times[phase].TotalSeconds));

        async Task<int> ScaleAsync(QueueSystem system, int messages, TimeSpan wanted)
        {
            double seconds = (await runRound(system, messages)).Sum(time => time.TotalSeconds);
            return (int)Math.Clamp(messages * wanted.TotalSeconds / seconds, MinMessages, MaxMessages);
        }
    }

    private async Task<string[]> MeasureLatencyAsync(QueueSystem[] contenders, QueueWorkload workload, int rate)
    {
        int messages = (int)Math.Ceiling(rate * options.Round.TotalSeconds);
        foreach (QueueSystem system in contenders)
        {
            await new QueueRound(system, workload, (messages + 1) / 2).TrickleAsync(rate);
        }

        Dictionary<QueueSystem, List<double[]>> rounds = await AlternateAsync(contenders, system =>
            new QueueRound(system, workload, messages).TrickleAsync(rate)
        );
        return [$"Median time from enqueue to delivery, at {rate} a second", .. systems.Select(Describe)];

        string Describe(QueueSystem system) =>
            $"{Table.Percentile(rounds[system], 0.5)} ms; p99 {Table.Percentile(rounds[system], 0.99)} ms";
    }

    private async Task<Dictionary<QueueSystem, List<T>>> AlternateAsync<T>(QueueSystem[] contenders, Func<QueueSystem, Task<T>> runRound)
    {
        Dictionary<QueueSystem, List<T>> results = contenders.ToDictionary(system => system, _ => new List<T>());
        for (int round = 0; round < options.Rounds; round++)
        {
            foreach (QueueSystem system in contenders)
            {
                results[system].Add(await runRound(system));
            }
        }

        return results;
    }

    private string[] RowOf(string title, Dictionary<QueueSystem, string[]> rates, int phase) =>
        [title, .. systems.Select(system => rates.TryGetValue(system, out string[]? ofPhases) ? ofPhases[phase] : "")];
}
