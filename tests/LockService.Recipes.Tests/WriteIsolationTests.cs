using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Requests;
using LockService.Store.Turns;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests;

/// <summary>Counts the round trips that a holder's request takes while other writes form a backlog in the <see cref="CommitPipelines"/>.</summary>
public sealed class WriteIsolationTests
{
    private const int BacklogBatches = 100;

    /// <summary>Two writes of this many operations, or of this many bytes, do not fit into one batch.</summary>
    private const int ManyOperations = (WriteQueue.LargeBatchOperations / 2) + 1;
    private const int ManyBytes = 300_000;

    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(45);
    private static readonly Deadline s_unlimited = new(long.MaxValue);

    /// <summary>The slowest is the remote handover: a write from a stale cache, a read, a write, the waiter's read and a renewal.</summary>
    [Theory]
    [InlineData(ManyOperations, 0)]
    [InlineData(1, ManyBytes)]
    public Task No_call_of_a_holder_waits_behind_a_backlog_of_operations_or_bytes(int operations, int bytes) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster, count: 2);
            List<(string Name, RequestClass Class, Func<Task> Send)> calls = await PrepareCallsAsync(cluster, instances[0], instances[1]);
            Task backlog = FormBacklogAsync(instances[0], operations, bytes);
            List<string> slow = [];

            foreach ((string name, RequestClass requestClass, Func<Task> send) in calls)
            {
                int roundTrips = await CountRoundTripsAsync(cluster, requestClass, send);
                if (roundTrips > 5)
                {
                    slow.Add($"{name}: {roundTrips}");
                }
            }

            Assert.Empty(slow);
            Assert.False(backlog.IsCompleted);
            await backlog;
        });

    [Fact]
    public Task Full_ack_overtakes_a_backlog_of_new_work_and_a_large_enqueue_does_not() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            string[] deliveries = await LeaseMessagesAsync(instance, "q", 90);
            Task backlog = FormBacklogAsync(instance, operations: 1, ManyBytes, batches: 45);

            Task<int> ack = CountRoundTripsAsync(cluster, RequestClass.Ack, () => instance.Queues.AckAsync("q", deliveries, default));
            Task<int> enqueue = CountRoundTripsAsync(cluster, RequestClass.NewWork, () => EnqueueAsync(instance, "q", 100));

            Assert.InRange(await ack, 1, 2);
            Assert.InRange(await enqueue, 15, 20);
            await backlog;
        });

    /// <summary>The small writes alone would keep every pipeline busy.</summary>
    [Theory]
    [InlineData(RequestClass.Holder, 64, 40)]
    [InlineData(RequestClass.Extension, 16, 300)]
    public Task Large_writes_and_new_work_do_not_starve_beside_a_flood_of_higher_rank(RequestClass flood, int clients, int operations) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            bool isFlooding = true;
            Task flooders = Task.WhenAll(Enumerable.Range(0, clients).Select(_ => FloodAsync()));
            await cluster.PassAsync(2 * s_roundTrip);

            int[] roundTrips = await Task.WhenAll(
                CountRoundTripsAsync(cluster, RequestClass.NewWork, () => FormBacklogAsync(instance, 1_200, bytes: 0, batches: 1)),
                CountRoundTripsAsync(cluster, RequestClass.NewWork, () => FormBacklogAsync(instance, 1, bytes: 512 * 1024, batches: 1)),
                CountRoundTripsAsync(cluster, RequestClass.Ack, () => FormBacklogAsync(instance, 300, bytes: 0, batches: 1)),
                CountRoundTripsAsync(cluster, RequestClass.NewWork, () => FormBacklogAsync(instance, 1, bytes: 0, batches: 1))
            );

            Assert.All(roundTrips, taken => Assert.InRange(taken, 1, 3));
            isFlooding = false;
            await flooders;

            async Task FloodAsync()
            {
                RequestContext.Current = new("flooder") { Class = flood };
                while (isFlooding)
                {
                    await FormBacklogAsync(instance, operations, bytes: 0, batches: 1);
                }
            }
        });

    /// <summary>The ack is sent four round trips before the lease ends, and waits behind other consumers' acks for ten.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Ack_or_nack_that_waits_in_a_backlog_is_not_overtaken_by_the_expiry_of_its_leases(bool isNack) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            await EnqueueAsync(instance, "q", 30);
            TimeSpan lease = TimeSpan.FromSeconds(1);
            IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync("q", 30, lease, lease, null, default);
            string[] leases = [.. messages.Select(message => message.LeaseId)];
            await cluster.PassAsync(lease - (4 * s_roundTrip));
            RequestContext.Current = new("consumers") { Class = RequestClass.Ack };
            Task backlog = FormBacklogAsync(instance, operations: 1, ManyBytes, batches: 30);

            Assert.Empty(
                await (
                    isNack ? instance.Queues.NackAsync("q", leases, TimeSpan.Zero, default) : instance.Queues.AckAsync("q", leases, default)
                )
            );
            await backlog;
        });

    /// <summary>The transaction is a large write, because it also enqueues a large result.</summary>
    [Theory]
    [InlineData("a")]
    [InlineData("q")]
    [InlineData("results")]
    public Task Ack_in_a_transaction_that_waits_in_a_backlog_is_not_overtaken_by_the_expiry_of_its_lease(string resultQueue) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            await EnqueueAsync(instance, "q", 1);
            await EnqueueAsync(instance, resultQueue, 1);
            TimeSpan lease = TimeSpan.FromSeconds(1);
            LeasedMessage message = Assert.Single(await instance.Queues.DequeueAsync("q", 1, lease, lease, null, default));
            await cluster.PassAsync(lease - (4 * s_roundTrip));
            Task backlog = FormBacklogAsync(instance, operations: 1, ManyBytes, batches: 30);
            TransactionOperation[] operations =
            [
                new TransactionOperation.Ack("q", [message.LeaseId]),
                new TransactionOperation.Enqueue(resultQueue, [new NewMessage(new byte[50_000])]),
            ];

            Assert.IsType<TransactionAnswer.Done>(await instance.Transactions.RunAsync([], operations, [], null, default));
            await backlog;
        });

    /// <summary>The transactions all enqueue their results into one queue, so they run one after another.</summary>
    [Fact]
    public Task Extension_does_not_wait_for_the_transactions_that_acknowledge_its_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            string[] leases = await LeaseMessagesAsync(instance, "jobs", 8);
            await EnqueueAsync(instance, "results", 1);
            var result = new TransactionOperation.Enqueue("results", [new NewMessage("{}"u8.ToArray())]);
            Task<TransactionAnswer[]> transactions = Task.WhenAll(
                leases.Select(lease =>
                    instance.Transactions.RunAsync([], [new TransactionOperation.Ack("jobs", [lease]), result], [], null, default)
                )
            );
            await cluster.PassAsync(4 * s_roundTrip);

            int roundTrips = await CountRoundTripsAsync(cluster, RequestClass.Extension, async () =>
                Assert.Empty((await instance.Queues.ExtendAsync("jobs", leases[^3..], null, default)).Lost)
            );

            Assert.InRange(roundTrips, 1, 2);
            Assert.All(await transactions, answer => Assert.IsType<TransactionAnswer.Done>(answer));
        });

    /// <summary>Each of the 4,000 leases is a small write of a holder. In one pipeline, they would take 10 round trips.</summary>
    [Fact]
    public Task Renewal_extension_and_handover_wait_for_a_quarter_of_the_writes_of_large_batch_renewals() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            string lease = await AcquireAsync(instance, "l");
            string released = await AcquireAsync(instance, "m");
            Task waiter = TestInstances.GrantedAsync(instance.Locks.AcquireAsync("m", s_wait, default));
            string[] deliveries = await LeaseMessagesAsync(instance, "q", 90);
            RequestContext.Current = new("flooder") { Class = RequestClass.Holder };
            Task backlog = FormBacklogAsync(instance, operations: 1, bytes: 0, batches: 4_000);

            int[] roundTrips = await Task.WhenAll(
                CountRoundTripsAsync(cluster, RequestClass.Holder, () => RenewAsync(instance, lease)),
                CountRoundTripsAsync(cluster, RequestClass.Holder, () => Task.WhenAll(ReleaseAsync(instance, released), waiter)),
                CountRoundTripsAsync(cluster, RequestClass.Extension, () => instance.Queues.ExtendAsync("q", deliveries, null, default))
            );

            Assert.All(roundTrips, taken => Assert.InRange(taken, 1, 4));
            await backlog;
        });

    [Fact]
    public Task Release_that_must_request_a_turn_does_not_wait_behind_the_backlog() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster, count: 2);
            string lease = await AcquireAsync(instances[0], "l");
            Task backlog = FormBacklogAsync(instances[0], operations: 1, ManyBytes);
            using (Turn other = instances[1].Get<TurnTaking>().Begin("/lockservice/locks/l"))
            {
                other.OnConflict(requestsTurnEarly: true);
                Assert.True(await other.WaitAsync(instances[1].Get<CommitPipelines>().NewDeadline()));
            }

            int roundTrips = await CountRoundTripsAsync(cluster, RequestClass.Holder, () => ReleaseAsync(instances[0], lease));

            Assert.InRange(roundTrips, 3, 5);
            await backlog;
        });

    [Fact]
    public Task Increment_waiter_and_expiry_overtake_a_long_backlog() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            RequestContext.Current = new("bystander");
            await IncrementAsync();
            AcquireOptions dead = s_try with { Ttl = 20 * s_roundTrip };
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", dead, default));
            Task backlog = FormBacklogAsync(instance, operations: 1, ManyBytes);

            Task<int> waiter = CountRoundTripsAsync(cluster, RequestClass.NewWork, () =>
                TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_wait, default))
            );

            Assert.InRange(await CountRoundTripsAsync(cluster, RequestClass.NewWork, IncrementAsync), 1, 3);
            Assert.InRange(await waiter, 20, 25);
            await backlog;

            Task IncrementAsync() => instance.Counters.IncrementAsync("c", new(), default);
        });

    /// <summary>As many clients as the load shedder admits send real batches, and retry after a failure.</summary>
    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("consumers")]
    [InlineData("producers")]
    public Task Batches_of_one_account_cost_another_no_lease(string load) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster, count: 1))[0];
            string[] queues = [.. Enumerable.Range(0, 180).Select(number => $"q{number}")];
            foreach (string[] some in queues.Chunk(10))
            {
                await Task.WhenAll(some.Select(queue => EnqueueAsync(instance, queue, load == "consumers" ? 100 : 1)));
            }

            AcquireOptions options = s_try with { Ttl = TimeSpan.FromSeconds(0.6) };
            string lease = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", options, default))).LeaseId;
            TimeSpan end = cluster.Now + (2 * options.Ttl);
            Task batches = Task.WhenAll(queues.Select(SendBatchesAsync));

            while (cluster.Now < end)
            {
                await cluster.PassAsync(options.Ttl / 3);
                Assert.InRange(await CountRoundTripsAsync(cluster, RequestClass.Holder, () => RenewAsync(instance, lease)), 1, 3);
            }

            await batches;

            async Task SendBatchesAsync(string queue)
            {
                while (cluster.Now < end)
                {
                    Task batch =
                        load == "consumers"
                            ? instance.Queues.DequeueAsync(queue, 90, end - cluster.Now, s_try.Ttl, null, default)
                            : EnqueueAsync(instance, queue, 100);
                    Assert.True(await Record.ExceptionAsync(() => batch) is null or CoordinationException);
                }
            }
        });

    private static async Task<List<(string, RequestClass, Func<Task>)>> PrepareCallsAsync(
        VirtualCluster cluster,
        CoordinationInstance instance,
        CoordinationInstance other
    )
    {
        string[] locks = await Task.WhenAll(Enumerable.Range(0, 50).Select(number => AcquireAsync(instance, $"l{number}")));
        string leader = (
            await TestElections.ElectedAsync(instance.Elections.CampaignAsync("e", TestElections.Candidate("me"), default))
        ).LeaseId;
        string member = (await instance.Groups.JoinAsync("g", new JoinOptions { Member = "me" }, default))!.LeaseId;
        string loader = Assert.IsType<OnceResult.Loader>(await instance.Once.GetAsync("o", s_try, default)).Grant.LeaseId;
        PermitResult permit = await instance.Semaphores.AcquireAsync("s", new() { Owner = "me", Limit = 1 }, default);
        string permits = Assert.IsType<PermitResult.Granted>(permit).Grant.LeaseId;
        string[] deliveries = await LeaseMessagesAsync(instance, "q", 90);

        // The first ack and the first nack of a queue create directories.
        await instance.Queues.AckAsync("q", [deliveries[0]], default);
        await instance.Queues.NackAsync("q", [deliveries[1]], TimeSpan.FromMinutes(1), default);

        // So does the first handover to another instance.
        string first = await AcquireAsync(instance, "first");
        Task<AcquireResult> firstWaiter = other.Locks.AcquireAsync("first", s_wait, default);
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
        await HandOverAsync(first, firstWaiter);

        Task<AcquireResult> local = instance.Locks.AcquireAsync("l0", s_wait with { Key = TestKeys.Request("local") }, default);
        Task<AcquireResult> remote = other.Locks.AcquireAsync("l1", s_wait with { Key = TestKeys.Request("remote") }, default);
        AcquireOptions shared = s_wait with { Mode = LockMode.Shared };
        Task<AcquireResult>[] readers = [.. Enumerable.Range(0, 10).Select(_ => instance.Locks.AcquireAsync("l2", shared, default))];
        await cluster.PassAsync(TimeSpan.FromSeconds(1));

        const RequestClass holder = RequestClass.Holder;
        return
        [
            ("renew", holder, () => RenewAsync(instance, locks[0])),
            ("renew for longer", holder, async () =>
                Assert.NotNull(await instance.Locks.RenewAsync("l3", locks[3], 2 * s_try.Ttl, default))
            ),
            ("renew a batch", holder, async () => Assert.Empty((await instance.BulkLeases.RenewAsync(locks, null, default)).Lost)),
            ("hand over", holder, () => HandOverAsync(locks[0], local)),
            ("hand over to another instance", holder, () => HandOverAsync(locks[1], remote)),
            ("hand over to readers", holder, () => HandOverAsync(locks[2], readers)),
            ("release a batch", holder, async () => Assert.Empty((await instance.BulkLeases.ReleaseAsync(locks[3..])).Lost)),
            ("release permits", holder, async () => Assert.True(await instance.Semaphores.ReleaseAsync("s", permits))),
            ("release once", holder, async () => Assert.True(await instance.Once.ReleaseAsync("o", loader))),
            ("resign", holder, async () => Assert.True(await instance.Elections.ResignAsync("e", leader))),
            ("leave", holder, async () => Assert.True(await instance.Groups.LeaveAsync("g", member))),
            ("extend", RequestClass.Extension, async () =>
                Assert.Empty((await instance.Queues.ExtendAsync("q", deliveries[2..], null, default)).Lost)
            ),
            ("ack", RequestClass.Ack, async () => Assert.Empty(await instance.Queues.AckAsync("q", [deliveries[2]], default))),
            ("nack", RequestClass.Ack, async () =>
                Assert.Empty(await instance.Queues.NackAsync("q", [deliveries[3]], TimeSpan.FromMinutes(1), default))
            ),
        ];

        async Task HandOverAsync(string lease, params Task<AcquireResult>[] waiters)
        {
            await ReleaseAsync(instance, lease);
            Assert.All(await Task.WhenAll(waiters), result => Assert.IsType<AcquireResult.Granted>(result));
        }
    }

    private static async Task<CoordinationInstance[]> StartAsync(VirtualCluster cluster, int count)
    {
        CoordinationInstance[] instances = cluster.StartDistant(count, s_roundTrip.TotalMilliseconds / 2);
        await cluster.Observer.CreateAsync("/backlog");
        await cluster.PassAsync(TimeSpan.FromSeconds(3));

        // A pipeline's first write creates its sequence znode, and the first large write measures the limit on a request.
        await Task.WhenAll(instances.Select(instance => FormBacklogAsync(instance, operations: 1, ManyBytes, batches: 4)));
        return instances;
    }

    /// <summary>Submits writes that wait for as long as it takes.</summary>
    private static Task<CommitResult[]> FormBacklogAsync(
        CoordinationInstance instance,
        int operations,
        int bytes,
        int batches = BacklogBatches
    )
    {
        AtomicWrite write = new AtomicWrite("/backlog") { IsExempt = true }.Touch("/backlog", new byte[bytes]);
        while (write.Operations.Count < operations)
        {
            write.Check("/backlog", -1);
        }

        return Task.WhenAll(
            Enumerable.Range(0, batches).Select(_ => instance.Get<CommitPipelines>().CommitAsync(write, s_unlimited, default))
        );
    }

    private static async Task<string> AcquireAsync(CoordinationInstance instance, string name) =>
        (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_try, default))).LeaseId;

    private static async Task RenewAsync(CoordinationInstance instance, string lease) =>
        Assert.Empty((await instance.BulkLeases.RenewAsync([lease], null, default)).Lost);

    private static async Task ReleaseAsync(CoordinationInstance instance, string lease) =>
        Assert.Empty((await instance.BulkLeases.ReleaseAsync([lease])).Lost);

    private static async Task EnqueueAsync(CoordinationInstance instance, string queue, int count) =>
        await instance.Queues.EnqueueAsync(queue, [.. Enumerable.Repeat(new NewMessage("{}"u8.ToArray()), count)], null, default);

    private static async Task<string[]> LeaseMessagesAsync(CoordinationInstance instance, string queue, int count)
    {
        await EnqueueAsync(instance, queue, count);
        IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(queue, count, s_try.Ttl, s_try.Ttl, null, default);
        Assert.Equal(count, messages.Count);
        return [.. messages.Select(message => message.LeaseId)];
    }

    private static async Task<int> CountRoundTripsAsync(VirtualCluster cluster, RequestClass requestClass, Func<Task> request)
    {
        RequestContext.Current = new("bystander") { Class = requestClass };
        TimeSpan start = cluster.Now;
        await request();
        return (int)Math.Round((cluster.Now - start) / s_roundTrip);
    }
}
