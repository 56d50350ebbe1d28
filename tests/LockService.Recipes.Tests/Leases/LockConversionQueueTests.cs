using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Mode conversions in the pure grant logic.</summary>
public sealed class LockConversionQueueTests
{
    [Fact]
    public void Downgrade_also_grants_the_readers_at_the_front_of_the_queue()
    {
        LeaseDocument document = Holding("a", LockMode.Exclusive)
            .Enter(Waiting("b", LockMode.Shared))
            .Enter(Waiting("c", LockMode.Shared))
            .Enter(Waiting("d", LockMode.Exclusive))
            .Enter(Waiting("e", LockMode.Shared))
            .Advance();

        LeaseDocument converted = document.Enter(Converting("a", LockMode.Shared)).Advance().Convert("a-converts");

        Assert.Equal(["a", "b", "c"], converted.Holders.Select(holder => holder.Node));
        Assert.All(converted.Holders, holder => Assert.Equal((LockMode.Shared, 0), (holder.Mode, holder.Token)));
        Assert.Equal(["d", "e"], converted.Waiters.Select(waiter => waiter.Node));
    }

    [Fact]
    public void Upgrade_waits_for_the_other_holders_and_goes_before_all_waiters()
    {
        LeaseDocument document = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Waiting("c", LockMode.Exclusive))
            .Advance();

        document = document.Enter(Converting("a", LockMode.Exclusive)).Advance().Enter(Waiting("d", LockMode.Shared)).Advance();
        Assert.False(document.IsReadyFor("a-converts"));

        document = document.End(new LeaseEnd("b")).Advance();
        Assert.True(document.IsReadyFor("a-converts"));
        document = document.Convert("a-converts");
        Assert.Equal(("a", LockMode.Exclusive), (Assert.Single(document.Holders).Node, document.Holders[0].Mode));
        Assert.Equal(["c", "d"], document.Waiters.Select(waiter => waiter.Node));
    }

    [Fact]
    public void Only_the_upgrade_of_another_holder_counts_as_a_conflict()
    {
        LeaseDocument document = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Converting("a", LockMode.Exclusive))
            .Advance();

        Assert.True(document.IsConvertedBesides("b"));
        Assert.False(document.IsConvertedBesides("a"));
    }

    [Fact]
    public void Pending_upgrade_is_removed_when_its_lease_ends()
    {
        LeaseDocument document = Holding("a", LockMode.Shared)
            .Enter(Waiting("b", LockMode.Shared))
            .Advance()
            .Enter(Converting("a", LockMode.Exclusive))
            .Advance();

        Assert.Empty(document.End(new LeaseEnd("a")).Waiters);
    }

    private static LeaseDocument Holding(string node, LockMode mode) =>
        LeaseDocument.Empty with
        {
            Holders = [new Holder(node, node, mode) { Token = 7 }],
        };

    private static Waiter Waiting(string node, LockMode mode) =>
        new()
        {
            Node = node,
            Session = "here",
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
            MustClaim = true,
        };
}
