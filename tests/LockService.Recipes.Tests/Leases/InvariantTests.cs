using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

public sealed class InvariantTests
{
    [Fact]
    public Task Write_that_would_add_a_second_exclusive_holder_fails_and_stores_nothing() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", new AcquireOptions { Owner = "first" }, default));
            LeaseStore store = instance.Get<LeaseStore>();
            var second = new Waiter
            {
                Node = "second",
                Session = "",
                Lease = new LeaseRecord { Owner = "second", Instance = "" },
            };

            await Assert.ThrowsAsync<InvalidOperationException>(() =>
                store.ChangeAsync(
                    store.Of(LeaseKind.Lock)["l"],
                    document => document with { Holders = [.. document.Holders, Holder.Of(second)] },
                    instance.Get<CommitPipelines>().NewDeadline()
                )
            );

            Assert.Single(await site.Observer.ContendersAsync("l"));
        });
}
