using LockService.Recipes.Leases;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Who has a lock when its mode changes, decided in memory.</summary>
public sealed class LockConversionQueueTests
{
    [Fact]
    public void A_lock_that_becomes_shared_is_shared_by_those_who_wait_right_behind()
    {
        LeaseQueue queue = Holding("a", LockMode.Exclusive)
            .Enter(Waiting("b", LockMode.Shared))
            .Enter(Waiting("c", LockMode.Shared))
            .Enter(Waiting("d", LockMode.Exclusive))
            .Enter(Waiting("e", LockMode.Shared))
            .Advance();

        LeaseQueue converted = queue.Enter(Converting("a", LockMode.Shared)).Advance().Convert("a-converts");

        Assert.Equal(["a", "b", "c"], converted.Holders.Select(one => one.Node));
        Assert.All(converted.Holders, one => Assert.Equal((LockMode.Shared, 0), (one.Mode, one.Token)));
        Assert.Equal(["d", "e"], converted.Waiters.Select(one => one.Node));
    }

    [Fact]
    public void A_holder_that_wants_the_lock_alone_waits_for_the_others_and_before_all_who_wait()
    {
        LeaseQueue queue = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Waiting("c", LockMode.Exclusive))
            .Advance();

        queue = queue.Enter(Converting("a", LockMode.Exclusive)).Advance().Enter(Waiting("d", LockMode.Shared)).Advance();
        Assert.False(queue.IsReadyFor("a-converts"));

        queue = queue.End(new Ending("b")).Advance();
        Assert.True(queue.IsReadyFor("a-converts"));
        queue = queue.Convert("a-converts");
        Assert.Equal(("a", LockMode.Exclusive), (Assert.Single(queue.Holders).Node, queue.Holders[0].Mode));
        Assert.Equal(["c", "d"], queue.Waiters.Select(one => one.Node));
    }

    [Fact]
    public void Only_another_holders_conversion_is_in_the_way_of_one()
    {
        LeaseQueue queue = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Converting("a", LockMode.Exclusive))
            .Advance();

        Assert.True(queue.IsConvertedBesides("b"));
        Assert.False(queue.IsConvertedBesides("a"));
    }

    [Fact]
    public void Who_loses_the_lease_waits_for_its_conversion_no_more()
    {
        LeaseQueue queue = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Converting("a", LockMode.Exclusive))
            .Advance();

        Assert.Empty(queue.End(new Ending("a")).Waiters);
    }

    private static LeaseQueue Holding(string node, LockMode mode) =>
        LeaseQueue.Empty with
        {
            Holders = [new Holder(node, node, mode) { Token = 7 }],
        };

    private static Waiter Waiting(string node, LockMode mode) =>
        new()
        {
            Node = node,
            Place = "here",
            Lease = new LeaseRecord
            {
                Owner = node,
                Mode = mode,
                Instance = "i",
            },
        };

    private static Waiter Converting(string holder, LockMode mode) =>
        Waiting($"{holder}-converts", mode) with
        {
            Converts = holder,
            IsJoint = true,
        };
}
