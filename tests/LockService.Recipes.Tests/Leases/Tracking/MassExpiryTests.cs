using LockService.Recipes.Elections;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Tracking;

/// <summary>
/// Tests <see cref="LeaseExpiryMonitor"/> when a client that holds thousands of leases dies, and all of them expire at the same moment.
/// </summary>
public sealed class MassExpiryTests
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly AcquireOptions s_dead = new() { Owner = "dead", Ttl = s_ttl };
    private static readonly AcquireOptions s_try = new() { Owner = "alive" };
    private static readonly AcquireOptions s_wait = s_try with { Wait = TimeSpan.FromMinutes(1) };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Leases_that_a_client_waits_for_or_reads_expire_within_1s_despite_a_backlog(bool atOtherInstance) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance granting = cluster.Start(network: network);
            await cluster.PassAsync(s_second);
            CoordinationInstance probing = atOtherInstance ? cluster.Start() : granting;
            await cluster.PassAsync(s_second);

            // These 4,000 leases expire together, and the instance needs a while to end them all. The leases that the test checks below are
            // granted later, so they are at the end of that backlog.
            await AcquireManyAsync(granting, 4_000);
            await AcquireOneOfEachKindAsync(granting);
            LeaseGrant verified = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("verified", s_dead, default));
            LeaseGrant inspected = await TestInstances.GrantedAsync(granting.Locks.AcquireAsync("inspected", s_dead, default));
            TimeSpan expiry = cluster.Now + s_ttl;
            network.Latency = TimeSpan.FromMilliseconds(15);

            var before = TimeSpan.FromSeconds(-5);
            var during = TimeSpan.FromMilliseconds(350);
            (string Name, TimeSpan At, Func<Task<bool>> Succeeds)[] probes =
            [
                ("early waiter", before, () => IsGrantedAsync(probing.Locks.AcquireAsync("early", s_wait, default))),
                ("late waiter", during, () => IsGrantedAsync(probing.Locks.AcquireAsync("late", s_wait, default))),
                ("try-acquire", during, () => IsGrantedAsync(probing.Locks.AcquireAsync("tried", s_try, default))),
                ("lock delay", before, () => IsGrantedAsync(probing.Locks.AcquireAsync("delayed", s_wait, default))),
                ("lock state", during, async () => (await probing.Locks.GetAsync("read", default)).Holders.Count == 0),
                ("token", during, async () => !await probing.Locks.VerifyAsync("verified", verified.FencingToken, default)),
                ("lease state", during, async () => await probing.Locks.GetLeaseAsync(inspected.LeaseId, default) is null),
                ("semaphore", before, async () =>
                    await probing.Semaphores.AcquireAsync("s", Permit(s_wait), default) is PermitResult.Granted
                ),
                ("election", before, async () =>
                    await probing.Elections.CampaignAsync("e", Candidate(s_wait), default) is CampaignResult.Elected
                ),
                ("once", before, async () => await probing.Once.GetAsync("o", s_wait, default) is OnceResult.Loader),
                ("group state", during, async () => (await probing.Groups.GetAsync("read", new(), default)).Members.Count == 0),
                ("group long poll", before, () => MemberLeavesAsync(probing.Groups, "polled")),
            ];

            string?[] failures = await Task.WhenAll(
                probes.Select(async probe =>
                {
                    await cluster.PassAsync(expiry + probe.At - cluster.Now);
                    bool succeeded = await probe.Succeeds();
                    TimeSpan lateness = cluster.Now - expiry;
                    return succeeded && lateness <= s_second ? null : $"{probe.Name}: {succeeded} after {lateness}";
                })
            );

            Assert.Equal("", string.Join('\n', failures.OfType<string>()));
            Assert.InRange(await CountLocksAsync(cluster), 2_000, 4_100);
        });

    [Fact]
    public Task Backlog_drains_at_5000_leases_a_second_while_renewals_stay_fast() => DrainAsync(2_000);

    [Fact]
    [Trait("Category", "Long")]
    public Task Expiry_backlog_of_30000_leases_drains_in_6s_while_renewals_stay_fast() => DrainAsync(30_000);

    [Fact]
    public Task Message_leases_and_delays_end_at_most_1s_late_despite_expiry_backlogs_of_locks_and_other_queues() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            QueueRecipe queues = instance.Queues;
            await AcquireManyAsync(instance, 1_500);
            await queues.SetAsync("leased", new QueueSettings { Backoff = TimeSpan.Zero }, StateCondition.None, null, default);
            await LeaseMessagesAsync(queues, "crowded-leases", 1_500);
            await DelayMessagesAsync(queues, "crowded-delays", 1_500);
            await LeaseMessagesAsync(queues, "leased", 1);
            await DelayMessagesAsync(queues, "delayed", 1);
            TimeSpan expiry = cluster.Now + s_ttl;
            network.Latency = TimeSpan.FromMilliseconds(15);

            IReadOnlyList<LeasedMessage>[] received = await Task.WhenAll(
                queues.DequeueAsync("leased", 1, 2 * s_ttl, s_ttl, default),
                queues.DequeueAsync("delayed", 1, 2 * s_ttl, s_ttl, default)
            );

            Assert.All(received, messages => Assert.Single(messages));
            Assert.InRange(cluster.Now - expiry, TimeSpan.Zero, s_second);
            Assert.NotEqual(0, await CountLocksAsync(cluster));
        });

    /// <summary>The expiries in flight commit after the shorter outage, and time out during the longer one.</summary>
    [Theory]
    [InlineData(0.8)]
    [InlineData(3)]
    public Task Lease_that_is_in_the_backlog_when_an_outage_begins_can_be_renewed_after_it(double outageSeconds) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await AcquireManyAsync(instance, 100);
            LeaseGrant last = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("last", s_dead, default));
            network.Latency = TimeSpan.FromMilliseconds(50);

            // After one and a half round trips, all leases have been read, and the expiries of the first 100 are in flight.
            await cluster.PassAsync(s_ttl + (3 * network.Latency));
            NetworkFaults.Disconnect(network, outageSeconds * s_second);
            await cluster.PassAsync((outageSeconds + 3) * s_second);

            Assert.NotNull(await instance.Locks.RenewAsync("last", last.LeaseId, null, default));
        });

    [Fact]
    public Task Read_watches_at_most_100_overdue_leases() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            AcquireOptions shared = s_dead with { Mode = LockMode.Shared, Ttl = s_second };
            await Task.WhenAll(
                Enumerable.Range(0, 101).Select(_ => TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", shared, default)))
            );

            // Hold back the expiries.
            using (instance.Get<LeaseStore>().Of(LeaseKind.Lock).Documents.Enlist("l").RequestExclusiveAccess())
            {
                await cluster.PassAsync(1.1 * shared.Ttl);
                int watches = cluster.WatchCount;
                Task reading = instance.Locks.GetAsync("l", default);
                await cluster.PassAsync(s_second / 10);

                Assert.Equal(100, cluster.WatchCount - watches);
                await reading;
            }
        });

    private static Task DrainAsync(int leases) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await AcquireManyAsync(instance, leases);
            TimeSpan expiry = cluster.Now + s_ttl;
            LeaseGrant alive = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("alive", s_try, default));
            network.Latency = TimeSpan.FromMilliseconds(2);
            await cluster.PassAsync(expiry - cluster.Now);

            while (await CountLocksAsync(cluster) > 1)
            {
                TimeSpan sent = cluster.Now;
                Assert.NotNull(await instance.Locks.RenewAsync("alive", alive.LeaseId, null, default));
                Assert.InRange(cluster.Now - sent, TimeSpan.Zero, TimeSpan.FromMilliseconds(50));
                Assert.InRange(cluster.Now - expiry, TimeSpan.Zero, s_second * leases / 5_000);
            }
        });

    private static async Task AcquireManyAsync(CoordinationInstance instance, int count)
    {
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(5_000))
        {
            await Task.WhenAll(numbers.Select(i => TestInstances.GrantedAsync(instance.Locks.AcquireAsync($"crowd-{i}", s_dead, default))));
        }
    }

    private static async Task AcquireOneOfEachKindAsync(CoordinationInstance instance)
    {
        foreach (string name in new[] { "early", "late", "tried", "read" })
        {
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_dead, default));
        }

        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("delayed", s_dead with { LockDelay = s_second / 20 }, default));
        Assert.IsType<PermitResult.Granted>(await instance.Semaphores.AcquireAsync("s", Permit(s_dead), default));
        Assert.IsType<CampaignResult.Elected>(await instance.Elections.CampaignAsync("e", Candidate(s_dead), default));
        Assert.IsType<OnceResult.Loader>(await instance.Once.GetAsync("o", s_dead, default));
        await instance.Groups.JoinAsync("read", new JoinOptions { Member = "dead", Ttl = s_ttl }, default);
        await instance.Groups.JoinAsync("polled", new JoinOptions { Member = "dead", Ttl = s_ttl }, default);
    }

    private static async Task<List<string>> LeaseMessagesAsync(QueueRecipe queues, string name, int count)
    {
        List<string> leaseIds = [];
        foreach (ReadOnlyMemory<byte>[] bodies in Enumerable.Repeat<ReadOnlyMemory<byte>>("1"u8.ToArray(), count).Chunk(100))
        {
            await queues.EnqueueAsync(name, bodies, default);
        }

        while (leaseIds.Count < count)
        {
            leaseIds.AddRange((await queues.DequeueAsync(name, 100, s_second, s_ttl, default)).Select(message => message.LeaseId));
        }

        return leaseIds;
    }

    private static async Task DelayMessagesAsync(QueueRecipe queues, string name, int count)
    {
        foreach (string[] leaseIds in (await LeaseMessagesAsync(queues, name, count)).Chunk(100))
        {
            await queues.NackAsync(name, leaseIds, s_ttl, default);
        }
    }

    private static async Task<bool> MemberLeavesAsync(GroupRecipe groups, string name)
    {
        GroupState present = await groups.GetAsync(name, new GroupCondition(), default);
        GroupState next = await groups.GetAsync(name, new GroupCondition(After: present.Generation, Wait: s_wait.Wait), default);
        return present.Members.Count == 1 && next.Members.Count == 0;
    }

    private static async Task<int> CountLocksAsync(VirtualCluster cluster) =>
        (await cluster.Observer.ExistsAsync("/lockservice/locks"))!.Value.ChildCount;

    private static async Task<bool> IsGrantedAsync(Task<AcquireResult> acquire) => await acquire is AcquireResult.Granted;

    private static PermitOptions Permit(AcquireOptions like) =>
        new()
        {
            Owner = like.Owner,
            Ttl = like.Ttl,
            Wait = like.Wait,
            Limit = 1,
        };

    private static CampaignOptions Candidate(AcquireOptions like) =>
        new()
        {
            Candidate = like.Owner,
            Ttl = like.Ttl,
            Wait = like.Wait,
        };
}
