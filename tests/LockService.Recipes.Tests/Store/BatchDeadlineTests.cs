using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Simulation.Network;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Store;

/// <summary>Requests that share a write keep their own deadlines.</summary>
public sealed class BatchDeadlineTests
{
    /// <summary>
    /// The deadline is 2.5 s and the stall lasts 3.5 s. The first request blocks the writer until its deadline, so the old and the young
    /// request are batched. Only the young request's deadline is after the stall.
    /// </summary>
    [Theory]
    [InlineData("increment")]
    [InlineData("enqueue")]
    [InlineData("acquire")]
    public Task Young_request_succeeds_after_a_stall_that_times_out_an_old_request_in_its_batch(string call) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(network: network);
            await CallAsync();
            network.Stall(TimeSpan.FromSeconds(3.5));

            Task first = CallAsync();
            await site.PassAsync(TimeSpan.FromSeconds(0.2));
            Task old = CallAsync();
            await site.PassAsync(TimeSpan.FromSeconds(2));
            Task young = CallAsync();

            await Assert.ThrowsAnyAsync<CoordinationException>(() => first);
            await Assert.ThrowsAsync<StoreUnavailableException>(() => old);
            await young;

            Task CallAsync() =>
                call switch
                {
                    "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions(), default),
                    "enqueue" => instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default),
                    _ => Instances.GrantedAsync(
                        instance.Locks.AcquireAsync("l", new AcquireOptions { Owner = "me", Mode = LockMode.Shared }, default)
                    ),
                };
        });
}
