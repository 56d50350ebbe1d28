using LockService.Recipes.Leases;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Semaphores;

/// <summary>Semaphores under expiry, races and load, in virtual time.</summary>
public sealed class SemaphoreTimeTests
{
    [Fact]
    public Task Expired_permits_go_to_waiters_on_any_instance() =>
        Scenario.RunAsync(async site =>
        {
            SemaphoreRecipe one = site.Start().Semaphores;
            SemaphoreRecipe two = site.Start().Semaphores;
            TimeSpan ttl = TimeSpan.FromSeconds(5);
            TimeSpan begun = site.Now;
            await SemaphoreTests.GrantedAsync(one.AcquireAsync("s", SemaphoreTests.Permits(2, limit: 3) with { Ttl = ttl }, default));

            PermitGrant[] granted = await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(i =>
                        SemaphoreTests.GrantedAsync(
                            (i == 1 ? one : two).AcquireAsync("s", SemaphoreTests.Permits(wait: TimeSpan.FromMinutes(1)), default)
                        )
                    )
            );

            site.AssertTook(begun, ttl);
            Assert.Equal(3, granted.DistinctBy(grant => grant.LeaseId).Count());
            Assert.Equal(0, (await one.GetAsync("s", default))!.Available);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Keyed_forced_removal_revokes_all_leases_and_is_applied_once(bool isUsed) =>
        Scenario.RunAsync(async site =>
        {
            SemaphoreRecipe semaphores = site.Start().Semaphores;
            Task<RemoveResult> RemoveAsync() =>
                semaphores.RemoveAsync(
                    "s",
                    new ForceReleaseOptions { Caller = "me" },
                    StateCondition.None,
                    new KeyedRequest("test", "key", new byte[32])
                );
            await semaphores.SetAsync("s", 1, StateCondition.None, null, default);
            await (
                isUsed ? SemaphoreTests.GrantedAsync(semaphores.AcquireAsync("s", SemaphoreTests.Permits(), default)) : Task.CompletedTask
            );

            Assert.Equal(RemoveResult.Removed, await RemoveAsync());

            Assert.Empty((await site.Observer.QueueAsync("s", "semaphores")).Holders);
            PermitGrant later = await SemaphoreTests.GrantedAsync(semaphores.AcquireAsync("s", SemaphoreTests.Permits(limit: 1), default));
            Assert.Equal(RemoveResult.Removed, await RemoveAsync());
            Assert.NotNull(await semaphores.RenewAsync("s", later.LeaseId, null, default));
        });

    [Fact]
    public Task Interrupted_forced_removal_that_took_effect_is_never_reported_as_not_applied() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (SemaphoreRecipe here, SemaphoreRecipe elsewhere) = (site.Start(network: network).Semaphores, site.Start().Semaphores);
            await Outages.AtEveryMomentAsync(site, network, async (name, interrupt) =>
            {
                await elsewhere.SetAsync(name, 1, StateCondition.None, null, default);
                await SemaphoreTests.GrantedAsync(elsewhere.AcquireAsync(name, SemaphoreTests.Permits(), default));

                Exception? failure = await interrupt(() =>
                    here.RemoveAsync(name, new ForceReleaseOptions { Caller = "me" }, StateCondition.None, null)
                );

                Assert.False(
                    failure is StoreUnavailableException && (await site.Observer.QueueAsync(name, "semaphores")).Limit is null,
                    name
                );
            });
        });

    /// <summary>Each round lowers the limit 200 µs later, relative to the start of an acquire on another instance.</summary>
    [Fact]
    public Task Acquire_racing_with_a_lowered_limit_never_exceeds_it() =>
        Scenario.RunAsync(async site =>
        {
            SemaphoreRecipe one = site.Start().Semaphores;
            SemaphoreRecipe two = site.Start().Semaphores;
            int before = 0;
            int after = 0;
            for (int moment = 0; moment < 80; moment++)
            {
                string name = $"s{moment}";
                await two.SetAsync(name, 2, StateCondition.None, null, default);
                await SemaphoreTests.GrantedAsync(two.AcquireAsync(name, SemaphoreTests.Permits(), default));

                Task<PermitResult> acquiring = one.AcquireAsync(name, SemaphoreTests.Permits(), default);
                await site.PassAsync(TimeSpan.FromMicroseconds(200 * moment));
                long lowered = (await two.SetAsync(name, 1, StateCondition.None, null, default))!.Version!.Value;

                PermitResult result = await acquiring;
                Assert.True(
                    result is not PermitResult.Granted(var grant) || grant.FencingToken <= lowered,
                    $"after {moment} steps there is one permit, and two are out"
                );
                before += result is PermitResult.Granted ? 1 : 0;
                after += result is PermitResult.NoPermits ? 1 : 0;
            }

            Assert.True(before > 5 && after > 5, $"{before} acquisitions came before the limit was lowered, and {after} after that");
        });

    [Fact]
    public Task Thousand_waiters_are_served_in_arrival_order() =>
        Scenario.RunAsync(async site =>
        {
            const int clients = 1_000;
            const int limit = 10;
            SemaphoreRecipe[] all = [site.Start().Semaphores, site.Start().Semaphores];
            await all[0].SetAsync("s", limit, StateCondition.None, null, default);
            PermitGrant blocking = await SemaphoreTests.GrantedAsync(all[0].AcquireAsync("s", SemaphoreTests.Permits(limit), default));
            var held = new HashSet<int>();
            var order = new List<(int Client, long Token)>();
            var clientsOf = new List<Task>();
            for (int i = 0; i < clients; i++)
            {
                int client = i;
                clientsOf.Add(ServeAsync(client));
                if (i % 100 == 99)
                {
                    await Eventually.TrueAsync($"{i + 1} wait", async () =>
                        (await all[0].GetAsync("s", default))!.QueueLength == client + 1
                    );
                }
            }

            TimeSpan begun = site.Now;
            await all[1].ReleaseAsync("s", blocking.LeaseId);
            await Task.WhenAll(clientsOf);

            // The clients arrived in batches of 100, within which the order is undefined.
            Assert.All(order.Zip(order.Skip(1)), pair =>
                Assert.True(
                    pair.First.Client / 100 <= pair.Second.Client / 100 || pair.First.Token == pair.Second.Token,
                    $"{pair.Second.Client} was served after {pair.First.Client}"
                )
            );
            Assert.InRange(site.Now - begun, TimeSpan.Zero, TimeSpan.FromSeconds(20));
            Assert.Equal(limit, (await all[0].GetAsync("s", default))!.Available);

            async Task ServeAsync(int client)
            {
                SemaphoreRecipe mine = all[client % 2];
                PermitGrant grant = await SemaphoreTests.GrantedAsync(
                    mine.AcquireAsync("s", SemaphoreTests.Permits(wait: TimeSpan.FromMinutes(10)), default),
                    TimeSpan.FromMinutes(10)
                );
                held.Add(client);
                order.Add((client, grant.FencingToken));
                Assert.True(held.Count <= limit, $"{held.Count} permits are out");
                await site.PassAsync(TimeSpan.FromMilliseconds(1));
                held.Remove(client);
                Assert.True(await mine.ReleaseAsync("s", grant.LeaseId));
            }
        });
}
