using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Locks;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>
/// Tests that <see cref="LeaseWriteBuilder"/> puts a release, the next grant and the idempotency record into one transaction, so that a
/// call takes one request.
/// </summary>
public sealed class LeaseWriteBuilderTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;
    private ZooKeeperProxy _proxy = null!;

    public async ValueTask InitializeAsync()
    {
        _instances = await TestInstances.OnAsync(zooKeeper);
        _proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _instances.DisposeAsync();
        _proxy.Dispose();
    }

    [Fact]
    public Task Uncontended_acquire_and_release_take_one_request_each() =>
        Scenario.RunAsync(async cluster =>
        {
            // This instance runs no background tasks, so all its requests are the test's.
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LockRecipe locks = instance.Locks;
            LeaseGrant first = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            await locks.ReleaseAsync("report", first.LeaseId);
            int before = network.Requests;

            LeaseGrant second = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            await locks.ReleaseAsync("report", second.LeaseId);

            Assert.Equal(2, network.Requests - before);
            Assert.True(second.FencingToken > first.FencingToken);
        });

    [Fact]
    public Task Renewal_through_the_granting_instance_takes_one_request() =>
        Scenario.RunAsync(async cluster =>
        {
            // This instance runs no background tasks, so all its requests are the test's.
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            LockRecipe locks = instance.Locks;
            LeaseGrant grant = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            int before = network.Requests;

            LeaseGrant? once = await locks.RenewAsync("report", grant.LeaseId, TimeSpan.FromSeconds(60), default);
            LeaseGrant? again = await locks.RenewAsync("report", grant.LeaseId, null, default);

            Assert.Equal(2, network.Requests - before);
            Assert.Equal((grant.FencingToken, TimeSpan.FromSeconds(60)), (once!.FencingToken, once.Ttl));
            Assert.Equal((grant.FencingToken, TimeSpan.FromSeconds(60)), (again!.FencingToken, again.Ttl));
        });

    [Fact]
    public async Task Free_lock_is_granted_by_another_instance_without_queueing()
    {
        LockRecipe one = _instances.Start().Locks;
        LeaseGrant first = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        await one.ReleaseAsync("report", first.LeaseId);

        LeaseGrant second = await TestInstances.GrantedAsync(_instances.Start().Locks.AcquireAsync("report", s_wait, default));

        // The fencing token is the zxid of the grant. The same transaction created the lock's znode, so no earlier write queued the client
        // as a waiter.
        Assert.Equal(second.FencingToken, (await _instances.Observer.ExistsAsync("/lockservice/locks/report"))!.Value.CreatedZxid);
    }

    [Fact]
    public Task Release_grants_a_local_waiter_in_the_same_transaction() =>
        Scenario.RunAsync(async cluster =>
        {
            LockRecipe locks = cluster.Start().Locks;
            LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
            List<Task<AcquireResult>> waiting = [.. Enumerable.Range(0, 3).Select(_ => locks.AcquireAsync("report", s_wait, default))];
            await cluster.Observer.WaitForHoldersAndWaitersAsync("report", 4);

            for (int left = 3; left > 0; left--)
            {
                // Let the instance process the replies to the waiters' writes.
                await cluster.PassAsync(TimeSpan.FromSeconds(1));
                await locks.ReleaseAsync("report", held.LeaseId);

                // The release has returned, so it is the last write to the lock's znode. The next holder's fencing token is the zxid of its
                // grant. If the two zxids are equal, the release and the grant were one transaction.
                Stat? directory = await cluster.Observer.ExistsAsync("/lockservice/locks/report");
                Task<AcquireResult> granted = await Task.WhenAny(waiting);
                waiting.Remove(granted);
                held = await TestInstances.GrantedAsync(granted);
                Assert.Equal(directory!.Value.ModifiedZxid, held.FencingToken);
                await cluster.Observer.WaitForHoldersAndWaitersAsync("report", left);
            }
        });

    [Fact]
    public async Task Release_grants_all_readers_at_the_front_of_the_queue()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try, default));
        Task<AcquireResult>[] readers =
        [
            .. Enumerable.Range(0, 5).Select(_ => locks.AcquireAsync("report", s_wait with { Mode = LockMode.Shared }, default)),
        ];
        await _instances.WaitForHoldersAndWaitersAsync("report", 6);
        Task<AcquireResult> writer = locks.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 7);

        await locks.ReleaseAsync("report", held.LeaseId);

        LeaseGrant[] reading = await Task.WhenAll(readers.Select(TestInstances.GrantedAsync));
        Assert.False(writer.IsCompleted);
        await Task.WhenAll(reading.Select(grant => locks.ReleaseAsync("report", grant.LeaseId)));
        Assert.True((await TestInstances.GrantedAsync(writer)).FencingToken > reading.Max(grant => grant.FencingToken));
    }

    [Fact]
    public async Task Earlier_waiter_on_another_instance_is_served_first()
    {
        LockRecipe one = _instances.Start().Locks;
        LockRecipe two = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(one.AcquireAsync("report", s_try, default));
        Task<AcquireResult> first = two.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        Task<AcquireResult> second = one.AcquireAsync("report", s_wait, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 3);

        await one.ReleaseAsync("report", held.LeaseId);

        held = await TestInstances.GrantedAsync(first);
        Assert.False(second.IsCompleted);
        // Release through the second waiter's instance, which has seen this holder only as a waiter.
        await one.ReleaseAsync("report", held.LeaseId);
        await TestInstances.GrantedAsync(second);
    }

    [Fact]
    public async Task Idempotency_record_is_written_together_with_its_grant()
    {
        LockRecipe locks = _instances.Start().Locks;
        LeaseGrant held = await TestInstances.GrantedAsync(locks.AcquireAsync("report", s_try with { Key = Key("taken") }, default));
        Task<AcquireResult> waiting = locks.AcquireAsync("report", s_wait with { Key = Key("waited") }, default);
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);

        await locks.ReleaseAsync("report", held.LeaseId);

        LeaseGrant granted = await TestInstances.GrantedAsync(waiting);
        foreach ((string key, LeaseGrant grant) in new[] { ("taken", held), ("waited", granted) })
        {
            Assert.Contains(grant.LeaseId, await TextAsync(PathOf(key)));
        }

        // The fencing token is the zxid of the transaction that created the record.
        Assert.Equal(granted.FencingToken, (await _instances.Observer.ExistsAsync(PathOf("waited")))!.Value.CreatedZxid);
    }

    [Fact]
    public async Task Existing_idempotency_record_prevents_the_grant_renewal_or_release()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zooKeeper, _instances.Chroot);
        await instance.Locks.AcquireAsync("other", s_try with { Key = Key("used") }, default);
        LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("report", s_try, default));
        LeaseId lease = LeaseId.Parse("/lockservice", held.LeaseId)!;
        var records = new List<IdempotencyRecord>();

        Assert.Null(
            await instance
                .Get<Renewer>()
                .RenewAsync(lease, new RenewTerms(null).WithRecord(Used(), lease), instance.Pipelines.NewDeadline(), default)
        );
        await instance.Get<LeaseTerminator>().EndAsync(lease, new HolderRemoval(lease.Node), instance.Pipelines.NewDeadline(), Used());
        Assert.Single(await _instances.ReadHoldersAndWaitersAsync("report"));
        Assert.IsType<AcquireResult.Ended>(await AcquireAsync("free", s_wait));
        Assert.Empty(await _instances.ReadHoldersAndWaitersAsync("free"));
        await _instances.Observer.CreateAsync($"/lockservice/idempotency/{Key("late").Shard}");
        Task<AcquireResult> waiting = AcquireAsync("report", s_wait, "late");
        await _instances.WaitForHoldersAndWaitersAsync("report", 2);
        await _instances.Observer.CreateAsync(PathOf("late"));
        Assert.True(await instance.Locks.ReleaseAsync("report", held.LeaseId));
        Assert.IsType<AcquireResult.Ended>(await Eventually.CompletesAsync("the waiter completes", waiting));

        await _instances.WaitForHoldersAndWaitersAsync("report", 0);
        Assert.All(records, record => Assert.False(record.IsDone));

        Task<AcquireResult> AcquireAsync(string name, AcquireOptions options, string key = "used") =>
            instance
                .Get<Acquirer>()
                .AcquireAsync(
                    new LeaseRequest(
                        instance.Get<InstanceLifetime>(),
                        instance.Get<TimeProvider>(),
                        instance.Get<LeaseStore>().Of(LeaseKind.Lock)[name],
                        options,
                        Used(key),
                        arrivedAt: TimeProvider.System.GetTimestamp()
                    ),
                    default
                );

        IdempotencyRecord Used(string key = "used")
        {
            records.Add(new IdempotencyRecord("/lockservice/idempotency", Key(key)));
            return records[^1];
        }
    }

    [Fact]
    public Task Full_store_admits_the_retry_of_a_waiter_and_its_handover_but_no_new_waiter_or_limit() =>
        Scenario.RunAsync(async cluster =>
        {
            long? headroom = null;
            CoordinationInstance full = cluster.Start(options => options with { DiskHeadroom = () => headroom });
            LeaseGrant held = await TestInstances.GrantedAsync(full.Locks.AcquireAsync("l", s_try, default));
            Assert.IsType<PermitResult.Granted>(await full.Semaphores.AcquireAsync("s", new() { Owner = "me", Limit = 1 }, default));
            using var hangUp = new CancellationTokenSource(TimeSpan.FromSeconds(1), cluster.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => full.Locks.AcquireAsync("l", Keyed(), hangUp.Token));

            headroom = 512 * 1024;
            Task<AcquireResult> retry = full.Locks.AcquireAsync("l", Keyed(), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));

            await Assert.ThrowsAsync<QuotaExceededException>(() => full.Locks.AcquireAsync("l", s_wait, default));
            await Assert.ThrowsAsync<QuotaExceededException>(() => full.Semaphores.SetAsync("s", 2, StateCondition.None, null, default));
            Assert.True(await full.Locks.ReleaseAsync("l", held.LeaseId));
            await TestInstances.GrantedAsync(retry);
        });

    private static KeyedRequest Key(string key) => TestKeys.Request(key);

    private static string PathOf(string key) => $"/lockservice/idempotency/{Key(key).Shard}/{Key(key).Digest}";

    private async Task<string> TextAsync(string path) =>
        System.Text.Encoding.UTF8.GetString((await _instances.Observer.GetDataAsync(path))!.Data.Span);
}
