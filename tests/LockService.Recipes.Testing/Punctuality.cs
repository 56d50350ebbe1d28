using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Testing;

/// <summary>Assertions on durations in virtual time, where the speed of the machine does not matter.</summary>
internal static class Punctuality
{
    /// <summary>The tolerance, which covers a timer tick, a few requests and one poll by the test.</summary>
    private static readonly TimeSpan s_notice = TimeSpan.FromMilliseconds(100);

    /// <summary>Asserts that the elapsed virtual time equals the expected time, within the tolerance.</summary>
    /// <param name="cluster">The simulated cluster.</param>
    /// <param name="since">The start time.</param>
    /// <param name="time">The expected duration.</param>
    internal static void AssertTook(this VirtualCluster cluster, TimeSpan since, TimeSpan time) =>
        Assert.InRange(cluster.Now - since, time, time + s_notice);
}
