using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Whether things happen in time, which can be told where time is virtual: there no machine is too slow.</summary>
internal static class Punctuality
{
    /// <summary>What the end of a lease takes until everybody knows: a look at what is due, some requests, and a look by the test.</summary>
    private static readonly TimeSpan s_notice = TimeSpan.FromMilliseconds(100);

    /// <summary>Asserts that something took its time and no more.</summary>
    /// <param name="site">Where it happened.</param>
    /// <param name="since">When it began.</param>
    /// <param name="time">How long it had to take.</param>
    internal static void AssertTook(this VirtualSite site, TimeSpan since, TimeSpan time) =>
        Assert.InRange(site.Now - since, time, time + s_notice);
}
