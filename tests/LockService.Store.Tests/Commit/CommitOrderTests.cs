using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Testing;
using Xunit;
using static LockService.Store.Tests.Commit.TestWrites;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests what must hold although <see cref="CommitPipelines"/> commits concurrent writes in any order.</summary>
public sealed class CommitOrderTests
{
    [Fact]
    public Task Requests_for_one_resource_keep_their_order_while_other_writes_occupy_the_pipelines() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.StartDistant(1, latencyMs: 10)[0];
            TimeSpan minute = TimeSpan.FromMinutes(1);
            var options = new AcquireOptions { Owner = "me", Wait = minute };
            LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", options, default));
            List<Task<AcquireResult>> waiters = [];
            List<Task<IncrementResult>> increments = [];
            List<Task> others = [];
            byte[][] bodies = [.. Enumerable.Range(0, 30).Select(i => new byte[] { (byte)i })];
            foreach (byte[] body in bodies)
            {
                waiters.Add(instance.Locks.AcquireAsync("l", options, default));
                increments.Add(instance.Counters.IncrementAsync("c", new IncrementOptions(), default));
                others.Add(instance.Queues.EnqueueAsync("q", [new NewMessage(body)], null, default));
                others.Add(instance.Get<CommitPipelines>().CommitAsync(Creation($"/{others.Count}"), default));
                await cluster.PassAsync(TimeSpan.FromMilliseconds(11));
            }

            await Task.WhenAll(others);
            Assert.Equal(Enumerable.Range(1, bodies.Length), (await Task.WhenAll(increments)).Select(result => (int)result.Value));
            IEnumerable<LeasedMessage> messages = await instance.Queues.DequeueAsync("q", bodies.Length, minute, minute, null, default);
            Assert.Equal(bodies, messages.Select(message => message.Body.ToArray()));
            foreach (Task<AcquireResult> waiter in waiters)
            {
                Assert.True(await instance.Locks.ReleaseAsync("l", grant.LeaseId));
                await cluster.PassAsync(TimeSpan.FromSeconds(0.2));
                Assert.True(waiter.IsCompleted, "Another waiter got the lock first.");
                grant = await TestInstances.GrantedAsync(waiter);
            }
        });

    [Theory]
    [InlineData(nameof(VirtualNetwork.DropNextReply))]
    [InlineData(nameof(VirtualNetwork.CutBeforeForwarding))]
    public Task Writes_of_one_version_in_different_pipelines_have_one_winner_after_a_connection_loss(string fault) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            CommitPipelines pipelines = instance.Get<CommitPipelines>();
            await Task.WhenAll(Enumerable.Range(0, 4).Select(i => pipelines.CommitAsync(Creation($"/{i}"), default)));
            network.Strike(fault, RequestKind.Multi);

            CommitResult[] results = await Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Select(i => pipelines.CommitAsync(new AtomicWrite("/0").SetData("/0", new[] { (byte)i }, 0), default))
            );

            Assert.False(network.IsFaultWaiting);
            int winner = (await cluster.Observer.GetDataAsync("/0"))!.Data.Span[0];
            Assert.Equal(Enumerable.Range(0, 4).Select(i => i == winner), results.Select(result => result.Committed));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Writes_to_a_queue_that_commit_after_their_deadline_lose_and_duplicate_no_message(bool losesConnection) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            TimeSpan minute = TimeSpan.FromMinutes(1);
            CoordinationInstance instance = cluster.Start(options => options with { StoreDeadline = TimeSpan.FromSeconds(0.5) }, network);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            QueueRecipe queues = instance.Queues;
            // The second enqueue caches the queue, so that later requests write without a read.
            await queues.EnqueueAsync("q", TestMessages.Bodies(0), default);
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            LeasedMessage leased = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, minute, default));
            await Task.WhenAll(Enumerable.Range(0, 4).Select(i => instance.Get<CommitPipelines>().CommitAsync(Creation($"/{i}"), default)));
            network.Stall(TimeSpan.FromSeconds(0.8), ProxyDirections.ToClient);
            Task enqueue = queues.EnqueueAsync("q", TestMessages.Bodies(2), default);
            Task ack = queues.AckAsync("q", [leased.LeaseId], default);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => enqueue);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() => ack);

            Task next = queues.EnqueueAsync("q", TestMessages.Bodies(3), default);
            if (losesConnection)
            {
                network.Cut();
            }

            await next;
            await cluster.PassAsync(TimeSpan.FromSeconds(3));
            Assert.Equal(
                [1, 2, 3],
                (await queues.DequeueAsync("q", 9, TimeSpan.Zero, minute, default)).Select(TestMessages.Number).Order()
            );
        });

    [Fact]
    public Task Writes_of_64_clients_are_still_batched() =>
        Scenario.RunAsync(async cluster =>
        {
            CommitPipelines pipelines = cluster.StartDistant(1, latencyMs: 2)[0].Get<CommitPipelines>();
            var zxids = new List<long>();

            await Task.WhenAll(
                Enumerable
                    .Range(0, 64)
                    .Select(async client =>
                    {
                        for (int i = 0; i < 20; i++)
                        {
                            await cluster.PassAsync(TimeSpan.FromMilliseconds(1 + ((client + i) % 3)));
                            zxids.Add((await pipelines.CommitAsync(Creation($"/{client}-{i}"), default)).Zxid);
                        }
                    })
            );

            Assert.InRange(zxids.Count / zxids.Distinct().Count(), 15, 64);
        });
}
