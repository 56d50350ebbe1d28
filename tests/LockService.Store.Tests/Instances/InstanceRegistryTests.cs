using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Queues;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Sessions;
using Xunit;

namespace LockService.Store.Tests.Instances;

/// <summary>
/// Tests that an instance that keeps its session but cannot do its work leaves its leases and sweeps to a healthy one
/// (<see cref="InstanceRegistry"/>).
/// </summary>
public sealed class InstanceRegistryTests
{
    private const string Unready = "unready";
    private const string Slow = "slow but ready";
    private const string Flapping = "flapping";
    private const string Distant = "just below the threshold for slow";

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_ttl = 8 * s_second;
    private static readonly AcquireOptions s_lease = new() { Owner = "ann", Ttl = s_ttl };

    [Theory]
    [InlineData(Unready, true)]
    [InlineData(Unready, false)]
    [InlineData(Slow, true)]
    [InlineData(Slow, false)]
    [InlineData(Flapping, true)]
    [InlineData(Distant, true)]
    public Task Leases_and_timers_that_only_the_impaired_instance_tracks_end_within_25s(string fault, bool isElected) =>
        Scenario.RunAsync(async cluster =>
        {
            (Member elected, Member other) = await StartAsync(cluster);
            Member impaired = isElected ? elected : other;
            CoordinationInstance instance = impaired.Instance;
            await instance.Locks.AcquireAsync("x", s_lease, default);
            await instance.Once.GetAsync("x", s_lease, default);
            await instance.Semaphores.SetAsync("x", 1, StateCondition.None, null, default);
            await instance.Semaphores.AcquireAsync("x", new PermitOptions { Owner = "ann", Ttl = s_ttl }, default);
            await instance.Elections.CampaignAsync("x", TestElections.Candidate("ann", ttl: s_ttl), default);
            await instance.Groups.JoinAsync("x", new JoinOptions { Member = "ann", Ttl = s_ttl }, default);
            var message = new NewMessage("1"u8.ToArray());
            await instance.Queues.EnqueueAsync("leased", [message], null, default);
            await instance.Queues.DequeueAsync("leased", 1, TimeSpan.Zero, s_ttl, default);
            await instance.Queues.EnqueueAsync("delayed", [message with { Delay = s_ttl }], null, default);
            string[] leases = await FindAsync(cluster, "locks/x/*", "once/x/*", "semaphores/x/*", "elections/x/*", "groups/x/*");

            await ImpairAsync(cluster, impaired, fault, 25 * s_second);

            // Read the znodes directly, because a request would make the healthy instance track the leases.
            List<string> stuck = await ExistingAsync(cluster, leases);
            foreach (string queue in (string[])["leased", "delayed"])
            {
                if (await (isElected ? other : elected).Instance.Queues.GetAsync(queue, default) is not { Ready: 1 })
                {
                    stuck.Add($"the {queue} message");
                }
            }

            Assert.True(stuck.Count == 0, string.Join(", ", stuck));
        });

    [Theory]
    [InlineData(Unready)]
    [InlineData(Slow)]
    [InlineData(Flapping)]
    [InlineData(Distant)]
    public Task Garbage_is_deleted_and_the_shared_clock_runs_while_the_elected_instance_is_impaired(string fault) =>
        Scenario.RunAsync(async cluster =>
        {
            (Member elected, Member other) = await StartAsync(cluster);
            await Task.WhenAll(
                Enumerable
                    .Range(0, 100)
                    .Select(i => other.Instance.Counters.SetAsync("x", i, StateCondition.None, TestKeys.Request($"{i}"), default, s_ttl))
            );
            await elected.Instance.Queues.EnqueueAsync("q", [new NewMessage("1"u8.ToArray()) { TimeToLive = s_ttl }], null, default);
            string[] garbage = await FindAsync(cluster, "counters/*", "backlogs/*/messages/*/*", "idempotency/*/*");
            SharedClock time = other.Instance.Get<SharedClock>();
            long before = time.Now;

            await ImpairAsync(cluster, elected, fault, 150 * s_second);

            Assert.Empty(await ExistingAsync(cluster, garbage));
            Assert.InRange(time.Now - before, 149_000, 151_000);
        });

