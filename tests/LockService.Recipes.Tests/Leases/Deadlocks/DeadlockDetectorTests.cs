using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Deadlocks;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Deadlocks;

/// <summary>Tests the wait-for graph that <see cref="DeadlockDetector"/> builds, and the deadlocks that it reports.</summary>
public sealed class DeadlockDetectorTests
{
    private static readonly TimeSpan s_moment = TimeSpan.FromMilliseconds(100);

    [Fact]
    public Task Deadlock_across_instances_is_reported_as_a_cycle_of_owners() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance here = cluster.StartWithoutSweeps();
            await using CoordinationInstance there = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(here.Locks.AcquireAsync("one", For("a"), default));
            await TestInstances.GrantedAsync(there.Locks.AcquireAsync("two", For("b"), default));
            Task<AcquireResult> first = here.Locks.AcquireAsync("two", For("a", seconds: 60), default);
            await cluster.PassAsync(s_moment);

            _ = there.Locks.AcquireAsync("one", For("b", seconds: 5), default);
            await cluster.PassAsync(s_moment);

            Assert.Equal(["a", "b"], Assert.Single((await here.Locks.GetWaitsAsync(_ => true, default)).Deadlocks).Skip(1).Order());
            Assert.False(first.IsCompleted);
        });

    [Fact]
    public Task Plain_queue_is_not_reported_as_a_deadlock() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("one", For("a"), default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("two", For("b"), default));
            Task<AcquireResult> same = instance.Locks.AcquireAsync("one", For("a", seconds: 60), default);
            Task<AcquireResult> other = instance.Locks.AcquireAsync("one", For("b", seconds: 60), default);
            await cluster.PassAsync(s_moment);

            AcquireResult refused = await instance.Locks.AcquireAsync("one", For("b", seconds: 1), default);
            WaitGraph graph = await instance.Locks.GetWaitsAsync(_ => true, default);

            Assert.IsType<AcquireResult.Held>(refused);
            Assert.Empty(graph.Deadlocks);
            Assert.Equal(
                ["a waits for a, who holds one", "b waits for a, who holds one", "b waits for a, who is before him for one"],
                graph.Waits.Select(wait =>
                    $"{wait.Waiter} waits for {wait.Blocker}, who {(wait.Holds ? "holds" : "is before him for")} {wait.Lock}"
                )
            );
            Assert.False(same.IsCompleted || other.IsCompleted);
        });

    /// <summary>Each letter is a request of a server whose threads share one owner name. The first request holds the lock.</summary>
    [Theory]
    [InlineData("aba")]
    [InlineData("abab")]
    [InlineData("caba")]
    [InlineData("cabcab")]
    public Task Threads_of_several_owners_that_queue_for_one_lock_are_not_reported_as_a_deadlock(string owners) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            Task<AcquireResult> last = null!;
            foreach ((int i, char owner) in owners.Index())
            {
                last = instance.Locks.AcquireAsync("one", For($"{owner}", seconds: i == owners.Length - 1 ? 5 : 60), default);
                await cluster.PassAsync(s_moment);
            }

            Assert.Empty((await instance.Locks.GetWaitsAsync(_ => true, default)).Deadlocks);
            Assert.IsType<AcquireResult.Held>(await last);
        });

    [Fact]
    public Task Deadlock_is_found_although_its_owners_also_have_other_requests_waiting() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            foreach (string request in (string[])["a one", "b two", "a one", "b two", "a two", "b one"])
            {
                _ = instance.Locks.AcquireAsync(request[2..], For(request[..1], seconds: 60), default);
                await cluster.PassAsync(s_moment);
            }

            WaitGraph graph = await instance.Locks.GetWaitsAsync(_ => true, default);

            Assert.Equal(["a", "b"], Assert.Single(graph.Deadlocks).Skip(1).Order());
        });

    [Fact]
    public Task Deadlock_through_an_earlier_waiter_is_detected() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("page", For("reader") with { Mode = LockMode.Shared }, default));
            Task<AcquireResult> writer = instance.Locks.AcquireAsync("page", For("writer", seconds: 60), default);
            await cluster.PassAsync(s_moment);
            Task<AcquireResult> again = instance.Locks.AcquireAsync(
                "page",
                For("reader", seconds: 5) with
                {
                    Mode = LockMode.Shared,
                },
                default
            );
            await cluster.PassAsync(s_moment);

            WaitGraph graph = await instance.Locks.GetWaitsAsync(_ => true, default);

            Assert.Equal(["reader", "writer"], Assert.Single(graph.Deadlocks).Skip(1).Order());
            Assert.IsType<AcquireResult.Held>(await again);
            Assert.False(writer.IsCompleted);
        });

    /// <summary>The second writer shares the first one's owner name. It must not hide that the first writer keeps the readers out.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task Deadlock_through_the_second_reader_behind_a_writer_is_detected_and_its_holders_are_measured(int writers) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.Start();
            await RequestAsync(
                cluster,
                instance,
                new("reader-1", "catalog", LockMode.Shared),
                new("reader-3", "index", LockMode.Exclusive)
            );
            await RequestAsync(cluster, instance, [.. Enumerable.Repeat(new Request("writer", "catalog", LockMode.Exclusive), writers)]);
            await RequestAsync(
                cluster,
                instance,
                new("reader-2", "catalog", LockMode.Shared),
                new("reader-3", "catalog", LockMode.Shared),
                new("reader-1", "index", LockMode.Exclusive)
            );

            WaitGraph graph = await instance.Locks.GetWaitsAsync(_ => true, default);

            Assert.Equal(["reader-1", "reader-2", "reader-3", "writer"], graph.Waits.Select(wait => wait.Waiter).Distinct().Order());
            Assert.Equal(["reader-1", "reader-3", "writer"], Assert.Single(graph.Deadlocks).Skip(1).Order());
            await cluster.PassAsync(TimeSpan.FromMinutes(3));
            IEnumerable<BlockingHolder> blocking = await instance.Locks.GetBlockingAsync(default);
            Assert.Equal(
                ["reader-1", "reader-3"],
                blocking.Where(holder => holder.Blocking.TotalMinutes > 1).Select(holder => holder.Owner).Order()
            );
        });

    /// <summary>Each letter is a request of a server whose threads share one owner name. Capitals are exclusive.</summary>
    [Theory]
    [InlineData("abAb")]
    [InlineData("aAa")]
    [InlineData("aBba")]
    [InlineData("abBAab")]
    public Task Reading_and_writing_threads_that_queue_for_one_lock_are_not_reported_as_a_deadlock(string owners) =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            foreach (char owner in owners)
            {
                LockMode mode = char.IsUpper(owner) ? LockMode.Exclusive : LockMode.Shared;
                await RequestAsync(cluster, instance, new Request($"{char.ToLowerInvariant(owner)}", "one", mode));
            }

            Assert.Empty((await instance.Locks.GetWaitsAsync(_ => true, default)).Deadlocks);
        });

    /// <summary>
    /// In the naive graph, a waiter waits for every incompatible request ahead of it, and a holder for every waiting request of its owner.
    /// </summary>
    [Fact]
    public Task Random_queues_have_the_waiters_and_deadlocks_of_a_naive_graph() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            int withDeadlock = 0;
            for (int seed = 0; seed < 60; seed++)
            {
                var random = new Random(seed);
                string prefix = $"{seed}-";
                Request[] requests =
                [
                    .. Enumerable
                        .Range(0, random.Next(8, 20))
                        .Select(_ => new Request(
                            $"{random.Next(7)}",
                            $"{prefix}{random.Next(3)}",
                            random.Next(3) == 0 ? LockMode.Exclusive : LockMode.Shared
                        ))
                        .DistinctBy(request => (request.Owner, request.Lock)),
                ];
                using var hangUp = new CancellationTokenSource();
                foreach (Request request in requests)
                {
                    _ = instance.Locks.AcquireAsync(
                        request.Lock,
                        For(request.Owner, seconds: 60) with
                        {
                            Mode = request.Mode,
                        },
                        hangUp.Token
                    );
                    await cluster.PassAsync(s_moment);
                }

                WaitGraph graph = await instance.Locks.GetWaitsAsync(name => name.StartsWith(prefix, StringComparison.Ordinal), default);

                Request[] waiting = Array.FindAll(requests, request => Ahead(request).Any());
                Assert.True(
                    waiting
                        .Select(request => (request.Owner, request.Lock))
                        .ToHashSet()
                        .SetEquals(graph.Waits.Select(wait => (wait.Waiter, wait.Lock))),
                    $"the waiters of seed {seed}"
                );
                HashSet<Request> stuck = [.. requests];
                while (stuck.FirstOrDefault(request => !WaitsFor(request).Any(stuck.Contains)) is { } finished)
                {
                    stuck.Remove(finished);
                }

                Assert.True(stuck.Count > 0 == graph.Deadlocks.Count > 0, $"the deadlocks of seed {seed}");
                withDeadlock += Math.Min(1, graph.Deadlocks.Count);
                await hangUp.CancelAsync();

                IEnumerable<Request> Ahead(Request request) =>
                    requests
                        .TakeWhile(other => other != request)
                        .Where(other => other.Lock == request.Lock && (other.Mode, request.Mode) is not (LockMode.Shared, LockMode.Shared));

                IEnumerable<Request> WaitsFor(Request request) =>
                    waiting.Contains(request) ? Ahead(request) : waiting.Where(other => other.Owner == request.Owner);
            }

            Assert.InRange(withDeadlock, 5, 55);
        });

    [Fact]
    public Task Owner_that_releases_before_waiting_for_the_next_lock_is_not_reported_as_deadlocked() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            // Many locks make reading the wait-for graph slow, so that owner "a" releases one lock and waits for the other in the middle of
            // the read. The graph can then show a cycle that never existed.
            await Task.WhenAll(
                Enumerable
                    .Range(0, 1_000)
                    .Select(i => TestInstances.GrantedAsync(instance.Locks.AcquireAsync($"a{i}", For("other"), default)))
            );
            for (int step = 0; step < 40; step++)
            {
                string one = $"one{step}";
                string two = $"two{step}";
                LeaseGrant first = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(one, For("a"), default));
                LeaseGrant second = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(two, For("b"), default));
                Task<AcquireResult> waiting = instance.Locks.AcquireAsync(one, For("b", seconds: 1), default);
                await cluster.PassAsync(s_moment);
                Task<WaitGraph> graph = instance.Locks.GetWaitsAsync(_ => true, default);
                await cluster.PassAsync(TimeSpan.FromMilliseconds(0.1 * step));

                await instance.Locks.ReleaseAsync(one, first.LeaseId);
                Task<AcquireResult> next = instance.Locks.AcquireAsync(two, For("a", seconds: 5), default);

                Assert.Empty((await graph).Deadlocks);
                await TestInstances.GrantedAsync(waiting);
                await instance.Locks.ReleaseAsync(two, second.LeaseId);
                await TestInstances.GrantedAsync(next);
            }
        });

    [Fact]
    public Task Lock_that_an_ACL_hides_is_left_out_of_the_graph() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            foreach (string name in (string[])["hidden", "visible"])
            {
                await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, For("a"), default));
                _ = instance.Locks.AcquireAsync(name, For("b", seconds: 60), default);
            }

            await cluster.PassAsync(s_moment);
            await cluster.Observer.AllowOnlyAsync("/lockservice/locks/hidden", Permissions.Write);

            Assert.Equal("visible", Assert.Single((await instance.Locks.GetWaitsAsync(_ => true, default)).Waits).Lock);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Cycle_that_ends_before_the_second_read_is_not_reported(bool waiterLeaves) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance reading = cluster.StartWithoutSweeps(network: network);
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("one", For("a"), default));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("two", For("b"), default));
            using var hangUp = new CancellationTokenSource();
            _ = instance.Locks.AcquireAsync("two", For("a", seconds: 60), hangUp.Token);
            _ = instance.Locks.AcquireAsync("one", For("b", seconds: 60), default);
            await cluster.PassAsync(s_moment);
            network.Latency = s_moment;
            TimeSpan sent = cluster.Now;
            Assert.Single((await reading.Locks.GetWaitsAsync(_ => true, default)).Deadlocks);
            TimeSpan duration = cluster.Now - sent;

            // End the cycle while the last read is on its way to ZooKeeper.
            Task<WaitGraph> graph = reading.Locks.GetWaitsAsync(_ => true, default);
            await cluster.PassAsync(duration - (1.5 * network.Latency));
            if (waiterLeaves)
            {
                await hangUp.CancelAsync();
            }
            else
            {
                Assert.True(await instance.Locks.ReleaseAsync("one", held.LeaseId));
            }

            Assert.Equal(2, (await graph).Waits.Count);
            Assert.Empty((await graph).Deadlocks);
        });

    [Fact]
    public Task Graph_is_truncated_after_10000_waits() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            AcquireOptions reader = For("reader") with { Mode = LockMode.Shared };
            await Task.WhenAll(
                Enumerable.Range(0, 100).Select(_ => TestInstances.GrantedAsync(instance.Locks.AcquireAsync("one", reader, default)))
            );
            _ = Enumerable.Range(0, 101).Select(_ => instance.Locks.AcquireAsync("one", For("writer", seconds: 60), default)).ToList();
            await cluster.PassAsync(s_moment);

            WaitGraph graph = await instance.Locks.GetWaitsAsync(_ => true, default);

            Assert.Equal((10_000, true), (graph.Waits.Count, graph.IsTruncated));
        });

    /// <summary>Sends the requests one after another. Each is granted, or waits for five minutes.</summary>
    private static async Task RequestAsync(VirtualCluster cluster, CoordinationInstance instance, params Request[] requests)
    {
        foreach (Request request in requests)
        {
            _ = instance.Locks.AcquireAsync(request.Lock, For(request.Owner, seconds: 300) with { Mode = request.Mode }, default);
            await cluster.PassAsync(s_moment);
        }
    }

    private static AcquireOptions For(string owner, int seconds = 0) =>
        new()
        {
            Owner = owner,
            Ttl = TimeSpan.FromMinutes(5),
            Wait = TimeSpan.FromSeconds(seconds),
        };

    private sealed record Request(string Owner, string Lock, LockMode Mode);
}
