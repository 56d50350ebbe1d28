using System.Buffers.Binary;
using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Cleanup;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;
using static LockService.Recipes.Tests.Queues.QueueSteps;
using static LockService.Recipes.Tests.Queues.TimedMessages;

namespace LockService.Recipes.Tests.Queues.Cleanup;

/// <summary>Tests that <see cref="QueueSweep"/> removes expired messages and deleted queues, and keeps the queues that exist.</summary>
public sealed class QueueSweepTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Deleted_queue_is_no_longer_referenced_in_memory() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default);
            string incarnation = Encoding.ASCII.GetString((await cluster.Observer.GetDataAsync("/lockservice/queues/q"))!.Data.Span);
            await cluster.PassAsync(TimeSpan.FromMinutes(1.1));
            Assert.Contains(incarnation, Reachable.From<string>(instance));

            Assert.Equal(RemoveResult.Removed, await instance.Queues.RemoveAsync("q", StateCondition.None, null, default));
            await cluster.PassAsync(TimeSpan.FromMinutes(2.1));

            Assert.DoesNotContain(incarnation, Reachable.From<string>(instance));
        });

    [Fact]
    public Task Expired_message_is_deleted_without_any_dequeue() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            await queues.EnqueueAsync(
                "q",
                [Message(1) with { TimeToLive = TimeSpan.FromMilliseconds(100) }, Message(2)],
                null,
                CancellationToken.None
            );

            // Allow two sweeps, because the TTL may not have expired at the first.
            await cluster.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(1, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Messages));
            Assert.Equal(
                2,
                TestMessages.Number(Assert.Single(await queues.DequeueAsync("q", 9, TimeSpan.Zero, s_lease, CancellationToken.None)))
            );
        });

    [Fact]
    public async Task Sweep_keeps_a_queue_whose_tail_a_lagging_server_reports_as_missing()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await PutAsync(instance.Queues, Message(1));
        Task rewritten = instance.Proxy.RewriteNextReply(AsNoNode, RequestKind.GetData);

        await instance.Get<QueueSweep>().SweepAsync(default);

        await Eventually.CompletesAsync("the tail was reported as missing", rewritten);
        Assert.Equal(1, await instance.Queue.CountAsync(QueueFolder.Messages));

        static byte[] AsNoNode(byte[] reply)
        {
            // A reply's header consists of the xid, the zxid and the error code.
            byte[] header = reply[..(sizeof(int) + sizeof(long) + sizeof(int))];
            BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(^sizeof(int)), (int)ErrorCode.NoNode);
            return header;
        }
    }

    [Fact]
    public Task Sweep_skips_a_deduplication_key_that_is_deleted_after_it_was_listed() =>
        Scenario.RunAsync(cluster => RaceAsync(cluster, roundTrips: 12, async (slow, fast, pause) =>
            {
                await PutAsync(fast.Queues, Message(1) with { DeduplicationKey = "k" });
                string key = Deduplication.PathOf(await TreeAsync(cluster), "k");

                Task sweep = slow.Get<QueueSweep>().SweepAsync(default);
                await cluster.PassAsync(pause);
                await cluster.Observer.DeleteAsync(key);

                Assert.Null(await Record.ExceptionAsync(() => sweep));
            }));
}
