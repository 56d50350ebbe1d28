using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Configuration.Storage;

/// <summary>Tests the cache of <see cref="ConfigBodies"/>.</summary>
/// <remarks>The tests detect a cached body by deleting its znode: the read then succeeds only from the cache.</remarks>
public sealed class ConfigBodiesTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private const int MaxBytes = 10_000;

    private TestInstance _instance = null!;
    private ConfigBodies _bodies = null!;

    public async ValueTask InitializeAsync()
    {
        _instance = await TestInstance.StartAsync(zooKeeper);
        _bodies = new ConfigBodies(_instance.Get<ZnodeStore>(), _instance.Options, MaxBytes);
        await _bodies.EnsureParentAsync(_instance.Pipelines.NewDeadline());
    }

    public async ValueTask DisposeAsync() => await _instance.DisposeAsync();

    [Fact]
    public async Task Empty_bodies_count_towards_the_cache_capacity()
    {
        StoredVersion first = await PutAsync(0);
        Assert.Equal(0, await ReadAsync(first));
        for (int i = 0; i < MaxBytes / 100; i++)
        {
            Assert.Equal(0, await ReadAsync(await PutAsync(0)));
        }

        await RemoveAsync(first);
        Assert.Null(await ReadAsync(first));
    }

    [Fact]
    public async Task Reads_of_deleted_bodies_do_not_evict_cached_ones()
    {
        StoredVersion kept = await PutAsync(10);
        StoredVersion removed = await PutAsync(MaxBytes / 2);
        Assert.Equal(10, await ReadAsync(kept));
        await RemoveAsync(kept);
        await RemoveAsync(removed);
        for (int i = 0; i < 10; i++)
        {
            Assert.Null(await ReadAsync(removed));
        }

        Assert.Equal(10, await ReadAsync(kept));
    }

    [Fact]
    public Task Failed_read_is_not_cached_even_if_its_caller_had_already_cancelled() =>
        Scenario.RunAsync(async cluster =>
        {
            var value = new NewConfig(new byte[3], "text/plain", "me", null);
            ConfigState state = (await cluster.Start().Configuration.PutAsync("k", value, StateCondition.None, null))!;
            var version = new StoredVersion(1, state.BodyName, state.Size, state.ContentType, default, "me", null, null);
            VirtualNetwork network = cluster.NewNetwork();
            ConfigBodies bodies = cluster.Start(network: network).Get<ConfigBodies>();
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            network.Refuse(TimeSpan.FromSeconds(5));
            network.Cut();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => bodies.ReadAsync(version, new CancellationToken(canceled: true)));
            await cluster.PassAsync(TimeSpan.FromSeconds(20));

            Assert.Equal(3, (await bodies.ReadAsync(version, default))?.Length);
        });

    private async Task<int?> ReadAsync(StoredVersion version) => (await _bodies.ReadAsync(version, default))?.Length;

    private async Task<StoredVersion> PutAsync(int size)
    {
        var version = new StoredVersion(1, ConfigBodies.NewName(), size, "text/plain", default, "me", null, null);
        await _instance.Direct.CreateAsync($"/lockservice/bodies/{version.Body}", new byte[size], CreateMode.Persistent);
        return version;
    }

    private Task RemoveAsync(StoredVersion version) => _instance.Direct.DeleteAsync($"/lockservice/bodies/{version.Body}", -1);
}
