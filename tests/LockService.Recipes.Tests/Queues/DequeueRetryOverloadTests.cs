using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>When an instance fails, all its consumers retry their dequeues at another, which has none of their leases in memory.</summary>
[Trait("Category", "Integration")]
public sealed class DequeueRetryOverloadTests
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(30);

    /// <summary>A message whose retry fails until its lease ends loses a delivery, although no consumer has received it.</summary>
    [Theory]
    [InlineData(180, 90, 2, 100, 0)]
    [InlineData(50, 90, 2, 45, 100)]
    [InlineData(60, 20, 100_000, 100, 0)]
    public Task Retries_of_full_batches_get_their_messages_before_the_leases_end(
        int consumers,
        int max,
        int bodyBytes,
        int roundTripMs,
        int otherConsumers
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            var load = new QueueLoad(cluster, instanceCount: 2, TimeSpan.FromMilliseconds(roundTripMs));
            await load.PrepareAsync(otherConsumers == 0 ? ["q"] : ["q", "other"], consumers * max, bodyBytes: bodyBytes);
            load.SetRoundTrip(instance: 0, TimeSpan.FromMilliseconds(2));
            TimeSpan end = cluster.Now + s_lease;
            List<string[]> originals = [];
            for (int consumer = 0; consumer < consumers; consumer++)
            {
                originals.Add(await DequeueAsync(load.Instances[0], consumer));
            }

            load.SetRoundTrip(instance: 0, TimeSpan.FromMilliseconds(roundTripMs));
            load.StartConsumers(otherConsumers, max, _ => "other");

            string[][] retried = await Task.WhenAll(Enumerable.Range(0, consumers).Select(RetryAsync));

            await load.StopAsync();
            Assert.Equal(consumers * max, retried.Sum(leases => leases.Length));
            Assert.Equal(originals, retried);
            Assert.All(load.Failures, failure => Assert.IsType<OverloadedException>(failure));

            async Task<string[]> RetryAsync(int consumer)
            {
                while (cluster.Now < end)
                {
                    try
                    {
                        return await DequeueAsync(load.Instances[1], consumer);
                    }
                    catch (CoordinationException e) when (e is OverloadedException or OutcomeUnknownException or StoreUnavailableException)
                    {
                        await cluster.PassAsync(TimeSpan.FromSeconds(0.5 + ((double)consumer / consumers)));
                    }
                }

                return [];
            }

            async Task<string[]> DequeueAsync(CoordinationInstance instance, int consumer)
            {
                KeyedRequest key = TestKeys.Request($"r{consumer}");
                IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync("q", max, TimeSpan.Zero, s_lease, key, default);
                return [.. messages.Select(message => message.LeaseId)];
            }
        });
}
