using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests <see cref="CommitPipeline"/> when ZooKeeper rejects writes, for example because of an ACL.</summary>
public sealed class CommitPipelineRejectionTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    /// <summary>How long a test waits for a write to complete: well below the request deadline, which is 20 s in these tests.</summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Rejected_write_that_is_alone_in_its_batch_is_not_resent()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await CloseAsync(instance, "/closed");
        await instance.CommitAsync(Creation("/warm"));
        int before = Multis(instance);

        CommitResult refused = await Eventually.CompletesAsync("the write completes", instance.CommitAsync(Creation("/closed/n")), s_soon);

        Assert.Equal((ErrorCode.NoAuth, 0), (refused.Error, refused.FailedIndex));
        Assert.True((await instance.CommitAsync(Creation("/next"))).Committed);
        // One transaction for the rejected write and one for the next. An emptied batch is not sent again.
        Assert.Equal(2, Multis(instance) - before);
    }

    [Fact]
    public async Task Other_writes_in_the_batch_of_a_rejected_write_are_committed()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await CloseAsync(instance, "/closed");
        Task<CommitResult> first = await StallAsync(instance);

        Task<CommitResult>[] units = [.. ((string[])["/a", "/closed/n", "/b"]).Select(path => instance.CommitAsync(Creation(path)))];
        instance.Proxy.Resume();
        CommitResult[] results = await Eventually.CompletesAsync("the writes complete", Task.WhenAll([first, .. units]), s_soon);

        Assert.Equal([ErrorCode.Ok, ErrorCode.Ok, ErrorCode.NoAuth, ErrorCode.Ok], results.Select(result => result.Error));
    }

    [Fact]
    public async Task Many_conflicting_writes_in_a_batch_do_not_cost_one_round_trip_each()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        foreach (string path in (string[])["/changed", "/parent", "/parent/child", "/open"])
        {
            await instance.Direct.CreateAsync(path);
        }

        await instance.Direct.SetDataAsync("/changed", default, 0);
        Task<CommitResult> first = await StallAsync(instance);
        int before = Multis(instance);

        (AtomicWrite Unit, ErrorCode Error, int FailedIndex)[] units =
        [
            (New().SetData("/changed", default, 0), ErrorCode.BadVersion, 0),
            (New().Create("/new", default, CreateMode.Persistent), ErrorCode.Ok, -1),
            (New().Check("/open", 0).Create("/parent", default, CreateMode.Persistent), ErrorCode.NodeExists, 1),
            (New().Check("/changed", 1).Create("/missing/child", default, CreateMode.Persistent), ErrorCode.NoNode, 1),
            (New().Create("/new/child", default, CreateMode.Persistent).Delete("/missing", -1), ErrorCode.NoNode, 1),
            (New().Delete("/parent/child", 0).Delete("/parent", 0), ErrorCode.Ok, -1),
            (New().Create("/open/a", default, CreateMode.Persistent).Check("/changed", 0), ErrorCode.BadVersion, 1),
            (New().SetData("/open", default, 0).Check("/open", 1), ErrorCode.Ok, -1),
            .. Enumerable
                .Range(0, 40)
                .Select(i =>
                    (
                        i % 2 == 0 ? New().Create($"/missing/{i}", default, CreateMode.Persistent) : New().Delete($"/{i}", 3),
                        ErrorCode.NoNode,
                        0
                    )
                ),
        ];
        Task<CommitResult>[] responses = [.. units.Select(write => instance.CommitAsync(write.Unit))];
        instance.Proxy.Resume();
        CommitResult[] results = await Eventually.CompletesAsync("the writes complete", Task.WhenAll(responses), s_soon);
        await first;

        Assert.Equal(units.Select(write => (write.Error, write.FailedIndex)), results.Select(result => (result.Error, result.FailedIndex)));
        // The expected transactions are: (1) the batch, which fails on its first conflict; (2) the rest of the batch, which fails too, but
        // this time the pipeline also reads the znodes and removes all writes that would conflict; (3) possibly one more failure that those
        // reads could not predict; (4) the batch that commits.
        Assert.InRange(Multis(instance) - before, 3, 4);

        static AtomicWrite New() => new("/r");
    }

    [Fact]
    public async Task Pipeline_that_may_not_create_its_sequence_znode_fails_at_once_and_recovers_later()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await CloseAsync(instance, "/lockservice/commit");

        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            Eventually.CompletesAsync("the write completes", instance.CommitAsync(Creation("/a")), s_soon)
        );

        await instance.Direct.SetAclAsync("/lockservice/commit", Acl.Open, -1);
        Assert.True((await instance.CommitAsync(Creation("/b"))).Committed);
        Assert.Null(await instance.Direct.ExistsAsync("/a"));
    }

    private static async Task CloseAsync(TestInstance instance, string path) =>
        await instance.Direct.CreateAsync(
            path,
            default,
            CreateMode.Persistent,
            [new Acl(Permissions.Read | Permissions.Admin, "world", "anyone")]
        );

    private static AtomicWrite Creation(string path) => new AtomicWrite(path).Create(path, default, CreateMode.Persistent);
}
