using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Sessions;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Leases.LockRequests;

namespace LockService.Recipes.Tests;

/// <summary>Counts the round trips that a request takes while other reads fill the queues of <see cref="BatchedReads"/>.</summary>
public sealed class ReadIsolationTests
{
    private static readonly TimeSpan s_roundTrip = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The leases were granted by another instance, so each request has to read. An extension reads three times, and needs two attempts
    /// because the instance does not know the queue's directories yet.
    /// </summary>
    [Theory]
    [InlineData("renew", 2)]
    [InlineData("renew in bulk", 2)]
    [InlineData("extend", 8)]
    [InlineData("release", 2)]
    [InlineData("release in bulk", 2)]
    [InlineData("ack", 4)]
    public Task Holder_does_not_wait_behind_other_reads(string kind, int roundTrips) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster);
            string lease = await AcquireAsync(instances[0]);
            string delivery = await DequeueAsync(instances[0]);
            CoordinationInstance busy = instances[1];
            Task backlog = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => ReadFullBatchAsync(busy)));

            int taken = await CountRoundTripsAsync(cluster, () => AsHolderAsync("holder", RenewAsync));

            Assert.Equal(roundTrips, taken);
            await backlog;

            async Task RenewAsync()
            {
                switch (kind)
                {
                    case "renew":
                        Assert.NotNull(await busy.Locks.RenewAsync("l", lease, null, default));
                        break;
                    case "renew in bulk":
                        Assert.Single((await busy.BulkLeases.RenewAsync([lease], null, default)).Renewed);
                        break;
                    case "release":
                        Assert.True(await busy.Locks.ReleaseAsync("l", lease));
                        break;
                    case "release in bulk":
                        Assert.Empty((await busy.BulkLeases.ReleaseAsync([lease])).Lost);
                        break;
                    case "ack":
                        await busy.Queues.AckAsync("q", [delivery], default);
                        break;
                    default:
                        Assert.Empty((await busy.Queues.ExtendAsync("q", [delivery], null, default)).Lost);
                        break;
                }
            }
        });

    /// <summary>The flood needs at least 30 round trips, and an account's share of the queue at most 6.</summary>
    [Theory]
    [InlineData("renew in bulk")]
    [InlineData("release in bulk")]
    [InlineData("extend")]
    [InlineData("ack")]
    [InlineData("nack")]
    public Task Flood_of_invented_lease_ids_delays_another_account_only_by_its_share(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            string lease = await AcquireAsync(instance);
            DeliveryId delivery = DeliveryId.Parse(await DequeueAsync(instance))!.Value;
            Task flood = Task.WhenAll(Enumerable.Range(0, 80).Select(request => AsHolderAsync("flooder", () => SendAsync(request))));
            await cluster.PassAsync(5 * s_roundTrip);

            // A batch of one lease would need no read.
            int taken = await CountRoundTripsAsync(cluster, () =>
                AsHolderAsync("holder", () => instance.BulkLeases.RenewAsync([lease, $"l{0:D22}.ended"], null, default))
            );

            Assert.InRange(taken, 2, 8);
            Assert.False(flood.IsCompleted);
            await flood;

            Task SendAsync(int request)
            {
                int[] numbers = [.. Enumerable.Range(100 * request, 100)];
                string[] leases = [.. numbers.Select(number => $"l{number:D22}.x")];
                string[] deliveries = [.. numbers.Select(number => (delivery with { Secret = $"{number:x32}" }).ToLeaseId())];
                return kind switch
                {
                    "renew in bulk" => instance.BulkLeases.RenewAsync(leases, null, default),
                    "release in bulk" => instance.BulkLeases.ReleaseAsync(leases),
                    "extend" => instance.Queues.ExtendAsync("q", deliveries, null, default),
                    "ack" => instance.Queues.AckAsync("q", deliveries, default),
                    _ => instance.Queues.NackAsync("q", deliveries, TimeSpan.Zero, default),
                };
            }
        });

    /// <summary>The acks need 80 round trips to read their ids. Anonymous clients have no account.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Acks_of_stale_ids_delay_no_batch_renewal_or_read_and_another_clients_ack_only_by_their_share(bool hasAccount) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster);
            CoordinationInstance busy = instances[0];
            string lease = await AcquireAsync(busy);
            DeliveryId stale = DeliveryId.Parse(await DequeueAsync(busy))!.Value;
            string delivery = await DequeueAsync(instances[1]);
            RequestContext.Current = new("flooder", hasAccount) { Class = RequestClass.Ack };
            Task flood = Task.WhenAll(Enumerable.Range(0, 200).Select(request => busy.Queues.AckAsync("q", StaleIds(request), default)));
            await cluster.PassAsync(5 * s_roundTrip);

            RequestContext.Current = new("other", hasAccount) { Class = RequestClass.Holder };
            Assert.Equal(
                2,
                await CountRoundTripsAsync(cluster, () => busy.BulkLeases.RenewAsync([lease, $"l{0:D22}.ended"], null, default))
            );
            RequestContext.Current = new("other", hasAccount);
            Assert.Equal(1, await CountRoundTripsAsync(cluster, () => ReadFullBatchAsync(busy)));
            RequestContext.Current = new("other", hasAccount) { Class = RequestClass.Ack };
            Assert.InRange(await CountRoundTripsAsync(cluster, () => busy.Queues.AckAsync("q", [delivery], default)), 2, 9);

            Assert.False(flood.IsCompleted);
            await flood;

            string[] StaleIds(int request) =>
                [.. Enumerable.Range(100 * request, 100).Select(number => (stale with { Secret = $"{number:x32}" }).ToLeaseId())];
        });

    [Theory]
    [InlineData(190)]
    [InlineData(600)]
    public Task Readers_of_one_large_value_share_their_reads(int readers) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            RequestContext.Current = new("reader");

            int taken = await CountRoundTripsAsync(cluster, () =>
                Task.WhenAll(Enumerable.Range(0, readers).Select(_ => ReadLargeAsync(instance, 0)))
            );

            Assert.InRange(taken, 1, 2);
        });

    /// <summary>The readers of a value arrive one after the other, or each arrives after a reader of every other value.</summary>
    [Theory]
    [InlineData(500, 2, true)]
    [InlineData(500, 2, false)]
    [InlineData(40, 25, false)]
    public Task Several_readers_for_each_of_many_large_values_delay_another_account_only_by_their_share(
        int values,
        int readers,
        bool areAdjacent
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            RequestContext.Current = new("flooder");
            Task flood = Task.WhenAll(
                Enumerable
                    .Range(0, values * readers)
                    .Select(reader => ReadLargeAsync(instance, areAdjacent ? reader / readers : reader % values))
            );
            TimeSpan start = cluster.Now;

            RequestContext.Current = new("other");
            while (!flood.IsCompleted)
            {
                Assert.InRange(await CountRoundTripsAsync(cluster, () => ReadLargeAsync(instance, -1)), 1, 7);
            }

            // A batch holds at least 16 values, and no value is read once for each of its readers.
            Assert.InRange((cluster.Now - start) / s_roundTrip, 1, (values / 16) + 8);
            await flood;
        });

    [Fact]
    public Task Reader_of_a_large_value_shares_no_read_that_was_sent_before_it_arrived() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            Task<NodeData?[]> earlier = ReadLargeAsync(instance, 0);
            await cluster.PassAsync(0.6 * s_roundTrip);
            await cluster.Observer.CreateAsync("/0");
            Assert.False(earlier.IsCompleted);

            Assert.NotNull((await ReadLargeAsync(instance, 0))[0]);
            Assert.Null((await earlier)[0]);
        });

    [Fact]
    public Task Reader_of_a_large_value_continues_if_the_reader_whose_read_it_shares_gives_up() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            await cluster.Observer.CreateAsync("/0");
            RequestContext.Current = new("reader");
            using var giveUp = new CancellationTokenSource();
            Task backlog = Task.WhenAll(Enumerable.Range(1, 500).Select(number => ReadLargeAsync(instance, number)));
            Task first = ReadLargeAsync(instance, 0, giveUp.Token);
            Task<NodeData?[]> second = ReadLargeAsync(instance, 0);

            await giveUp.CancelAsync();

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
            Assert.NotNull((await second)[0]);
            await backlog;
        });

    /// <summary>Each name has a writer of its own, whose read runs outside the request.</summary>
    [Fact]
    public Task Flood_of_releases_with_distinct_names_delays_another_account_only_by_its_share() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster);
            string lease = await AcquireAsync(instances[0]);
            CoordinationInstance busy = instances[1];
            Task flood = Task.WhenAll(
                Enumerable
                    .Range(0, 6_000)
                    .Select(number => AsHolderAsync("flooder", () => busy.Locks.ReleaseAsync($"x{number}", $"l{number:D22}.x{number}")))
            );

            int taken = await CountRoundTripsAsync(cluster, () => AsHolderAsync("holder", () => busy.Locks.ReleaseAsync("l", lease)));

            Assert.InRange(taken, 2, 8);
            Assert.False(flood.IsCompleted);
            await flood;
        });

    /// <summary>A loader that publishes a value is a holder, and reads a znode that can be large.</summary>
    [Fact]
    public Task Large_reads_of_holders_do_not_delay_a_batch_renewal() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            string lease = await AcquireAsync(instance);
            Task backlog = Task.WhenAll(
                Enumerable.Range(0, 600).Select(number => AsHolderAsync("holder", () => ReadLargeAsync(instance, number)))
            );

            int taken = await CountRoundTripsAsync(cluster, () =>
                AsHolderAsync("holder", () => instance.BulkLeases.RenewAsync([lease, $"l{0:D22}.ended"], null, default))
            );

            Assert.Equal(2, taken);
            await backlog;
        });

    [Fact]
    public Task Ordinary_reads_of_one_account_delay_another_account_only_by_their_share() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            RequestContext.Current = new("flooder");
            Task flood = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => ReadFullBatchAsync(instance)));

            RequestContext.Current = new("other");
            Assert.Equal(5, await CountRoundTripsAsync(cluster, () => ReadFullBatchAsync(instance)));

            // The share leaves the queue no idle time.
            Assert.Equal(26, await CountRoundTripsAsync(cluster, () => flood));
        });

    /// <summary>The dequeue loops have no account, and need 20 round trips to read the bodies.</summary>
    [Fact]
    public Task Full_dequeues_of_many_queues_delay_a_small_read_only_by_one_share() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = await StartAsync(cluster);
            string[] queues = [.. Enumerable.Range(0, 40).Select(number => $"q{number}")];
            NewMessage[] messages = [.. Enumerable.Repeat(new NewMessage("{}"u8.ToArray()), 90)];
            await Task.WhenAll(queues.Select(queue => instances[1].Queues.EnqueueAsync(queue, messages, null, default)));

            Task flood = Task.WhenAll(
                queues.Select(queue => instances[0].Queues.DequeueAsync(queue, 90, s_try.Ttl, s_try.Ttl, null, default))
            );

            while (!flood.IsCompleted)
            {
                Assert.InRange(await CountRoundTripsAsync(cluster, () => instances[0].Counters.GetAsync("c", default)), 1, 8);
            }

            await flood;
        });

    [Theory]
    [InlineData(null)]
    [InlineData("impatient")]
    public Task Cancelled_reads_are_not_sent_and_return_their_share(string? account) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            RequestContext.Current = account is null ? RequestContext.None : new(account);
            using var giveUp = new CancellationTokenSource();
            Task abandoned = Task.WhenAll(Enumerable.Range(0, 30).Select(_ => ReadFullBatchAsync(instance, giveUp.Token)));

            await giveUp.CancelAsync();

            // The first read is already in flight.
            Assert.Equal(2, await CountRoundTripsAsync(cluster, () => ReadFullBatchAsync(instance)));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        });

    [Fact]
    public Task Cancelled_batch_renewals_stop_reading() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = (await StartAsync(cluster))[0];
            string[] leases = [.. Enumerable.Range(0, 1_000).Select(number => $"l{number:D22}.x")];
            using var giveUp = new CancellationTokenSource();
            Task abandoned = Task.WhenAll(Enumerable.Range(0, 6).Select(_ => instance.BulkLeases.RenewAsync(leases, null, giveUp.Token)));

            await giveUp.CancelAsync();

            Assert.Equal(2, await CountRoundTripsAsync(cluster, () => ReadFullBatchAsync(instance)));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        });

    private static async Task<CoordinationInstance[]> StartAsync(VirtualCluster cluster)
    {
        CoordinationInstance[] instances = cluster.StartDistant(count: 2, s_roundTrip.TotalMilliseconds / 2);
        await cluster.PassAsync(TimeSpan.FromSeconds(3));

        // A pipeline's first write creates its sequence znode.
        await Task.WhenAll(instances.Select(instance => instance.Counters.IncrementAsync("c", new(), default)));
        return instances;
    }

    private static async Task<string> AcquireAsync(CoordinationInstance instance) =>
        (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try, default))).LeaseId;

    private static async Task<string> DequeueAsync(CoordinationInstance instance)
    {
        await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
        return Assert.Single(await instance.Queues.DequeueAsync("q", 1, s_try.Ttl, s_try.Ttl, null, default)).LeaseId;
    }

    /// <summary>Sets the ambient state that the API gives a renewal or release.</summary>
    private static async Task AsHolderAsync(string account, Func<Task> request)
    {
        RequestContext.Current = new(account) { Class = RequestClass.Holder };
        await request();
    }

    private static async Task ReadFullBatchAsync(CoordinationInstance instance, CancellationToken cancellationToken = default)
    {
        string[] paths = [.. Enumerable.Repeat("/missing", 256)];
        await instance
            .Get<BatchedReads>()
            .GetDataAsync(instance.Get<SessionManager>().Current, paths, Freshness.Session, cancellationToken);
    }

    private static Task<NodeData?[]> ReadLargeAsync(
        CoordinationInstance instance,
        int number,
        CancellationToken cancellationToken = default
    )
    {
        // As a `once` value with a large heap, it counts as 1/16 of a batch.
        BatchedReads reads = instance.Get<BatchedReads>();
        return reads.GetDataAsync(
            instance.Get<SessionManager>().Current,
            [$"/{number}"],
            Freshness.Latest,
            cancellationToken,
            reads.MaxReplyBytes / 16
        );
    }

    private static async Task<int> CountRoundTripsAsync(VirtualCluster cluster, Func<Task> request)
    {
        TimeSpan start = cluster.Now;
        await request();
        return (int)Math.Round((cluster.Now - start) / s_roundTrip);
    }
}
