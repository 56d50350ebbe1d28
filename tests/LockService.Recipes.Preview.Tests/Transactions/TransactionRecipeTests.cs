using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Testing;
using Xunit;
using static LockService.Recipes.Testing.TestTransactions;

namespace LockService.Recipes.Preview.Tests.Transactions;

/// <summary>Tests that <see cref="TransactionRecipe"/> evaluates conditions and applies operations atomically.</summary>
public sealed class TransactionRecipeTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private static readonly TimeSpan s_long = TimeSpan.FromMinutes(5);

    private static readonly string[] s_accounts = ["a", "b", "c"];

    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Ack_increment_put_and_release_commit_together_only_while_the_lease_is_held()
    {
        CoordinationInstance one = _instances.Start();
        CoordinationInstance two = _instances.Start();
        await one.Queues.EnqueueAsync("jobs", TestMessages.Bodies(1, 2), null, default);
        LeasedMessage[] messages = [.. await one.Queues.DequeueAsync("jobs", 2, s_long, s_long, null, default)];
        string lease = (
            await TestInstances.GrantedAsync(one.Locks.AcquireAsync("l", new AcquireOptions { Owner = "me", Ttl = s_long }, default))
        ).LeaseId;

        TransactionAnswer first = await RunAsync(two, [new TransactionCondition.Lease(lease)], Work(messages[0], lease));
        TransactionAnswer second = await RunAsync(
            two,
            [new TransactionCondition.Lease(lease)],
            Work(messages[1], lease),
            [new TransactionOperation.SetCounter("late", 1)]
        );

        Assert.True(Assert.IsType<TransactionAnswer.Done>(first).Succeeded);
        Assert.False(Assert.IsType<TransactionAnswer.Done>(second).Succeeded);
        Assert.Equal(
            (1, 1),
            ((await one.Counters.GetAsync("done", default))!.Value, (await one.Counters.GetAsync("late", default))!.Value)
        );
        Assert.Equal([messages[0].LeaseId], await one.Queues.AckAsync("jobs", [.. messages.Select(message => message.LeaseId)], default));
        Assert.Equal(1, (await one.Queues.GetAsync("results", default))!.Ready);
        Assert.Empty((await one.Locks.GetAsync("l", default)).Holders);

        static TransactionOperation[] Work(LeasedMessage message, string lease) =>
            [
                new TransactionOperation.Ack("jobs", [message.LeaseId]),
                new TransactionOperation.Increment("done", new IncrementOptions()),
                new TransactionOperation.Enqueue("results", [new NewMessage(TestMessages.Bodies(1)[0])]),
                new TransactionOperation.PutConfig("last", Value("1")),
                new TransactionOperation.Release(lease),
            ];
    }

    [Fact]
    public async Task Operations_see_earlier_effects_and_one_rejection_undoes_all()
    {
        CoordinationInstance one = _instances.Start();
        TransactionOperation[] steps =
        [
            new TransactionOperation.SetCounter("c", 5),
            new TransactionOperation.Increment("c", new IncrementOptions { By = 2 }),
            new TransactionOperation.Read(ReadKind.Counter, "c"),
            new TransactionOperation.Read(ReadKind.Config, "k"),
            new TransactionOperation.PutConfig("k", Value("1")),
            new TransactionOperation.PutConfig("k", Value("2")),
            new TransactionOperation.Read(ReadKind.Config, "k"),
        ];

        var done = Assert.IsType<TransactionAnswer.Done>(await RunAsync(one, [], steps));
        var refused = Assert.IsType<TransactionAnswer.Rejected>(
            await RunAsync(one, [], [.. steps, new TransactionOperation.Increment("c", new IncrementOptions { Max = 7 })])
        );

        Assert.Equal([5, 7, 7], done.Results.Take(3).Select(result => result.Value));
        Assert.Null(done.Results[3].Config);
        Assert.Equal((2L, "2"), (done.Results[6].Config!.Version, Encoding.UTF8.GetString(done.Results[6].Body!.Value.Span)));
        Assert.Equal(done.Results[2].Version, (await one.Counters.GetAsync("c", default))!.Version);
        Assert.Equal((7, OperationRejection.OutOfRange, 7), (refused.Index, refused.Result.Rejection, refused.Result.Value));
        Assert.Equal(2, (await one.Configuration.ListVersionsAsync("k", default))!.Count);
    }

    [Fact]
    public async Task Read_only_transactions_see_a_constant_sum_during_concurrent_transfers()
    {
        CoordinationInstance[] all = [_instances.Start(), _instances.Start()];
        foreach (string name in s_accounts)
        {
            await all[0].Counters.SetAsync(name, 100, StateCondition.None, null, default);
        }

        using var stop = new CancellationTokenSource();
        Task reading = Task.WhenAll(
            all.Select(async instance =>
            {
                TransactionOperation[] reads = [.. s_accounts.Select(name => new TransactionOperation.Read(ReadKind.Counter, name))];
                while (!stop.IsCancellationRequested)
                {
                    try
                    {
                        var seen = Assert.IsType<TransactionAnswer.Done>(await RunAsync(instance, [], reads));
                        Assert.Equal(300, seen.Results.Sum(result => result.Value));
                    }
                    catch (StoreUnavailableException)
                    {
                        // No consistent snapshot was found before the deadline, so there is nothing to check.
                    }
                }
            })
        );
        TransactionAnswer[] transfers = await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(i =>
                    RunAsync(
                        all[i % 2],
                        [new TransactionCondition.Counter($"{"abc"[i % 3]}", 1, long.MaxValue)],
                        [
                            new TransactionOperation.Increment($"{"abc"[i % 3]}", new IncrementOptions { By = -1, Min = 0 }),
                            new TransactionOperation.Increment($"{"abc"[(i + 1) % 3]}", new IncrementOptions { By = 1 }),
                        ]
                    )
                )
        );
        await stop.CancelAsync();
        await reading;

        Assert.All(transfers, transfer => Assert.True(Assert.IsType<TransactionAnswer.Done>(transfer).Succeeded));
    }

    /// <summary>The 100 transactions commit one at a time within one deadline, which in real time a slow machine would miss.</summary>
    [Fact]
    public Task Increments_and_transactions_on_the_same_counter_all_complete() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] all = [cluster.Start(), cluster.Start()];
            TransactionOperation[] both =
            [
                new TransactionOperation.Increment("hot", new IncrementOptions()),
                new TransactionOperation.Increment("other", new IncrementOptions()),
            ];

            List<Task> requests = [];
            for (int i = 0; i < 600; i++)
            {
                if (i % 6 == 0)
                {
                    requests.Add(RunAsync(all[0], [], both));
                }
                else
                {
                    requests.Add(all[i % 2].Counters.IncrementAsync("hot", new IncrementOptions(), default));
                }
            }

            await Task.WhenAll(requests);

            Assert.Equal(600, (await all[0].Counters.GetAsync("hot", default))!.Value);
            Assert.Equal(100, (await all[1].Counters.GetAsync("other", default))!.Value);
        });

    [Fact]
    public async Task Conditions_on_configuration_keys_terms_and_counters_select_the_branch()
    {
        CoordinationInstance one = _instances.Start();
        Leadership leader = await TestElections.ElectedAsync(one.Elections.CampaignAsync("e", TestElections.Candidate("a"), default));
        long tag = (await one.Configuration.PutAsync("k", Value("1"), StateCondition.None, null))!.Tag;

        Assert.True(await HoldsAsync(new TransactionCondition.Config("k", tag)));
        Assert.False(await HoldsAsync(new TransactionCondition.Config("k", tag - 1)));
        Assert.False(await HoldsAsync(new TransactionCondition.Config("k", null)));
        Assert.True(await HoldsAsync(new TransactionCondition.Config("none", null)));
        Assert.True(await HoldsAsync(new TransactionCondition.Election("e", leader.Term)));
        Assert.False(await HoldsAsync(new TransactionCondition.Election("e", leader.Term + 1)));
        Assert.False(await HoldsAsync(new TransactionCondition.Election("none", 1)));
        Assert.False(await HoldsAsync(new TransactionCondition.Lease("no lease")));
        Assert.False(await HoldsAsync(new TransactionCondition.Counter("none", long.MinValue, long.MaxValue)));

        async Task<bool> HoldsAsync(TransactionCondition condition) =>
            Assert
                .IsType<TransactionAnswer.Done>(await RunAsync(one, [condition], [new TransactionOperation.SetCounter("x", 1)]))
                .Succeeded;
    }

    [Fact]
    public async Task Bound_keys_can_be_changed_in_the_transaction_that_releases_their_lease()
    {
        CoordinationInstance one = _instances.Start();
        string lease = (
            await TestInstances.GrantedAsync(one.Locks.AcquireAsync("l", new AcquireOptions { Owner = "me", Ttl = s_long }, default))
        ).LeaseId;
        foreach (string key in (string[])["alone", "kept", "read", "removed", "replaced"])
        {
            await one.Configuration.PutAsync(key, Value("0") with { LeaseId = lease }, StateCondition.None, null);
        }

        var done = Assert.IsType<TransactionAnswer.Done>(
            await RunAsync(
                one,
                [new TransactionCondition.Lease(lease)],
                [
                    new TransactionOperation.PutConfig("kept", Value("1")),
                    new TransactionOperation.PutConfig("bound", Value("1") with { LeaseId = lease }),
                    new TransactionOperation.DeleteConfig("removed"),
                    new TransactionOperation.Read(ReadKind.Config, "read"),
                    new TransactionOperation.Release(lease),
                    new TransactionOperation.Read(ReadKind.Config, "read"),
                    new TransactionOperation.PutConfig("replaced", Value("2")),
                ]
            )
        );

        Assert.Equal("0", Encoding.UTF8.GetString(done.Results[3].Body!.Value.Span));
        Assert.Null(done.Results[5].Config);
        Assert.Equal(1, done.Results[6].Config!.Version);
        Page<ConfigValue> left = await one.Configuration.ListAsync("", "", 100, withBodies: true, default);
        Assert.Equal(
            [("kept", "1"), ("replaced", "2")],
            left.Items.Select(item => (item.State.Key, Encoding.UTF8.GetString(item.Body!.Value.Span)))
        );
        Assert.Empty((await one.Locks.GetAsync("l", default)).Holders);
    }

    [Fact]
    public async Task Leader_stores_its_state_and_resigns_in_one_transaction()
    {
        CoordinationInstance one = _instances.Start();
        Leadership leader = await TestElections.ElectedAsync(one.Elections.CampaignAsync("e", TestElections.Candidate("a"), default));

        var done = Assert.IsType<TransactionAnswer.Done>(
            await RunAsync(
                one,
                [new TransactionCondition.Election("e", leader.Term)],
                [new TransactionOperation.SetCounter("x", 1), new TransactionOperation.Release(leader.LeaseId)]
            )
        );

        Assert.True(done.Succeeded);
        Assert.Null((await one.Elections.GetAsync("e", default))!.Leader);
    }

    [Fact]
    public async Task Ack_frees_capacity_for_an_enqueue_in_the_same_transaction()
    {
        CoordinationInstance one = _instances.Start();
        await one.Queues.SetAsync("full", new QueueSettings { MaxLength = 1 }, StateCondition.None, null, default);
        await one.Queues.EnqueueAsync("full", TestMessages.Bodies(1), null, default);
        LeasedMessage[] message = [.. await one.Queues.DequeueAsync("full", 1, s_long, s_long, null, default)];
        TransactionOperation next = new TransactionOperation.Enqueue("full", [new NewMessage(TestMessages.Bodies(1)[0])]);

        Assert.Equal(
            OperationRejection.QueueFull,
            Assert.IsType<TransactionAnswer.Rejected>(await RunAsync(one, [], [next])).Result.Rejection
        );
        Assert.IsType<TransactionAnswer.Done>(await RunAsync(one, [], [new TransactionOperation.Ack("full", [message[0].LeaseId]), next]));

        Assert.Equal(1, (await one.Queues.GetAsync("full", default))!.Ready);
    }

    [Fact]
    public async Task Continuously_written_counters_can_be_read_in_one_snapshot()
    {
        CoordinationInstance[] all = [_instances.Start(), _instances.Start()];
        using var stop = new CancellationTokenSource();
        Task[] writing =
        [
            .. Enumerable
                .Range(0, 20)
                .Select(i =>
                    Task.Run(async () =>
                    {
                        while (!stop.IsCancellationRequested)
                        {
                            await all[i % 2].Counters.IncrementAsync("hot", new IncrementOptions(), default);
                        }
                    })
                ),
        ];

        for (int i = 0; i < 50; i++)
        {
            var done = Assert.IsType<TransactionAnswer.Done>(
                await RunAsync(
                    all[i % 2],
                    [],
                    [new TransactionOperation.Read(ReadKind.Counter, "hot"), new TransactionOperation.Read(ReadKind.Lock, "cold")]
                )
            );
            Assert.NotNull(done.Results[1].Lock);
        }

        await stop.CancelAsync();
        await Task.WhenAll(writing);
    }
}
