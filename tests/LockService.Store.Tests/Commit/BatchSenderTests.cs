using System.Buffers.Binary;
using LockService.Recipes;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests that <see cref="BatchSender"/> applies a batch at most once despite lost replies, connections, sessions and servers.
/// </summary>
public sealed class BatchSenderTests(ZooKeeperFixture zookeeper, ITestOutputHelper output) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_shortDeadline = TimeSpan.FromMilliseconds(500);

    /// <summary>An outage in virtual time that outlasts the default store deadline, but not the session.</summary>
    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(4);

    [Theory]
    [InlineData(Loss.Reply)]
    [InlineData(Loss.HalfTheReply)]
    [InlineData(Loss.Request)]
    [InlineData(Loss.ReplyAndSession)]
    [InlineData(Loss.RequestAndSession)]
    public async Task Lost_batch_is_applied_once_and_its_result_is_recovered(Loss loss)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", "0"u8.ToArray(), CreateMode.Persistent));
        Func<Task?, Task> lose = Losses.Arrange(instance, loss);

        Task<CommitResult>[] writes =
        [
            instance.CommitAsync(new AtomicWrite("p").Create("/p/1", default, CreateMode.Persistent)),
            instance.CommitAsync(new AtomicWrite("p").SetData("/p", "1"u8.ToArray(), 0).Create("/p/2", default, CreateMode.Persistent)),
        ];
        await lose(null);
        CommitResult[] results = await Eventually.CompletesAsync("the writes complete", Task.WhenAll(writes));

        NodeChildren children = (await instance.Direct.GetChildrenAsync("/p"))!;
        Assert.Equal(2, children.Names.Count);
        Stat? second = await instance.Direct.ExistsAsync("/p/2");
        Assert.Equal(second?.CreatedZxid, results[1].Zxid);
        Assert.Equal(1, children.Stat.Version);
    }

    [Theory]
    [InlineData(Loss.Reply)]
    [InlineData(Loss.Request)]
    [InlineData(Loss.ReplyAndSession)]
    public async Task Lost_batch_with_one_conflicting_write_gives_each_write_its_own_result(Loss loss)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        instance.Pipelines.SimulateHeavyLoad();
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", default, CreateMode.Persistent));
        Func<Task?, Task> lose = Losses.Arrange(instance, loss);

        Task<CommitResult>[] writes =
        [
            instance.CommitAsync(new AtomicWrite("p").Create("/p/a", default, CreateMode.Persistent)),
            instance.CommitAsync(new AtomicWrite("p").SetData("/p", default, 17)),
            instance.CommitAsync(new AtomicWrite("p").Create("/p/b", default, CreateMode.Persistent)),
        ];
        await lose(null);
        CommitResult[] results = await Eventually.CompletesAsync("the writes complete", Task.WhenAll(writes));

        Assert.Equal([ErrorCode.Ok, ErrorCode.BadVersion, ErrorCode.Ok], results.Select(result => result.Error));
        Assert.Equal(2, (await instance.Direct.GetChildrenAsync("/p"))!.Names.Count);
    }

    [Fact]
    public async Task A_batch_in_flight_survives_the_crash_of_the_only_server()
    {
        await using TestServer server = await TestServer.StartAnyAsync();
        await using TestInstance instance = await TestInstance.StartAsync(server, chroot: "");
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", default, CreateMode.Persistent));
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<CommitResult> write = instance.CommitAsync(new AtomicWrite("p").Create("/p/n", default, CreateMode.Persistent));
        await Eventually.TrueAsync("it was applied", async () => (await instance.Direct.GetChildrenAsync("/p"))!.Names.Count == 1);

        await server.StopAsync();
        instance.Proxy.Cut();
        instance.Proxy.Resume();
        await server.StartAsync();
        await instance.WaitForDirectClientAsync();

        CommitResult result = await Eventually.CompletesAsync("the write completes", write);
        Assert.True(result.Committed);
        Assert.Single((await instance.Direct.GetChildrenAsync("/p"))!.Names);
    }

    [Fact]
    public async Task Write_not_sent_by_its_deadline_fails_and_is_never_applied()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper, storeDeadline: s_shortDeadline);
        await CutOffAsync(instance);

        await Assert.ThrowsAsync<StoreUnavailableException>(() =>
            instance.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent))
        );

        await ReconnectAsync(instance);
        Assert.Null(await instance.Direct.ExistsAsync("/a"));
    }

    [Fact]
    public Task Write_unresolved_at_its_deadline_is_reported_as_unknown_and_later_as_committed() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            Assert.True((await pipelines.CommitAsync(new AtomicWrite("/").Check("/", -1), default)).Committed);
            var unclaimed = new TaskCompletionSource<CommitResult>();
            network.DropNextReply(RequestKind.Multi);
            network.Refuse(s_outage);

            Task<CommitResult> write = pipelines.CommitAsync(
                new AtomicWrite("a") { OnLateCommit = unclaimed.SetResult }.Create("/n", default, CreateMode.Persistent),
                default
            );
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => write);
            Assert.False(unclaimed.Task.IsCompleted);

            CommitResult result = await Eventually.CompletesAsync("the commit is reported", unclaimed.Task);
            Assert.Equal((await cluster.Observer.ExistsAsync("/n"))!.Value.CreatedZxid, result.Zxid);
        });

    [Fact]
    public Task Lost_write_that_was_reported_as_unknown_is_not_resent() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            Assert.True((await pipelines.CommitAsync(new AtomicWrite("/").Check("/", -1), default)).Committed);
            network.CutBeforeForwarding(RequestKind.Multi);
            network.Refuse(s_outage);

            Task<CommitResult> write = pipelines.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent), default);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => write);

            await cluster.PassAsync(2 * s_outage);
            Assert.True((await pipelines.CommitAsync(new AtomicWrite("/").Check("/", -1), default)).Committed);
            Assert.Null(await cluster.Observer.ExistsAsync("/a"));
        });

    [Fact]
    public async Task Lost_batch_has_an_unknown_outcome_if_its_sequence_znode_was_deleted_and_later_writes_commit()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await ReconnectAsync(instance);
        NodeChildren? markers = await instance.Direct.GetChildrenAsync("/lockservice/commit");
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        instance.Proxy.Refuse();
        Task<CommitResult> write = instance.CommitAsync(new AtomicWrite("a").Create("/a", default, CreateMode.Persistent));
        await dropped;

        await instance.Direct.DeleteAsync($"/lockservice/commit/{Assert.Single(markers!.Names)}");
        instance.Proxy.Admit();

        await Assert.ThrowsAsync<OutcomeUnknownException>(() => write);
        Assert.True((await instance.CommitAsync(new AtomicWrite("b").Create("/b", default, CreateMode.Persistent))).Committed);
    }

    [Fact]
    public Task Every_write_is_applied_exactly_once_over_10_random_losses() => LoseRandomlyAsync(losses: 10);

    [Fact]
    [Trait("Category", "Long")]
    public Task Every_write_is_applied_exactly_once_over_100_random_losses() => LoseRandomlyAsync(losses: 100);

    [Fact]
    public async Task Delayed_duplicate_of_a_committed_batch_fails_its_version_check()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", default, CreateMode.Persistent));
        string marker = $"/lockservice/commit/{Assert.Single((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names)}";
        int expected = (await instance.Direct.ExistsAsync(marker))!.Value.Version;
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        Assert.True((await instance.CommitAsync(new AtomicWrite("p").Create("/p/a", default, CreateMode.Persistent))).Committed);
        await Eventually.CompletesAsync("the fault has struck", cut);
        await instance.Direct.DeleteAsync("/p/a");

        // Simulate the first attempt arriving late from an abandoned session.
        TransactionResult late = await instance.Direct.CommitAsync(
            new Transaction().SetData(marker, "2"u8.ToArray(), expected).Create("/p/a", default, CreateMode.Persistent)
        );

        Assert.Equal((false, 0, ErrorCode.BadVersion), (late.Committed, late.FailedIndex, late.Error));
        Assert.Null(await instance.Direct.ExistsAsync("/p/a"));
    }

    [Fact]
    public async Task Batch_with_two_lost_attempts_reports_only_the_writes_of_the_applied_attempt_as_committed()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Task<CommitResult> first = await StallAsync(instance);
        Task<CommitResult> conflicting = instance.CommitAsync(Creation("/first"));
        Task<CommitResult> valid = instance.CommitAsync(Creation("/valid"));

        // The first attempt is lost, the second fails on the conflict, and the third is applied but loses its reply.
        Task faults = Task.WhenAll(
            instance.Proxy.CutBeforeForwarding(RequestKind.Multi),
            instance.Proxy.RewriteNextReply(reply => reply, RequestKind.Multi),
            instance.Proxy.DropNextReply(RequestKind.Multi)
        );
        instance.Proxy.Resume();
        await Eventually.CompletesAsync("the faults have struck", Task.WhenAll(first, faults));

        Assert.Equal(ErrorCode.NodeExists, (await conflicting).Error);
        Assert.Equal(ErrorCode.Ok, (await valid).Error);
    }

    [Fact]
    public async Task Lost_batch_is_settled_although_a_quota_rejects_the_sequence_znode_of_a_resend()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        Assert.True((await instance.CommitAsync(Creation("/a"))).Committed);
        Task lost = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        Task rejected = instance.Proxy.RewriteNextReply(FailFirstOperation, RequestKind.Multi);

        // The write conflicts, so the resend whose reply is rewritten has really failed.
        CommitResult result = await instance.CommitAsync(Creation("/a"));

        Assert.Equal(ErrorCode.NodeExists, result.Error);
        await Eventually.CompletesAsync("the faults have struck", Task.WhenAll(lost, rejected));

        static byte[] FailFirstOperation(byte[] reply)
        {
            // The error is both the last field of the operation's header and the operation's result.
            BinaryPrimitives.WriteInt32BigEndian(reply.AsSpan(21), (int)ErrorCode.QuotaExceeded);
            BinaryPrimitives.WriteInt32BigEndian(reply.AsSpan(25), (int)ErrorCode.QuotaExceeded);
            return reply;
        }
    }

    /// <summary>A sequence znode is created empty, so a limit on bytes admits its creation and rejects its first write.</summary>
    [Fact]
    [Trait("Category", "Integration")]
    public async Task Exhausted_byteHardLimit_rejects_a_new_batch_and_delays_a_lost_batch_until_it_is_lifted()
    {
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions { SystemProperties = new Dictionary<string, string> { ["zookeeper.enforceQuota"] = "true" } }
        );
        await using TestInstance instance = await TestInstance.StartAsync(server, chroot: "");
        await instance.Direct.CreateAsync("/lockservice/commit");
        string statistics = await instance.Direct.EnableUsageStatisticsAsync("/lockservice");
        string limits = statistics.Replace("stats", "limits", StringComparison.Ordinal);
        await instance.Direct.SetDataAsync(limits, "count=-1,bytes=-1=;byteHardLimit=1"u8.ToArray(), -1);

        var rejection = await Assert.ThrowsAsync<StoreUnavailableException>(() => instance.CommitAsync(Creation("/rejected")));
        Assert.True(rejection.IsOverQuota);

        int before = Multis(instance);
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);
        Task<CommitResult> lost = instance.CommitAsync(Creation("/lost"));
        await Eventually.CompletesAsync("the batch is lost", cut);
        await Eventually.TrueAsync("a resend was rejected", () => lost.IsCompleted || Multis(instance) >= before + 3);
        await instance.Direct.SetDataAsync(limits, "count=-1,bytes=-1"u8.ToArray(), -1);

        Assert.True((await lost).Committed);
        Assert.Null(await instance.Direct.ExistsAsync("/rejected"));
        Assert.Single((await instance.Direct.GetChildrenAsync("/lockservice/commit"))!.Names);
    }

    [Fact]
    public Task Bug_in_one_batch_gives_an_unknown_outcome_and_later_writes_commit() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            var faulty = new AtomicWrite("/") { OnCommit = _ => throw new InvalidOperationException("A bug.") };

            await Assert.ThrowsAsync<OutcomeUnknownException>(() => pipelines.CommitAsync(faulty.Check("/", -1), default));

            Assert.Single(cluster.TakeBugs());
            Assert.True((await pipelines.CommitAsync(Creation("/next"), default).WaitAsync(s_outage, cluster.Clock)).Committed);
        });

    private async Task LoseRandomlyAsync(int losses)
    {
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.CommitAsync(new AtomicWrite("p").Create("/p", default, CreateMode.Persistent));
        var all = new List<CommitResult>();

        for (int i = 0; i < losses; i++)
        {
            Func<Task?, Task> lose = Losses.Arrange(instance, (Loss)random.Next(3));
            Task<CommitResult[]> writes = Task.WhenAll(
                Enumerable
                    .Range(0, random.Next(1, 30))
                    .Select(_ =>
                        instance.CommitAsync(new AtomicWrite("p").Create($"/p/{Guid.NewGuid():N}", default, CreateMode.Persistent))
                    )
            );
            await lose(null);
            all.AddRange(await Eventually.CompletesAsync("the writes complete", writes));
        }

        NodeChildren children = (await instance.Direct.GetChildrenAsync("/p"))!;
        Assert.True(all.TrueForAll(result => result.Committed), $"seed {seed}");
        Assert.Equal(children.Names.Count, all.Count);
    }

    private static async Task CutOffAsync(TestInstance instance)
    {
        await ReconnectAsync(instance);
        instance.Proxy.Refuse();
        instance.Proxy.Cut();
        await Eventually.TrueAsync("it is disconnected", () => instance.Sessions.Current.Status.State != SessionState.Connected);
    }

    /// <summary>Lets the instance reconnect, and waits until its pipeline has resolved all earlier batches.</summary>
    private static async Task ReconnectAsync(TestInstance instance)
    {
        instance.Proxy.Admit();
        await Eventually.TrueAsync("the pipeline works", async () =>
        {
            try
            {
                return (await instance.CommitAsync(new AtomicWrite("/").Check("/", -1))).Committed;
            }
            catch (CoordinationException)
            {
                return false;
            }
        });
    }
}
