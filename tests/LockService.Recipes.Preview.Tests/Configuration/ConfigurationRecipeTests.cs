using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Preview.Tests.Configuration.TextValues;

namespace LockService.Recipes.Preview.Tests.Configuration;

/// <summary>Tests how <see cref="ConfigurationRecipe"/> writes, reads and versions keys.</summary>
public sealed class ConfigurationRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(5);

    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Versions_start_at_one_and_the_last_twenty_are_kept_with_their_bodies()
    {
        ConfigurationRecipe config = _instances.Start().Configuration;
        for (int i = 1; i <= 25; i++)
        {
            Assert.Equal(i, (await PutAsync(config, "k", $"body {i}"))!.Version);
        }

        Assert.Equal(
            Enumerable.Range(6, 20).Reverse().Select(number => (long)number),
            (await config.ListVersionsAsync("k", default))!.Select(version => version.Version)
        );
        Assert.Equal("body 25", await TextAsync(config, "k"));
        Assert.Equal("body 6", await TextAsync(config, "k", 6));
        Assert.Null(await config.GetAsync("k", 5, null, TimeSpan.Zero, default));
        Assert.Equal(20, await BodiesAsync());

        Assert.Equal(
            26,
            Assert.IsType<RollBackResult.Done>(await config.RollBackAsync("k", 6, "me", StateCondition.None, null)).State.Version
        );
        Assert.IsType<RollBackResult.NotFound>(await config.RollBackAsync("k", 5, "me", StateCondition.None, null));
        Assert.Equal("body 6", await TextAsync(config, "k"));
        for (int i = 27; i <= 46; i++)
        {
            await PutAsync(config, "k", $"body {i}");
        }

        Assert.Equal("body 27", await TextAsync(config, "k", 27));
        Assert.Equal(20, await BodiesAsync());
        Assert.Equal(RemoveResult.Removed, await config.RemoveAsync("k", StateCondition.None, null));
        Assert.Equal(0, await BodiesAsync());
        Assert.Equal(1, (await PutAsync(config, "k", "again"))!.Version);
    }

    [Fact]
    public async Task Body_exists_exactly_as_long_as_a_version_refers_to_it()
    {
        CoordinationInstance[] all = [_instances.Start(), _instances.Start()];
        var random = new Random(1);
        List<(long Version, string Text, string? Comment)> kept = [];
        for (int i = 0; i < 200; i++)
        {
            CoordinationInstance one = all[random.Next(all.Length)];
            long next = (kept.Count == 0 ? 0 : kept[0].Version) + 1;
            switch (random.Next(10))
            {
                case 0 when i % 4 == 0:
                    await one.Configuration.RemoveAsync("k", StateCondition.None, null);
                    kept.Clear();
                    break;
                case < 4 when kept.Count > 0:
                    (long version, string text, _) = kept[random.Next(Math.Max(0, kept.Count - 3), kept.Count)];
                    await one.Configuration.RollBackAsync("k", version, "me", StateCondition.None, null);
                    kept.Insert(0, (next, text, $"Version {version} again"));
                    break;
                case < 6:
                    TransactionOperation[] puts =
                    [
                        .. Enumerable.Range(0, 2).Select(n => new TransactionOperation.PutConfig("k", Value($"{i}.{n}", null))),
                    ];
                    await one.Transactions.RunAsync([], puts, [], null, default);
                    kept.InsertRange(0, [(next + 1, $"{i}.1", null), (next, $"{i}.0", null)]);
                    break;
                default:
                    string comment = $"{random.Next(2)}";
                    await one.Configuration.PutAsync("k", Value($"{i}", comment), StateCondition.None, null);
                    kept.Insert(0, (next, $"{i}", comment));
                    break;
            }

            kept.RemoveRange(Math.Min(20, kept.Count), Math.Max(0, kept.Count - 20));
            Assert.Equal(kept.Select(version => version.Text).Distinct().Count(), await BodiesAsync());
        }

        Assert.Equal(20, kept.Count);
        ConfigurationRecipe fresh = _instances.Start().Configuration;
        Assert.Equal(
            kept.Select(version => (version.Version, version.Comment)),
            (await fresh.ListVersionsAsync("k", default))!.Select(version => (version.Version, version.Comment))
        );
        foreach ((long version, string text, _) in kept)
        {
            Assert.Equal(text, await TextAsync(fresh, "k", version));
        }

        static NewConfig Value(string text, string? comment) => new(Encoding.UTF8.GetBytes(text), "text/plain", "me", comment);
    }

    [Fact]
    public async Task Only_one_of_many_concurrent_conditional_puts_succeeds()
    {
        ConfigurationRecipe[] all = [_instances.Start().Configuration, _instances.Start().Configuration];
        ConfigState state = (await PutAsync(all[0], "k", "0"))!;
        for (int round = 1; round <= 5; round++)
        {
            var condition = new StateCondition(true, [state.Tag]);
            ConfigState?[] changed = await Task.WhenAll(
                Enumerable.Range(0, 10).Select(i => PutAsync(all[i % 2], "k", $"{round}.{i}", condition))
            );

            state = Assert.Single(changed.OfType<ConfigState>());
            Assert.Equal(round + 1, state.Version);
        }

        Assert.Null(await PutAsync(all[0], "k", "new", new StateCondition(false)));
        Assert.Equal(RemoveResult.ConditionFailed, await all[0].RemoveAsync("k", new StateCondition(true, [1]), null));
    }

    [Fact]
    public async Task Page_of_keys_is_a_consistent_snapshot()
    {
        ConfigurationRecipe one = _instances.Start().Configuration;
        ConfigurationRecipe two = _instances.Start().Configuration;
        foreach (string key in new[] { "a", "b" })
        {
            await PutAsync(one, key, "0");
        }

        // Each round creates a key "new-i", then writes "a", then writes "b". In a consistent snapshot, "b" therefore has the same version
        // as "a" or is one version behind, and there is a "new-i" key for every round that has written "a".
        Task writing = Task.Run(async () =>
        {
            for (int i = 1; i <= 150; i++)
            {
                await PutAsync(one, $"new-{i:D3}", "0");
                await PutAsync(one, "a", $"{i}");
                await PutAsync(one, "b", $"{i}");
            }
        });
        int pages = 0;
        while (!writing.IsCompleted)
        {
            Page<ConfigValue> page = await two.ListAsync("", "", 1_000, withBodies: pages % 2 == 0, default);
            Assert.InRange(page.Items[0].State.Version - page.Items[1].State.Version, 0, 1);
            Assert.InRange(page.Items.Count - 2, page.Items[0].State.Version - 1, page.Items[0].State.Version);
            pages++;
        }

        await writing;
        Assert.True(pages > 3, $"only {pages} pages were read meanwhile");
    }

    [Theory]
    [InlineData("release")]
    [InlineData("break")]
    [InlineData("hand over")]
    public async Task Bound_key_is_deleted_when_its_lease_ends_and_not_before(string end)
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        var asked = new AcquireOptions { Owner = "me", Ttl = s_long };
        string lease = (await TestInstances.GrantedAsync(one.Locks.AcquireAsync("l", asked, default))).LeaseId;
        foreach (string key in new[] { "a", "b0000000001", "free" })
        {
            await PutAsync(one.Configuration, key, "1", leaseId: lease);
        }

        await PutAsync(two.Configuration, "a", "2", leaseId: lease);
        await PutAsync(two.Configuration, "free", "2");
        Task<AcquireResult>? next = end == "hand over" ? one.Locks.AcquireAsync("l", asked with { Wait = s_long }, default) : null;
        if (next is not null)
        {
            await Eventually.TrueAsync("the next one waits", async () => (await two.Locks.GetAsync("l", default)).QueueLength == 1);
        }

        Assert.NotNull(await two.Locks.RenewAsync("l", lease, null, default));
        Assert.Equal("2", await TextAsync(one.Configuration, "a"));
        if (end == "break")
        {
            await two.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "test" });
        }
        else
        {
            Assert.True(await one.Locks.ReleaseAsync("l", lease));
        }

        Assert.Null(await TextAsync(two.Configuration, "a"));
        Assert.Null(await TextAsync(one.Configuration, "b0000000001"));
        Assert.Equal("2", await TextAsync(one.Configuration, "free"));
        Assert.Equal(2, await BodiesAsync());
        await Assert.ThrowsAsync<LeaseEndedException>(() => PutAsync(one.Configuration, "late", "1", leaseId: lease));
        if (next is not null)
        {
            await TestInstances.GrantedAsync(next);
        }
    }

    [Fact]
    public async Task Lease_accepts_at_most_a_hundred_bound_keys()
    {
        CoordinationInstance one = _instances.Start();
        string lease = (
            await TestInstances.GrantedAsync(one.Locks.AcquireAsync("l", new AcquireOptions { Owner = "me", Ttl = s_long }, default))
        ).LeaseId;
        for (int i = 0; i < 100; i++)
        {
            await PutAsync(one.Configuration, $"k{i}", "1", leaseId: lease);
        }

        await Assert.ThrowsAsync<TooManyBoundKeysException>(() => PutAsync(one.Configuration, "more", "1", leaseId: lease));
        await PutAsync(one.Configuration, "k7", "2", leaseId: lease);

        Assert.True(await _instances.Start().Locks.ReleaseAsync("l", lease));
        Assert.Empty((await one.Configuration.ListAsync("", "", 200, withBodies: false, default)).Items);
        Assert.Equal(0, await BodiesAsync());
    }

    private static async Task<string?> TextAsync(ConfigurationRecipe config, string key, long? version = null) =>
        Text(await config.GetAsync(key, version, null, TimeSpan.Zero, default));

    private async Task<int> BodiesAsync() => (await _instances.Observer.GetChildrenAsync("/lockservice/bodies"))!.Names.Count;
}
