using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Simulation.Scenarios;
using LockService.Store.Batching;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests that <see cref="DocumentRepository{T, TOutcome}"/> bounds the number of writers that it holds in memory.</summary>
public sealed class DocumentRepositoryTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    [Fact]
    public Task Idle_writers_are_evicted_after_10000_documents_and_busy_writers_are_kept() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CounterRecipe counters = instance.Counters;
            await IncrementAsync("idle");
            await IncrementAsync("idle");
            Assert.Equal((3, 1), await IncrementAsync("idle"));
            using ExclusiveAccess access = counters.Enlist("busy").RequestExclusiveAccess()!;

            // Requesting access creates a document's writer without any request to ZooKeeper.
            for (int i = 0; i < 10_000; i++)
            {
                counters.Enlist($"other-{i}").RequestExclusiveAccess()!.Dispose();
            }

            // The new writer has no cached state, so it syncs and reads before it writes.
            Assert.Equal((4, 3), await IncrementAsync("idle"));

            // A new writer would not know of the exclusive access.
            Task blocked = IncrementAsync("busy");
            await cluster.PassAsync(s_moment);
            Assert.False(blocked.IsCompleted);
            access.Dispose();
            await blocked;

            async Task<(long Value, int Requests)> IncrementAsync(string name)
            {
                int before = network.Requests;
                IncrementResult result = await counters.IncrementAsync(name, new IncrementOptions(), default);
                return (result.Value, network.Requests - before);
            }
        });
}
