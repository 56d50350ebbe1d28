using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Tests <see cref="CounterRecipe"/> on znodes whose versions are about to wrap around.</summary>
/// <remarks>The tests use a dedicated server.</remarks>
[Trait("Category", "Integration")]
public sealed class CounterVersionWraparoundTests(CounterVersionWraparoundTests.AgedCounters counters)
    : IClassFixture<CounterVersionWraparoundTests.AgedCounters>
{
    private const string Path = "/lockservice/counters/c";

    [Theory]
    [InlineData(int.MaxValue - 1, new[] { int.MaxValue, int.MinValue, int.MinValue + 1 })]
    [InlineData(-3, new[] { -2, 0, 1 })]
    [InlineData(-1, new[] { 0, 1, 2 })]
    public async Task Increments_continue_across_the_version_wraparound_and_skip_minus_one(int start, int[] versions)
    {
        await using TestInstance instance = await StartAtAsync(start);

        foreach (int version in versions)
        {
            await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
            Assert.Equal(version, (await instance.Direct.ExistsAsync(Path))?.Version);
        }

        Assert.Equal("103", await instance.TextAsync(Path));
    }

    [Theory]
    [InlineData(int.MaxValue)]
    [InlineData(-4)]
    [InlineData(-2)]
    [InlineData(-1)]
    public async Task No_increment_of_two_instances_is_lost_across_the_version_wraparound(int start)
    {
        await using TestInstance one = await StartAtAsync(start);
        await using TestInstance two = await TestInstance.StartAsync(counters.Server, one.Chroot);

        List<IncrementResult>[] results = await Task.WhenAll(
            Enumerable.Range(0, 16).Select(i => IncrementManyAsync(i % 2 == 0 ? one : two))
        );

        Assert.Equal(
            Enumerable.Range(101, 320).Select(value => (long)value),
            results.SelectMany(batch => batch).Select(result => result.Value).Order()
        );
        Assert.Equal("420", await one.TextAsync(Path));
    }

    [Fact]
    public async Task Write_at_version_minus_one_does_not_overwrite_a_concurrent_change()
    {
        await using TestInstance instance = await StartAtAsync(-1);
        var present = new DocumentNode<long?>(100, -1, 0, 0);
        await instance.Direct.SetDataAsync(Path, "200"u8.ToArray(), -1);

        CommitResult result = await instance.CommitAsync(present.AddChangeTo(new AtomicWrite(Path), "101"u8.ToArray(), Path));

        Assert.Equal(ErrorCode.BadVersion, result.Error);
        Assert.Equal("200", await instance.TextAsync(Path));
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(-1)]
    public async Task Range_check_delete_and_set_work_after_the_znode_version_wraps_to_negative(int version)
    {
        await using TestInstance instance = await StartAtAsync(version);

        Assert.False((await instance.Counters.IncrementAsync("c", new IncrementOptions { Max = 100 }, CancellationToken.None)).InRange);
        Assert.False((await instance.Counters.IncrementAsync("c", new IncrementOptions { Max = 100 }, CancellationToken.None)).InRange);
        Assert.Equal(version, (await instance.Direct.ExistsAsync(Path))?.Version);
        Assert.Equal(RemoveResult.Removed, await instance.Counters.RemoveAsync("c", StateCondition.None, CancellationToken.None));
        Assert.Null(await instance.Counters.GetAsync("c", CancellationToken.None));
        Assert.Equal(5, (await instance.Counters.SetAsync("c", 5, StateCondition.None, CancellationToken.None))?.Value);
    }

    /// <summary>Starts an instance whose counter has the value 100 and the given znode version.</summary>
    private async Task<TestInstance> StartAtAsync(int version)
    {
        TestInstance instance = await TestInstance.StartAsync(counters.Server, counters.Take(version));
        Assert.Equal(version, (await instance.Direct.ExistsAsync(Path))?.Version);
        return instance;
    }

    private static async Task<List<IncrementResult>> IncrementManyAsync(TestInstance instance)
    {
        var results = new List<IncrementResult>();
        for (int i = 0; i < 20; i++)
        {
            results.Add(await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None));
        }

        return results;
    }

    /// <summary>
    /// A server with counters at chosen znode versions. Setting a znode's version requires a server restart, so the counters of all tests
    /// are prepared at once, each under its own chroot.
    /// </summary>
    public sealed class AgedCounters : IAsyncLifetime
    {
        /// <summary>
        /// The initial znode versions. Every test case uses up one entry, so a version is listed once per case that needs it.
        /// </summary>
        private static readonly int[] s_versions = [int.MaxValue - 1, int.MaxValue, -4, -3, -2, -2, -1, -1, -1, -1];

        private readonly List<(string Chroot, int Version)> _unused = [.. s_versions.Select((version, i) => ($"/test-{i}", version))];

        internal ZooKeeperServer Server { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Server = await ZooKeeperServer.StartNewAsync();
            await using (var client = new ZooKeeperClient(new ZooKeeperOptions { Servers = ConnectString.Parse(Server.ConnectString) }))
            {
                foreach ((string chroot, _) in _unused)
                {
                    await client.CreateAsync(chroot);
                    await using TestInstance maker = await TestInstance.StartAsync(Server, chroot);
                    await maker.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
                }
            }

            await Server.RestartWithVersionsAsync(_unused.Select(counter => (counter.Chroot + Path, "100"u8.ToArray(), counter.Version)));
        }

        public async ValueTask DisposeAsync() => await Server.DisposeAsync();

        /// <summary>Returns the chroot of an unused counter whose znode has the version.</summary>
        internal string Take(int version)
        {
            int index = _unused.FindIndex(counter => counter.Version == version);
            Assert.True(index >= 0, $"No counter with version {version} is left. Add one to {nameof(s_versions)}.");
            string chroot = _unused[index].Chroot;
            _unused.RemoveAt(index);
            return chroot;
        }
    }
}
