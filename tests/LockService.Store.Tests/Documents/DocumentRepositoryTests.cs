using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Simulation.Scenarios;
using LockService.Store.Batching;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Instances;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests how <see cref="DocumentRepository{T, TOutcome}"/> bounds its writers in memory, and waits for a change.</summary>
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

    [Fact]
    public Task Wait_for_a_change_skips_the_states_that_its_caller_does_not_want() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var counters = instance.Get<DocumentRepositories>().GetOrAdd(CounterFormat.Create(instance.Get<SharedClock>()));
            var waiting = counters.WaitForChangeAsync(
                instance.Get<FeedRegistry<DocumentEvent>>(),
                "c",
                after: 0,
                counter => counter.Content?.Value == 2,
                default
            );

            for (int i = 0; i < 2; i++)
            {
                await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
                await cluster.PassAsync(s_moment);
            }

            Assert.Equal(2, (await waiting).Content?.Value);
        });
}