    [Fact]
    public Task Waiters_that_an_unready_instance_has_sent_away_are_not_granted_the_lock() =>
        Scenario.RunAsync(async cluster =>
        {
            (Member impaired, Member healthy) = await StartAsync(cluster);
            AcquireOptions patient = s_lease with { Ttl = 300 * s_second, Wait = 300 * s_second };
            LeaseGrant held = await TestInstances.GrantedAsync(healthy.Instance.Locks.AcquireAsync("x", patient, default));
            Task sentAway = Task.WhenAll(
                impaired.Instance.Locks.AcquireAsync("x", patient, default),
                impaired.Instance.Locks.AcquireAsync("x", patient with { Key = TestKeys.Request("key") }, default)
            );
            await cluster.PassAsync(s_second);
            Task<AcquireResult> next = healthy.Instance.Locks.AcquireAsync("x", patient, default);
            await ImpairAsync(cluster, impaired, Unready, 15 * s_second);
            await Assert.ThrowsAnyAsync<CoordinationException>(() => sentAway);

            await healthy.Instance.Locks.ReleaseAsync("x", held.LeaseId);

            held = await TestInstances.GrantedAsync(next);
            impaired.Network.Latency = healthy.Network.Latency;
            await cluster.PassAsync(10 * s_second);
            next = impaired.Instance.Locks.AcquireAsync("x", patient, default);
            await cluster.PassAsync(s_second);
            await healthy.Instance.Locks.ReleaseAsync("x", held.LeaseId);
            await TestInstances.GrantedAsync(next);
        });

    [Theory]
    [InlineData(Unready, 0)]
    [InlineData(Slow, 1)]
    public Task One_instance_sweeps_as_long_as_any_is_ready_and_again_after_recovery(string fault, int sweepers) =>
        Scenario.RunAsync(async cluster =>
        {
            (Member first, Member second) = await StartAsync(cluster);
            Member[] both = [first, second];

            await Task.WhenAll(both.Select(member => ImpairAsync(cluster, member, fault, 30 * s_second)));
            Assert.Equal(sweepers, both.Count(member => member.IsElected));
            Assert.Equal(2 * sweepers, (await cluster.Observer.GetChildrenAsync("/lockservice/instances"))!.Names.Count);

            Array.ForEach(both, member => member.Network.Latency = s_second / 1_000);
            await cluster.PassAsync(8 * s_second);
            Assert.Single(both, member => member.IsElected);
        });

    [Fact]
    public Task Instance_that_keeps_failing_is_elected_again_only_after_a_healthy_minute() =>
        Scenario.RunAsync(async cluster =>
        {
            (Member first, Member second) = await StartAsync(cluster);
            for (int i = 0; i < 3; i++)
            {
                await ImpairAsync(cluster, first, Unready, 15 * s_second);
                first.Network.Latency = second.Network.Latency;
                await cluster.PassAsync(30 * s_second);
                Assert.Equal((false, true), (first.IsElected, second.IsElected));
                Assert.Equal(2, second.Instance.Get<InstanceCount>().Total);
            }

            await cluster.PassAsync(40 * s_second);
            Assert.Equal((true, false), (first.IsElected, second.IsElected));
        });

    [Fact]
    public Task Slow_instance_keeps_its_sequence_znode() =>
        Scenario.RunAsync(async cluster =>
        {
            (Member slow, _) = await StartAsync(cluster);
            await slow.Instance.Counters.SetAsync("x", 1, StateCondition.None, default);
            string[] sequences = await FindAsync(cluster, "commit/*");

            await ImpairAsync(cluster, slow, Slow, 200 * s_second);

            Assert.Equal(sequences, await ExistingAsync(cluster, sequences));
        });

