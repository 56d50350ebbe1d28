using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Tests how many consecutive round trips to ZooKeeper each call with an idempotency key takes.</summary>
public sealed class CallRoundTripTests
{
    private const double RoundTripMs = 20;

    private static readonly AcquireOptions s_waiting = new() { Owner = "me", Wait = TimeSpan.FromMinutes(1) };

    [Fact]
    public Task Each_call_takes_one_round_trip_at_an_instance_that_knows_the_resource() =>
        Scenario.RunAsync(async cluster =>
        {
            Assert.Equal("acquire 1, renew 1, release 1, increment 1, enqueue 1, dequeue 1, ack 1", await CountAsync(cluster));
        });

    /// <summary>The client libraries renew and release every lease through the batch calls.</summary>
    [Fact]
    public Task Batch_of_one_lease_takes_one_round_trip() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, RoundTripMs / 2)[0];
            var batches = instance.Get<BulkLeaseRecipe>();
            List<int> renewals = [];
            List<int> cycles = [];
            for (int i = 0; i < 11; i++)
            {
                TimeSpan began = cluster.Now;
                AcquireOptions options = s_waiting with { Key = TestKeys.Request($"key-{i}") };
                LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", options, default));
                TimeSpan granted = cluster.Now;
                Assert.Empty((await batches.RenewAsync([grant.LeaseId], ttl: null, default)).Lost);
                renewals.Add(RoundTripsSince(cluster, granted));
                Assert.Empty((await batches.ReleaseAsync([grant.LeaseId])).Lost);
                cycles.Add(RoundTripsSince(cluster, began) - renewals[^1]);
            }

            Assert.Equal((2, 1), (Median(cycles), Median(renewals)));
        });

    [Theory]
    [InlineData("increment")]
    [InlineData("enqueue")]
    [InlineData("renew")]
    public Task Call_takes_two_round_trips_if_another_instance_wrote_last(string call) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            LeaseGrant grant = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("l", s_waiting, default));
            var counts = new List<int>();
            for (int i = 0; i < 21; i++)
            {
                CoordinationInstance instance = instances[i % 2];
                KeyedRequest key = TestKeys.Request($"key-{i}");
                TimeSpan began = cluster.Now;
                Task calling = call switch
                {
                    "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, default),
                    "enqueue" => instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], key, default),
                    _ => instance.Locks.RenewAsync("l", grant.LeaseId, null, default),
                };
                await calling;
                counts.Add(RoundTripsSince(cluster, began));
            }

            Assert.Equal(2, Median(counts));
        });

    [Fact]
    public Task Acquire_and_release_at_different_instances_take_two_round_trips_each() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            List<int> acquires = [];
            List<int> releases = [];
            for (int i = 0; i < 21; i++)
            {
                TimeSpan began = cluster.Now;
                AcquireOptions options = s_waiting with { Key = TestKeys.Request($"acquire-{i}") };
                LeaseGrant grant = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync("l", options, default));
                acquires.Add(RoundTripsSince(cluster, began));
                began = cluster.Now;
                Assert.True(await instances[1].Locks.ReleaseAsync("l", grant.LeaseId));
                releases.Add(RoundTripsSince(cluster, began));
            }

            Assert.Equal((2, 2), (Median(acquires), Median(releases)));
        });

    /// <summary>An instance that has not seen the lock first tries to create it.</summary>
    [Fact]
    public Task Rejected_acquire_takes_two_round_trips_and_three_at_an_instance_that_has_not_seen_the_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            List<int> atGrantor = [];
            List<int> firstAtOther = [];
            List<int> againAtOther = [];
            int keys = 0;
            for (int i = 0; i < 11; i++)
            {
                await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync($"l-{i}", s_waiting, default));
                atGrantor.Add(await CountRejectionAsync(instances[0], $"l-{i}"));
                firstAtOther.Add(await CountRejectionAsync(instances[1], $"l-{i}"));
                againAtOther.Add(await CountRejectionAsync(instances[1], $"l-{i}"));
            }

            Assert.Equal((2, 3, 2), (Median(atGrantor), Median(firstAtOther), Median(againAtOther)));

            async Task<int> CountRejectionAsync(CoordinationInstance instance, string name)
            {
                keys++;
                var options = new AcquireOptions { Owner = "standby", Key = TestKeys.Request($"key-{keys}") };
                TimeSpan began = cluster.Now;
                Assert.IsType<AcquireResult.Held>(await instance.Locks.AcquireAsync(name, options, default));
                return RoundTripsSince(cluster, began);
            }
        });

    /// <summary>The round trip is longer than the time for which an acquire waits for a release at its own instance.</summary>
    [Fact]
    public Task Acquire_does_not_write_from_a_cached_holder_that_has_released_elsewhere() =>
        Scenario.RunAsync(async cluster =>
        {
            const int slowdown = 4;
            CoordinationInstance[] instances = cluster.StartDistant(2, slowdown * RoundTripMs / 2);
            var counts = new List<int>();
            for (int i = 0; i < 5; i++)
            {
                LeaseGrant grant = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync($"l-{i}", s_waiting, default));
                Assert.True(await instances[1].Locks.ReleaseAsync($"l-{i}", grant.LeaseId));
                TimeSpan began = cluster.Now;
                await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync($"l-{i}", s_waiting, default));
                counts.Add(RoundTripsSince(cluster, began) / slowdown);
            }

            Assert.Equal(2, Median(counts));
        });

    /// <summary>A handover to another instance also needs the watch event and a read of the grant.</summary>
    [Theory]
    [InlineData(1, 1.2, false)]
    [InlineData(1, 1.2, true)]
    [InlineData(3, 2.5, false)]
    [InlineData(3, 2.5, true)]
    public Task Handovers_of_a_busy_lock_take_few_round_trips(int count, double maxRoundTrips, bool releasesAsBatch) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(count, 2);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            var grants = new List<TimeSpan>();
            int keys = 0;
            await Task.WhenAll(
                Enumerable
                    .Range(0, 8 * count)
                    .Select(async client =>
                    {
                        while (grants.Count < 150)
                        {
                            AcquireOptions options = s_waiting with { Key = TestKeys.Request($"key-{++keys}") };
                            LeaseGrant grant = await TestInstances.GrantedAsync(
                                instances[client % count].Locks.AcquireAsync("l", options, default)
                            );
                            grants.Add(cluster.Now);
                            if (releasesAsBatch)
                            {
                                await instances[client % count].Get<BulkLeaseRecipe>().ReleaseAsync([grant.LeaseId]);
                            }
                            else
                            {
                                await instances[client % count].Locks.ReleaseAsync("l", grant.LeaseId);
                            }
                        }
                    })
            );

            Assert.InRange((grants[149] - grants[49]).TotalMilliseconds / 100 / 4, 1, maxRoundTrips);
        });

    [Fact]
    public Task Waiter_that_times_out_during_its_handover_gets_the_lock_one_round_trip_after_the_release() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            AcquireOptions briefly = s_waiting with { Wait = TimeSpan.FromMilliseconds(300) };
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            List<int> handovers = [];
            int rejections = 0;
            for (int releaseAfterMs = 200; releaseAfterMs < 300; releaseAfterMs += 5)
            {
                string name = $"l-{releaseAfterMs}";
                LeaseGrant grant = await TestInstances.GrantedAsync(instances[0].Locks.AcquireAsync(name, s_waiting, default));
                Task<AcquireResult> waiting = instances[1].Locks.AcquireAsync(name, briefly, default);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(releaseAfterMs));
                Assert.True(await instances[0].Locks.ReleaseAsync(name, grant.LeaseId));
                TimeSpan released = cluster.Now;
                if (await waiting is not AcquireResult.Granted next)
                {
                    rejections++;
                    continue;
                }

                handovers.Add(RoundTripsSince(cluster, released));

                // This release follows the waiter's withdrawal, which must have left the lease alone.
                Assert.True(await instances[1].Locks.ReleaseAsync(name, next.Grant.LeaseId));
            }

            Assert.NotEqual(0, rejections);
            Assert.Equal(1, handovers.Max());
        });

    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public Task Client_that_replays_keys_in_a_loop_soon_causes_no_failed_writes(int keys) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance first = cluster.StartWithoutSweeps();
            await using CoordinationInstance second = cluster.StartWithoutSweeps();
            for (int i = 0; i < keys; i++)
            {
                await IncrementAsync(first, i);
            }

            for (int i = 0; i < 5; i++)
            {
                await IncrementAsync(second, i % keys);
            }

            // A failed write takes a zxid too.
            long before = (await cluster.Observer.SetDataAsync("/lockservice/idempotency", default, -1)).ModifiedZxid;
            for (int i = 5; i < 100; i++)
            {
                Assert.Equal((i % keys) + 1, (await IncrementAsync(second, i % keys)).Value);
            }

            Assert.Equal(before + 1, (await cluster.Observer.SetDataAsync("/lockservice/idempotency", default, -1)).ModifiedZxid);

            static Task<IncrementResult> IncrementAsync(CoordinationInstance instance, int key) =>
                instance.Counters.IncrementAsync("c", new IncrementOptions { Key = TestKeys.Request($"{key}") }, default);
        });

    [Fact]
    public Task Retry_of_a_waiting_dequeue_at_another_instance_returns_its_messages_without_waiting() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = cluster.StartDistant(2, RoundTripMs / 2);
            await instances[0].Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
            TimeSpan minute = TimeSpan.FromMinutes(1);

            foreach (CoordinationInstance instance in instances)
            {
                Assert.Single(await instance.Queues.DequeueAsync("q", 1, minute, minute, TestKeys.Request("k"), default));
            }

            Assert.InRange(cluster.Now, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        });

    private static int RoundTripsSince(VirtualCluster cluster, TimeSpan began) =>
        (int)((cluster.Now - began).TotalMilliseconds / RoundTripMs);

    private static int Median(List<int> counts) => counts.Order().ElementAt(counts.Count / 2);

    /// <returns>The median number of round trips of each call. About once a second, a call takes one more to refresh the quotas.</returns>
    private static async Task<string> CountAsync(VirtualCluster cluster)
    {
        CoordinationInstance distant = cluster.StartDistant(1, RoundTripMs / 2)[0];
        var counts = new List<(string Call, int RoundTrips)>();
        int calls = 0;
        TimeSpan minute = TimeSpan.FromMinutes(1);
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
        for (int round = 0; round < 20; round++)
        {
            AcquireResult acquired = await MeasureAsync("acquire", (instance, key) => instance.Locks.AcquireAsync(
                    "l",
                    new AcquireOptions
                    {
                        Owner = "me",
                        Wait = minute,
                        Key = key,
                    },
                    default
                ));
            string lease = Assert.IsType<AcquireResult.Granted>(acquired).Grant.LeaseId;
            Assert.NotNull(await MeasureAsync("renew", (instance, _) => instance.Locks.RenewAsync("l", lease, null, default)));
            Assert.True(await MeasureAsync("release", (instance, _) => instance.Locks.ReleaseAsync("l", lease)));
            await MeasureAsync("increment", (instance, key) =>
                instance.Counters.IncrementAsync("c", new IncrementOptions { Key = key }, default)
            );
            await MeasureAsync("enqueue", (instance, key) =>
                instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], key, default)
            );
            LeasedMessage message = Assert.Single(
                await MeasureAsync("dequeue", (instance, key) => instance.Queues.DequeueAsync("q", 1, minute, minute, key, default))
            );
            Assert.Empty(await MeasureAsync("ack", (instance, _) => instance.Queues.AckAsync("q", [message.LeaseId], default)));
        }

        return string.Join(
            ", ",
            counts.GroupBy(count => count.Call).Select(call => $"{call.Key} {call.Select(count => count.RoundTrips).Order().ElementAt(10)}")
        );

        async Task<T> MeasureAsync<T>(string name, Func<CoordinationInstance, KeyedRequest, Task<T>> call)
        {
            TimeSpan began = cluster.Now;
            calls++;
            T result = await call(distant, TestKeys.Request($"key-{calls}"));
            counts.Add((name, RoundTripsSince(cluster, began)));
            await cluster.PassAsync(TimeSpan.FromMilliseconds(100));
            return result;
        }
    }
}
