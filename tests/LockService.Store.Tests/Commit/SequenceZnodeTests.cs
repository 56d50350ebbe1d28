using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests the replacement of a pipeline's <see cref="SequenceZnode"/>, including during faults.</summary>
public sealed class SequenceZnodeTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Sequence_znode_is_replaced_at_its_maximum_version()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: 3);

        for (int i = 0; i < 10; i++)
        {
            Assert.True((await instance.CommitAsync(Creation($"/{i}"))).Committed);
        }

        NodeChildren markers = (await instance.Direct.GetChildrenAsync("/lockservice/commit"))!;
        Assert.Equal([".0", ".1", ".2", ".3"], markers.Names.Select(name => name[name.LastIndexOf('.')..]).Order());
    }

    /// <summary>
    /// The pipeline replaces its sequence znode after every two batches here. The number of earlier batches varies, so that the reply is
    /// lost at each point of that cycle, including just before and just after a replacement.
    /// </summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(0, true)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task Batch_lost_while_the_sequence_znode_is_replaced_is_applied_once(int before, bool sessionToo)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: 2);
        await instance.CommitAsync(Creation("/p"));
        for (int i = 0; i < before; i++)
        {
            await instance.CommitAsync(Creation($"/{i}"));
        }

        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        if (sessionToo)
        {
            instance.Proxy.Refuse();
        }

        Task<CommitResult> write = instance.CommitAsync(new AtomicWrite("p").Create("/p/n", default, CreateMode.Persistent));
        await Eventually.CompletesAsync("the reply is lost", dropped);
        if (sessionToo)
        {
            await instance.KillSessionAsync();
            instance.Proxy.Admit();
        }

        Assert.True((await Eventually.CompletesAsync("the write completes", write)).Committed);
        Assert.Single((await instance.Direct.GetChildrenAsync("/p"))!.Names);
        Assert.True((await instance.CommitAsync(Creation("/p/after"))).Committed);
    }

    [Fact]
    public async Task Lost_reply_to_the_creation_of_the_next_sequence_znode_is_harmless()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: 2);
        await instance.CommitAsync(Creation("/a"));
        await instance.CommitAsync(Creation("/b"));
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Create2);

        CommitResult result = await Eventually.CompletesAsync("the write completes", instance.CommitAsync(Creation("/c")));

        Assert.True(result.Committed);
        await Eventually.CompletesAsync("the fault has struck", dropped);
    }

    [Fact]
    public async Task Deleted_sequence_znode_is_replaced_without_failing_any_write()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();
        await instance.CommitAsync(Creation("/p"));
        string marker = Assert.Single((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names);
        await instance.Direct.DeleteAsync($"/lockservice/commit/{marker}");

        CommitResult[] results = await Task.WhenAll(Enumerable.Range(0, 20).Select(i => instance.CommitAsync(Creation($"/p/{i}"))));

        Assert.All(results, result => Assert.True(result.Committed));
        Assert.Equal(20, (await instance.Direct.GetChildrenAsync("/p"))!.Names.Count);
        Assert.EndsWith(
            ".1",
            Assert.Single((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Cancelled_write_is_left_out_when_its_batch_is_resent()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/p"));
        Task<CommitResult> first = await TestWrites.StallAsync(instance);
        using var leaving = new CancellationTokenSource();
        Task<CommitResult> leaver = instance.CommitAsync(Creation("/p/leaver"), leaving.Token);
        Task<CommitResult> stayer = instance.CommitAsync(Creation("/p/stayer"));
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        instance.Proxy.Refuse();
        instance.Proxy.Resume();
        await first;
        await Eventually.CompletesAsync("the second batch is lost", cut);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaver);
        instance.Proxy.Admit();

        Assert.True((await Eventually.CompletesAsync("the other call completes", stayer)).Committed);
        Assert.Equal(["stayer"], (await instance.Direct.GetChildrenAsync("/p"))!.Names);
    }

    [Fact]
    public async Task Lost_batch_whose_writes_were_all_cancelled_is_resolved_by_an_empty_attempt()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(Creation("/p"));
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        instance.Proxy.Refuse();
        using var leaving = new CancellationTokenSource();
        Task<CommitResult> leaver = instance.CommitAsync(Creation("/p/leaver"), leaving.Token);
        await Eventually.CompletesAsync("the batch is lost", cut);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaver);
        int before = instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi);
        instance.Proxy.Admit();

        await instance.CommitAsync(Creation("/p/next"));

        // The pipeline sends an empty transaction and then the next write. The empty transaction advances the version of the sequence
        // znode, so the lost batch would fail its version check if it still arrived.
        Assert.Equal(before + 2, instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi));
        Assert.Equal(["next"], (await instance.Direct.GetChildrenAsync("/p"))!.Names);
    }

    private static AtomicWrite Creation(string path) => new AtomicWrite(path).Create(path, default, CreateMode.Persistent);
}
