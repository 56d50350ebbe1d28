using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>Tests <see cref="TombstoneSweep"/> on znodes whose versions have wrapped around, which needs a dedicated server.</summary>
[Trait("Category", "Integration")]
public sealed class TombstoneSweepTests
{
    private const string Counters = "/lockservice/counters";

    /// <summary>ZooKeeper takes -1 for "any version", so the deletion could destroy a value that was written after the sweep's read.</summary>
    [Fact]
    public async Task Tombstone_at_version_minus_one_is_kept()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync();
        await using (TestInstance creator = await TestInstance.StartAsync(server, chroot: ""))
        {
            await creator.Counters.IncrementAsync("kept", new IncrementOptions(), default);
            await creator.Counters.IncrementAsync("deleted", new IncrementOptions(), default);
        }

        await server.RestartWithVersionsAsync(($"{Counters}/kept", [], -1), ($"{Counters}/deleted", [], -2));
        await using TestInstance instance = await TestInstance.StartAsync(server, chroot: "");

        await instance.Counters.ReclaimAsync(default);

        Assert.Equal(["kept"], (await instance.Direct.GetChildrenAsync(Counters))!.Names);
    }
}
