using System.Diagnostics.Metrics;
using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests;

/// <summary>Tests what it costs when 200 clients each send four copies of a request while ZooKeeper is paused.</summary>
public sealed class ResentRequestTests
{
    private const string Root = "/lockservice";
    private const int Clients = 200;
    private const int Copies = 4;

    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(700);

    private delegate Task Request(CoordinationInstance instance);

    public static TheoryData<string> Kinds =>
        [
            "renew lock",
            "renew permits",
            "renew leadership",
            "renew once",
            "renew member",
            "renew in bulk",
            "extend",
            "ack",
            "nack",
            "release lock",
            "release permits",
            "release in bulk",
            "leave",
            "acquire with a key",
            "increment with a key",
            "enqueue with a key",
            "dequeue with a key",
            "join with a key",
        ];

    /// <summary>The background renewals of the libraries.</summary>
    [Theory]
    [InlineData("renew in bulk")]
    [InlineData("extend")]
    public Task Copies_of_a_background_renewal_fail_no_transaction(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            Cost cost = await MeasureAsync(cluster, kind, instanceCount: 1);

            Assert.Equal(0, cost.Resends);
            Assert.InRange(cost.RoundTrips, 1, 10);
        });

    /// <summary>The first increments can fail on a directory that the instance does not know yet.</summary>
    [Theory]
    [Trait("Category", "Integration")]
    [MemberData(nameof(Kinds))]
    public Task Copies_at_one_instance_do_not_conflict(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            Cost cost = await MeasureAsync(cluster, kind, instanceCount: 1, createsDirectoryFirst: kind is "nack" or "join with a key");

            Assert.InRange(cost.Resends, 0, 2);
        });

    /// <summary>The four pipelines send such writes at the same time, so none learns of the directory from another's failure.</summary>
    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("nack")]
    [InlineData("join with a key")]
    public Task Writes_that_all_create_one_directory_cost_no_more_resends_than_there_are_pipelines(string kind) =>
        Scenario.RunAsync(async cluster => Assert.InRange((await MeasureAsync(cluster, kind, instanceCount: 1)).Resends, 0, 4));

    [Theory]
    [Trait("Category", "Integration")]
    [MemberData(nameof(Kinds))]
    public Task Copies_at_two_instances_do_not_cost_a_round_trip_for_each_client(string kind) =>
        Scenario.RunAsync(async cluster =>
            Assert.InRange((await MeasureAsync(cluster, kind, instanceCount: 2)).RoundTrips, 1, Clients / 5)
        );

    /// <summary>The first write is applied before the copies are sent, so it must not be their result.</summary>
    [Theory]
    [InlineData("renew lock", false)]
    [InlineData("renew lock", true)]
    [InlineData("renew in bulk", true)]
    [InlineData("extend", true)]
    public Task Copies_share_one_write_that_begins_after_them_even_if_other_callers_give_up(string kind, bool othersGiveUp) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            network.Latency = TimeSpan.FromMilliseconds(100);
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await cluster.PassAsync(TimeSpan.FromSeconds(3));
            string lease = await GrantAsync(instance, kind, "l");
            string path =
                DeliveryId.Parse(lease) is { } id && kind == "extend"
                    ? new QueueTree(Root, "q", id.Incarnation).Delivery(id.Message)
                    : LeaseId.Parse(Root, lease)!.Path;
            using var giveUp = new CancellationTokenSource();

            Task first = RenewAsync(giveUp.Token);
            await cluster.PassAsync(1.2 * network.Latency);
            Task[] others = [first, RenewAsync(giveUp.Token)];
            Task copy = RenewAsync(default);

            await cluster.PassAsync(0.4 * network.Latency);
            Assert.Equal(1, (await cluster.Observer.ExistsAsync(path))?.Version);
            TimeSpan gaveUpAt = cluster.Now;
            if (othersGiveUp)
            {
                await giveUp.CancelAsync();
            }

            await copy;

            // A write that began before the first one's reply would conflict, and need more round trips.
            Assert.InRange((cluster.Now - gaveUpAt) / network.Latency, 2, 3);
            Assert.Equal(2, (await cluster.Observer.ExistsAsync(path))?.Version);
            Assert.All(others, other => Assert.Equal(othersGiveUp, other.IsCanceled));

            Task RenewAsync(CancellationToken token) =>
                kind switch
                {
                    "extend" => instance.Queues.ExtendAsync("q", [lease], null, token),
                    "renew in bulk" => instance.BulkLeases.RenewAsync([lease], null, token),
                    _ => instance.Locks.RenewAsync("l", lease, null, token),
                };
        });

    /// <summary>Sends each copy to the next instance. All copies must succeed.</summary>
    private static async Task<Cost> MeasureAsync(VirtualCluster cluster, string kind, int instanceCount, bool createsDirectoryFirst = false)
    {
        // With equal latencies, two instances would run in lockstep and rarely conflict.
        VirtualNetwork[] networks = [.. Enumerable.Range(0, instanceCount).Select(_ => cluster.NewNetwork())];
        networks[^1].Latency = s_roundTrip / 3;
        networks[0].Latency = s_roundTrip / 2;
        CoordinationInstance[] instances = [.. networks.Select(network => cluster.Start(network: network))];
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
        Request[] requests = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(client => PrepareAsync(instances[0], kind, $"{client}"))
        );
        if (createsDirectoryFirst)
        {
            Request earlier = await PrepareAsync(instances[0], kind, "earlier");
            await earlier(instances[0]);
        }

        long resendsBefore = instances.Sum(ResendsOf);
        Array.ForEach(networks, network => network.Stall(s_pause));
        TimeSpan resumesAt = cluster.Now + s_pause;

        await Task.WhenAll(Enumerable.Range(0, Clients).Select(SendCopiesAsync));

        return new Cost(instances.Sum(ResendsOf) - resendsBefore, (int)((cluster.Now - resumesAt) / s_roundTrip));

        async Task SendCopiesAsync(int client)
        {
            await cluster.PassAsync(TimeSpan.FromMilliseconds(client));
            await Task.WhenAll(Enumerable.Range(0, Copies).Select(copy => requests[client](instances[(client + copy) % instanceCount])));
        }
    }

    private static long ResendsOf(CoordinationInstance instance)
    {
        Meter meter = instance.Get<CommitMetrics>().Meter;
        using var resends = new MetricCollector<long>(meter, "lockservice.commit.resends");
        resends.RecordObservableInstruments();
        return resends.GetMeasurementSnapshot().Sum(measurement => measurement.Value);
    }

    /// <summary>Gives a client the lease that its request needs, if any, and returns the request.</summary>
    private static async Task<Request> PrepareAsync(CoordinationInstance first, string kind, string name)
    {
        string lease = await GrantAsync(first, kind, name);
        return kind switch
        {
            "renew lock" => async at => Assert.NotNull(await at.Locks.RenewAsync(name, lease, null, default)),
            "renew permits" => async at => Assert.NotNull(await at.Semaphores.RenewAsync("s", lease, null, default)),
            "renew leadership" => async at => Assert.NotNull(await at.Elections.RenewAsync(name, lease, null, default)),
            "renew once" => async at => Assert.NotNull(await at.Once.RenewAsync(name, lease, null, default)),
            "renew member" => async at => Assert.NotNull(await at.Groups.RenewAsync("g", lease, null, null, null, default)),
            "renew in bulk" => async at => Assert.Single((await at.BulkLeases.RenewAsync([lease], null, default)).Renewed),
            "extend" => async at => Assert.Empty((await at.Queues.ExtendAsync("q", [lease], null, default)).Lost),
            "ack" => at => at.Queues.AckAsync("q", [lease], default),
            "nack" => at => at.Queues.NackAsync("q", [lease], TimeSpan.Zero, default),
            "release lock" => at => at.Locks.ReleaseAsync(name, lease),
            "release permits" => at => at.Semaphores.ReleaseAsync("s", lease),
            "release in bulk" => at => at.BulkLeases.ReleaseAsync([lease]),
            "leave" => at => at.Groups.LeaveAsync("g", lease),
            "acquire with a key" => at =>
                TestInstances.GrantedAsync(at.Locks.AcquireAsync(name, s_try with { Key = TestKeys.Request(name) }, default)),
            "increment with a key" => at => at.Counters.IncrementAsync(name, new() { Key = TestKeys.Request(name) }, default),
            "enqueue with a key" => at => at.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], TestKeys.Request(name), default),
            "dequeue with a key" => at => at.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_try.Ttl, TestKeys.Request(name), default),
            "join with a key" => at => at.Groups.JoinAsync("g", new JoinOptions { Member = name, Key = TestKeys.Request(name) }, default),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
    }

    /// <returns>The lease id; empty if the request needs no lease.</returns>
    private static async Task<string> GrantAsync(CoordinationInstance instance, string kind, string name)
    {
        switch (kind)
        {
            case "renew lock" or "renew in bulk" or "release lock" or "release in bulk":
                return (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_try, default))).LeaseId;
            case "renew permits" or "release permits":
                PermitResult permit = await instance.Semaphores.AcquireAsync("s", new() { Owner = name, Limit = Clients }, default);
                return Assert.IsType<PermitResult.Granted>(permit).Grant.LeaseId;
            case "renew leadership":
                Task<CampaignResult> campaign = instance.Elections.CampaignAsync(name, TestElections.Candidate(name), default);
                return (await TestElections.ElectedAsync(campaign)).LeaseId;
            case "renew once":
                return Assert.IsType<OnceResult.Loader>(await instance.Once.GetAsync(name, s_try, default)).Grant.LeaseId;
            case "renew member" or "leave":
                return (await instance.Groups.JoinAsync("g", new JoinOptions { Member = name }, default))!.LeaseId;
            case "extend" or "ack" or "nack":
                await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
                return Assert.Single(await instance.Queues.DequeueAsync("q", 1, s_try.Ttl, s_try.Ttl, null, default)).LeaseId;
            case "dequeue with a key":
                await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
                return "";
            default:
                // The first idempotency record of an instance creates directories.
                await instance.Counters.IncrementAsync("c", new IncrementOptions { Key = TestKeys.Request($"earlier {name}") }, default);
                return "";
        }
    }

    /// <param name="Resends">The transactions that failed, and whose other writes were sent again.</param>
    /// <param name="RoundTrips">The time from the end of the pause to the last response.</param>
    private sealed record Cost(long Resends, int RoundTrips);
}
