using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Instances;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Common steps of scenarios on the queue "q".</summary>
internal static class QueueSteps
{
    internal static Task<IReadOnlyList<string>> PutAsync(QueueRecipe queues, params NewMessage[] messages) =>
        queues.EnqueueAsync("q", messages, null, default).IdsAsync();

    internal static Task ConfigureAsync(QueueRecipe queues, QueueSettings settings) =>
        queues.SetAsync("q", settings, StateCondition.None, null, default);

    /// <summary>Leases exactly <paramref name="count"/> messages, by default for an hour, and returns their lease ids.</summary>
    internal static async Task<string[]> LeaseAsync(QueueRecipe queues, int count = 1, TimeSpan? lease = null)
    {
        IReadOnlyList<LeasedMessage> messages = await queues.DequeueAsync(
            "q",
            count,
            TimeSpan.Zero,
            lease ?? TimeSpan.FromHours(1),
            default
        );
        Assert.Equal(count, messages.Count);
        return [.. messages.Select(message => message.LeaseId)];
    }

    /// <summary>Leases the ready messages for an hour, and returns their numbers.</summary>
    internal static async Task<List<int>> NumbersAsync(QueueRecipe queues, int max = 90) =>
        [.. (await queues.DequeueAsync("q", max, TimeSpan.Zero, TimeSpan.FromHours(1), default)).Select(TestMessages.Number)];

    internal static async Task<QueueTree> TreeAsync(VirtualCluster cluster) =>
        (await new QueueNodes(cluster.Observer, "q").TreeAsync())!.Value;

    /// <summary>Uses up the remaining numbers of the current segment of priority 0, as if their messages had been acknowledged.</summary>
    internal static async Task SkipToNextSegmentAsync(VirtualCluster cluster)
    {
        QueueTree tree = await TreeAsync(cluster);
        TailRecord tail = TailRecord.Parse((await cluster.Observer.GetDataAsync(tree.Tail))!.Data);
        long next = new MessageName(0, tail.Next[0], 0).Segment.End;
        await cluster.Observer.SetDataAsync(tree.Tail, (tail with { Next = [next, .. tail.Next.Skip(1)] }).ToBytes(), -1);
    }

    /// <summary>Advances the numbers of the first priorities by this many segments, as if their messages had been acknowledged long ago.</summary>
    internal static async Task SkipSegmentsAsync(VirtualCluster cluster, int priorities, double segments)
    {
        QueueTree tree = await TreeAsync(cluster);
        TailRecord tail = TailRecord.Parse((await cluster.Observer.GetDataAsync(tree.Tail))!.Data);
        long[] next =
        [
            .. tail.Next.Select((number, priority) => priority < priorities ? number + (long)(segments * SegmentName.Size) : number),
        ];
        await cluster.Observer.SetDataAsync(tree.Tail, (tail with { Next = next }).ToBytes(), -1);
    }

    /// <summary>Starts an instance with a shared clock but without sweeps, which would restore a lost timer. Dispose of it.</summary>
    internal static CoordinationInstance StartWithClock(VirtualCluster cluster, VirtualNetwork? network = null)
    {
        CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
        instance.Get<SharedClock>().Start(() => true);
        return instance;
    }

    /// <summary>
    /// Repeats a race between a slow and a fast instance, each time on a new queue. The race receives a pause that grows by half a round
    /// trip of the slow instance, so that the fast instance gets to act between any two of the slow instance's requests.
    /// </summary>
    internal static async Task RaceAsync(
        VirtualCluster cluster,
        int roundTrips,
        Func<CoordinationInstance, CoordinationInstance, TimeSpan, Task> race
    )
    {
        VirtualNetwork network = cluster.NewNetwork();
        network.Latency = TimeSpan.FromMilliseconds(20);
        await using CoordinationInstance fast = StartWithClock(cluster);
        await using CoordinationInstance slow = cluster.StartWithoutSweeps(network: network);
        slow.Get<SharedClock>().Start(() => false);
        await cluster.PassAsync(TimeSpan.FromSeconds(2));
        for (int step = 0; step < 2 * roundTrips; step++)
        {
            await race(slow, fast, step * network.Latency);
            await fast.Queues.RemoveAsync("q", StateCondition.None, null, default);

            // Let the removal finish, so that a sweep in the next race finds only one queue.
            await cluster.PassAsync(10 * network.Latency);
        }
    }
}
