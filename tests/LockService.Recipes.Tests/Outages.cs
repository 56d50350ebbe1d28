using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Outages that begin between the steps of a call.</summary>
internal static class Outages
{
    /// <summary>Runs a test once for each moment of a call. It is given a name of its own, and what makes the call and tells how that failed.</summary>
    internal static async Task AtEveryMomentAsync(
        VirtualSite site,
        VirtualNetwork network,
        Func<string, Func<Func<Task>, Task<Exception?>>, Task> test
    )
    {
        // Timers know whole milliseconds.
        network.Latency = TimeSpan.FromMilliseconds(2);
        await site.PassAsync(TimeSpan.FromSeconds(5));
        for (int ms = 1; ms < 50; ms += 2)
        {
            // The first call after an outage has more steps than others.
            await test($"before-{ms}", Record.ExceptionAsync);
            await test($"at-{ms}", async call =>
            {
                Task<Exception?> failure = Record.ExceptionAsync(call);
                await site.PassAsync(TimeSpan.FromMilliseconds(ms));
                network.Refuse(TimeSpan.FromSeconds(4));
                network.Cut();
                await site.PassAsync(TimeSpan.FromSeconds(20));
                return await failure;
            });
        }
    }
}
