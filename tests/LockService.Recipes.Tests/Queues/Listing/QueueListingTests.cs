using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Listing;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Store.Reads;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Listing;

/// <summary>Tests how <see cref="QueueListing"/> lists queues.</summary>
public sealed class QueueListingTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TimeSpan s_lease = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task List_shows_the_same_state_as_reading_each_queue()
    {
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        one.Time.Start(() => true);
        await one.Queues.SetAsync("empty", new QueueSettings { MaxLength = 7 }, StateCondition.None, null, CancellationToken.None);
        await one.Queues.SetAsync("b", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, CancellationToken.None);
        await one.Queues.EnqueueAsync("b", TestMessages.Bodies(1, 2, 3, 4), CancellationToken.None);
        IReadOnlyList<LeasedMessage> leased = await one.Queues.DequeueAsync("b", 2, TimeSpan.Zero, s_lease, CancellationToken.None);
        await one.Queues.NackAsync("b", [leased[0].LeaseId], TimeSpan.Zero, CancellationToken.None);
        await one.Queues.EnqueueAsync(
            "b",
            [new NewMessage(TestMessages.Bodies(5)[0]) { Delay = TimeSpan.FromHours(1), Priority = 3 }],
            null,
            CancellationToken.None
        );
        await one.Queues.EnqueueAsync("a:1", TestMessages.Bodies(6), CancellationToken.None);

        Page<QueueState> page = await two.Queues.ListAsync("", "", 100, CancellationToken.None);

        Assert.Equal(["a:1", "b", "empty"], page.Items.Select(queue => queue.Name));
        Assert.Null(page.Next);
        Assert.Equal(
            new QueueState("b", new QueueSettings { MaxDeliveries = 1 })
            {
                Ready = 2,
                Leased = 1,
                Delayed = 1,
                DeadLettered = 1,
            },
            page.Items[1] with
            {
                AsOf = null,
                OldestAge = null,
                WithoutProgress = default,
            }
        );
        Assert.Equal([true, true, false], page.Items.Select(queue => queue.OldestAge is not null));
        Assert.Equivalent(await two.Queues.GetAsync("empty", CancellationToken.None), page.Items[2], strict: true);
    }

    [Fact]
    public async Task Pages_have_no_gaps_and_skip_entries_that_are_not_queues()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => instance.Queues.EnqueueAsync($"q{i:d2}", TestMessages.Bodies(i), CancellationToken.None))
        );
        foreach (int removed in Enumerable.Range(0, 5).Select(i => 4 * i))
        {
            Assert.Equal(
                RemoveResult.Removed,
                await instance.Queues.RemoveAsync($"q{removed:d2}", StateCondition.None, null, CancellationToken.None)
            );
        }

        await instance.Direct.CreateAsync("/lockservice/queues/q001", "somebody else's"u8.ToArray());
        QueueTree broken = (await new QueueNodes(instance.Direct, "q01").TreeAsync())!.Value;
        await instance.Direct.SetDataAsync(broken.Tail, "not ours"u8.ToArray(), -1);

        var seen = new List<string>();
        for (string? after = ""; after is not null; )
        {
            Page<QueueState> page = await instance.Queues.ListAsync("q", after, 3, CancellationToken.None);
            seen.AddRange(page.Items.Select(queue => queue.Name));
            Assert.Equal(page.Next is null ? 2 : 3, page.Items.Count);
            after = page.Next;
        }

        Assert.Equal(Enumerable.Range(2, 18).Where(i => i % 4 != 0).Select(i => $"q{i:d2}"), seen);
        Assert.Empty((await instance.Queues.ListAsync("r", "", 3, CancellationToken.None)).Items);
    }

    [Fact]
    public async Task Listing_100_queues_uses_batched_reads_and_one_exists_request_per_queue()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        const int all = 1_000;
        foreach (int[] some in Enumerable.Range(0, all).Chunk(100))
        {
            await Task.WhenAll(some.Select(i => instance.Queues.EnqueueAsync($"q{i:d3}", TestMessages.Bodies(i), CancellationToken.None)));
        }

        int before = instance.Proxy.Requests.Count;
        Page<QueueState> page = await instance.Queues.ListAsync("", "q499", 100, CancellationToken.None);

        ILookup<RequestKind, ProxiedRequest> took = instance.Proxy.Requests.Skip(before).ToLookup(request => request.Kind);
        Assert.Equal(Enumerable.Range(500, 100).Select(i => $"q{i:d3}"), page.Items.Select(queue => queue.Name));
        Assert.All(page.Items, queue => Assert.Equal(1, queue.Ready));
        Assert.Equal("q599", page.Next);
        Assert.True(took[RequestKind.MultiRead].Count() <= 30, $"it took {took[RequestKind.MultiRead].Count()} reads");
        // One stat read per queue finds the age of its oldest message without reading the body.
        Assert.Equal(page.Items.Count + 1, took[RequestKind.Exists].Count());
        Assert.Empty(took[RequestKind.GetChildren]);
        Assert.Empty(took[RequestKind.GetData]);
    }
}
