using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Once;

/// <summary>Tests how <see cref="OnceRecipe"/> chooses a loader, publishes its value and removes that value.</summary>
public sealed class OnceRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    private static readonly AcquireOptions s_patient = new()
    {
        Owner = "me",
        Ttl = TimeSpan.FromMinutes(5),
        Wait = TimeSpan.FromMinutes(5),
    };

    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Published_value_reaches_the_waiters_on_all_instances()
    {
        OnceRecipe[] all = [_instances.Start().Once, _instances.Start().Once];
        LeaseGrant loader = Loader(await all[0].GetAsync("prices", s_patient, default));
        Task<OnceResult>[] waiting = [.. Enumerable.Range(0, 50).Select(i => all[i % 2].GetAsync("prices", s_patient, default))];
        await WaitersAsync("prices", 50);
        Assert.IsType<OnceResult.NotLoaded>(await all[1].GetAsync("prices", s_patient with { Wait = TimeSpan.Zero }, default));

        Assert.True(await all[1].PublishAsync("prices", loader.LeaseId, "{\"apple\":4}"u8.ToArray(), s_hour, null, default));

        OnceResult[] responses = await Eventually.CompletesAsync("all calls complete", Task.WhenAll(waiting));
        Assert.All(responses, response => Assert.Equal("{\"apple\":4}", Value(response)));
        Assert.Equal("{\"apple\":4}", Value(await all[0].GetAsync("prices", s_patient, default)));
        Assert.False(await all[0].PublishAsync("prices", loader.LeaseId, "1"u8.ToArray(), s_hour, null, default));
        await Eventually.TrueAsync("no waiter is left", async () => (await _instances.Observer.QueueAsync("prices", "once")).IsVacant);
    }

    [Fact]
    public async Task Next_waiter_becomes_the_loader_when_the_loader_releases()
    {
        OnceRecipe[] all = [_instances.Start().Once, _instances.Start().Once];
        LeaseGrant loader = Loader(await all[0].GetAsync("k", s_patient, default));
        Task<OnceResult> next = all[1].GetAsync("k", s_patient, default);
        await WaitersAsync("k", 1);

        Assert.True(await all[0].ReleaseAsync("k", loader.LeaseId));

        LeaseGrant second = Loader(await Eventually.CompletesAsync("the next one loads", next));
        Assert.True(second.FencingToken > loader.FencingToken, "tokens rise");
        Assert.False(await all[0].PublishAsync("k", loader.LeaseId, "1"u8.ToArray(), s_hour, null, default));
        Assert.True(await all[0].PublishAsync("k", second.LeaseId, "2"u8.ToArray(), s_hour, null, default));
        Assert.Equal("2", Value(await all[0].GetAsync("k", s_patient, default)));
    }

    [Fact]
    public async Task Removal_deletes_the_value_and_prevents_the_current_loader_from_publishing()
    {
        OnceRecipe one = _instances.Start().Once;
        OnceRecipe two = _instances.Start().Once;
        LeaseGrant loader = Loader(await one.GetAsync("k", s_patient, default));

        await two.RemoveAsync("k", new ForceReleaseOptions { Caller = "test" }, default);

        Assert.False(await one.PublishAsync("k", loader.LeaseId, "1"u8.ToArray(), s_hour, null, default));
        LeaseGrant second = Loader(await one.GetAsync("k", s_patient, default));
        Assert.True(await one.PublishAsync("k", second.LeaseId, "2"u8.ToArray(), s_hour, null, default));
        await two.RemoveAsync("k", new ForceReleaseOptions { Caller = "test" }, default);
        Loader(await one.GetAsync("k", s_patient, default));
    }

    [Fact]
    public async Task Expired_value_is_computed_again()
    {
        OnceRecipe once = _instances.Start().Once;
        LeaseGrant loader = Loader(await once.GetAsync("k", s_patient, default));
        await once.PublishAsync("k", loader.LeaseId, "1"u8.ToArray(), TimeSpan.FromMilliseconds(1), null, default);

        OnceResult? next = null;
        await Eventually.TrueAsync("a new loader is chosen", async () =>
            (next = await once.GetAsync("k", s_patient, default)) is OnceResult.Loader
        );

        Assert.True(Loader(next!).FencingToken > loader.FencingToken, "tokens rise");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public Task Waiter_that_receives_the_published_value_does_not_keep_the_loader_lease(bool hasKey, bool isElsewhere) =>
        Scenario.RunAsync(async cluster =>
        {
            OnceRecipe loading = cluster.Start().Once;
            OnceRecipe waiting = isElsewhere ? cluster.Start().Once : loading;
            LeaseGrant loader = Loader(await loading.GetAsync("k", s_patient, default));
            Task<OnceResult> next = waiting.GetAsync(
                "k",
                s_patient with
                {
                    Key = hasKey ? new KeyedRequest("test", "key", new byte[32]) : null,
                },
                default
            );
            await cluster.PassAsync(TimeSpan.FromSeconds(5));

            await loading.PublishAsync("k", loader.LeaseId, "1"u8.ToArray(), TimeSpan.FromSeconds(2), null, default);
            Assert.Equal("1", Value(await next));
            await cluster.PassAsync(TimeSpan.FromSeconds(5));

            Loader(await loading.GetAsync("k", s_patient with { Wait = TimeSpan.Zero }, default));
        });

    [Fact]
    public Task Interrupted_removal_that_revoked_the_loader_is_never_reported_as_not_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            (OnceRecipe here, OnceRecipe elsewhere) = (cluster.Start(network: network).Once, cluster.Start().Once);
            await Outages.AtEveryMomentAsync(cluster, network, async (name, interrupt) =>
            {
                Loader(await elsewhere.GetAsync(name, s_patient, default));

                Exception? failure = await interrupt(() => here.RemoveAsync(name, new ForceReleaseOptions { Caller = "test" }, default));

                Assert.False(failure is StoreUnavailableException && (await cluster.Observer.QueueAsync(name, "once")).IsVacant, name);
            });
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Request_reported_as_not_applied_does_not_hold_the_loader_lease(bool hasKey) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            OnceRecipe once = cluster.Start(network: network).Once;
            await Outages.AtEveryMomentAsync(cluster, network, async (name, interrupt) =>
            {
                AcquireOptions Options() => s_patient with { Key = hasKey ? new KeyedRequest("test", name, new byte[32]) : null };

                Exception? failure = await interrupt(() => once.GetAsync(name, Options(), default));

                Assert.False(failure is StoreUnavailableException && !(await cluster.Observer.QueueAsync(name, "once")).IsVacant, name);
                if (hasKey)
                {
                    Loader(await once.GetAsync(name, Options(), default));
                }
            });
        });

    private static LeaseGrant Loader(OnceResult result) => Assert.IsType<OnceResult.Loader>(result).Grant;

    private static string Value(OnceResult result) => Encoding.UTF8.GetString(Assert.IsType<OnceResult.Reader>(result).Json.Span);

    private Task WaitersAsync(string key, int count) =>
        Eventually.TrueAsync($"{count} wait", async () => (await _instances.Observer.QueueAsync(key, "once")).Waiters.Length == count);
}
