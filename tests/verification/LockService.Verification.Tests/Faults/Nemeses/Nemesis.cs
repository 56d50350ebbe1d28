using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>A nemesis (a fault injector) whose behaviour is given as a delegate.</summary>
/// <param name="Kind">A description for the report.</param>
/// <param name="Target">The part of the system that it affects.</param>
/// <param name="Strike">Injects the fault and undoes it.</param>
internal sealed record Nemesis(string Kind, NemesisTarget Target, Func<FaultCluster, Random, CancellationToken, Task> Strike) : INemesis
{
    /// <summary>Set by a test that ends a fault itself, so that the fault cannot end before a slow machine has shown its effect.</summary>
    internal static AsyncLocal<bool> LastsUntilEnded { get; } = new();

    /// <inheritdoc/>
    public bool EndsService { get; init; }

    /// <inheritdoc/>
    public Task StrikeAsync(FaultCluster cluster, Random random, CancellationToken endEarly) => Strike(cluster, random, endEarly);

    /// <inheritdoc/>
    public override string ToString() => Kind;

    /// <summary>Waits for the given time, or returns early without throwing if cancelled.</summary>
    internal static async Task HoldAsync(TimeSpan time, CancellationToken endEarly) =>
        await Task.Delay(time, TimeProvider.System, endEarly).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Waits while a fault is active. Unless the time is zero, <see cref="LastsUntilEnded"/> overrides it.</summary>
    internal static Task HoldFaultAsync(TimeSpan time, CancellationToken endEarly) =>
        HoldAsync(LastsUntilEnded.Value && time > TimeSpan.Zero ? Timeout.InfiniteTimeSpan : time, endEarly);

    /// <summary>Returns a random duration in the given range.</summary>
    internal static TimeSpan Between(Random random, double fromSeconds, double toSeconds) =>
        TimeSpan.FromSeconds(fromSeconds + (random.NextDouble() * (toSeconds - fromSeconds)));

    /// <summary>Returns a random item.</summary>
    internal static T OneOf<T>(Random random, IReadOnlyList<T> items) => items[random.Next(items.Count)];

    /// <summary>Returns the items in random order.</summary>
    internal static T[] Shuffled<T>(Random random, IEnumerable<T> items)
    {
        T[] all = [.. items];
        random.Shuffle(all);
        return all;
    }
}
