using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Testing;

/// <summary>Injects an outage between the steps of a call.</summary>
internal static class Outages
{
    /// <summary>
    /// Runs a test repeatedly, with the outage starting 2 ms later each time. The test receives a unique name, and a function that runs the
    /// call and returns its exception.
    /// </summary>
    internal static async Task AtEveryMomentAsync(
        VirtualCluster cluster,
        VirtualNetwork network,
        Func<string, Func<Func<Task>, Task<Exception?>>, Task> test
    )
    {
        // Timers have a resolution of one millisecond. Add latency, so that the steps of a call are far enough apart for an outage to begin
        // between any two of them.
        network.Latency = TimeSpan.FromMilliseconds(2);
        await cluster.PassAsync(TimeSpan.FromSeconds(5));
        for (int ms = 1; ms < 50; ms += 2)
        {
            // Warm up, because the first call after an outage takes extra steps.
            await test($"before-{ms}", call => Record.ExceptionAsync(call).AsTask());
            await test($"at-{ms}", async call =>
            {
                Task<Exception?> failure = Record.ExceptionAsync(call).AsTask();
                await cluster.PassAsync(TimeSpan.FromMilliseconds(ms));
                network.Refuse(TimeSpan.FromSeconds(4));
                network.Cut();
                await cluster.PassAsync(TimeSpan.FromSeconds(20));
                return await failure;
            });
        }
    }
}