    [Fact]
    public Task Deletion_of_an_earlier_session_znode_does_not_leak_its_replacement() =>
        Scenario.RunAsync(async cluster =>
        {
            (Member impaired, Member healthy) = await StartAsync(cluster);
            InstanceLiveness liveness = impaired.Instance.Get<InstanceLiveness>();
            string first = await liveness.GetOrCreateOwnIdAsync(Deadline.After(s_second, cluster.Clock));

            // The instance turns unready and replaces the znode while its ExternalDeletionMonitor is still reading what was deleted.
            impaired.Network.Latency = 1.5 * s_second;
            await cluster.Observer.DeleteAsync($"/lockservice/sessions/{first}");
            await ImpairAsync(cluster, impaired, Unready, 9 * s_second);
            string second = await liveness.GetOrCreateOwnIdAsync(Deadline.After(5 * s_second, cluster.Clock));
            Assert.NotEqual(first, second);
            impaired.Network.Latency = healthy.Network.Latency;
            await cluster.PassAsync(20 * s_second);

            Assert.Equal(2, (await FindAsync(cluster, "sessions/*")).Length);
        });

    private static async Task<(Member Elected, Member Other)> StartAsync(VirtualCluster cluster)
    {
        Member[] members = [Start(), Start()];
        await cluster.PassAsync(10 * s_second);
        return (members.Single(member => member.IsElected), members.Single(member => !member.IsElected));

        Member Start()
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            instance.Get<SessionManager>().StartProbing();
            return new Member(instance, network);
        }
    }

    /// <summary>Slows an instance's network down, lets time pass, and checks that the fault is the intended one.</summary>
    private static async Task ImpairAsync(VirtualCluster cluster, Member member, string fault, TimeSpan time)
    {
        SessionManager sessions = member.Instance.Get<SessionManager>();
        long session = sessions.Current.SessionId;
        bool wasUnready = false;
        for (int second = 0; second < time.TotalSeconds; second++)
        {
            double roundTripSeconds = fault switch
            {
                Unready => 3,
                Slow => 2,
                Flapping => second % 8 < 4 ? 3 : 1.5,
                _ => 0.24,
            };
            member.Network.Latency = roundTripSeconds / 2 * s_second;
            await cluster.PassAsync(s_second);
            wasUnready |= !sessions.IsReady;
        }

        Assert.Equal(fault is Unready or Flapping, wasUnready);
        Assert.Equal(session, sessions.Current.SessionId);
    }

    /// <summary>Expands paths below the root, in which <c>*</c> stands for every child. Each pattern must match a znode.</summary>
    private static async Task<string[]> FindAsync(VirtualCluster cluster, params string[] patterns)
    {
        List<string> found = [];
        foreach (string pattern in patterns)
        {
            string[] paths = ["/lockservice"];
            foreach (string part in pattern.Split('/'))
            {
                List<string> children = [];
                foreach (string path in paths)
                {
                    IReadOnlyList<string> names = (await cluster.Observer.GetChildrenAsync(path))!.Names;
                    children.AddRange(names.Where(name => part == "*" || part == name).Select(name => $"{path}/{name}"));
                }

                paths = [.. children];
            }

            Assert.True(paths.Length > 0, pattern);
            found.AddRange(paths);
        }

        return [.. found];
    }

    private static async Task<List<string>> ExistingAsync(VirtualCluster cluster, string[] paths)
    {
        bool[] exists = await Task.WhenAll(paths.Select(async path => await cluster.Observer.ExistsAsync(path) is not null));
        return [.. paths.Where((_, i) => exists[i])];
    }

    private sealed record Member(CoordinationInstance Instance, VirtualNetwork Network)
    {
        internal bool IsElected => Instance.Get<InstanceRegistry>().IsElected;
    }
}
