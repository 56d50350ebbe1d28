using LockService.Recipes.Groups;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>Stored lists fit into a znode even if their text takes 12 bytes for each character.</summary>
public sealed class EncodedSizeTests
{
    private const int MaxZnodeBytes = 1000 * 1024;

    private static readonly string s_owner = string.Concat(Enumerable.Repeat("🔒", 100));

    [Theory]
    [InlineData(LockMode.Exclusive)]
    [InlineData(LockMode.Shared)]
    public void Queue_is_full_before_its_holders_and_waiters_exceed_a_znode(LockMode mode)
    {
        LeaseDocument document = LeaseDocument.Empty;
        for (int i = 0; !document.IsFull; i++)
        {
            document = document.Enter(NewWaiter($"{i:D32}", mode)).Advance();
            document = document with { Holders = [.. document.Holders.Select(holder => holder with { Grant = null })] };
        }

        Assert.InRange(document.ToBytes().Length, LeaseDocument.MaxBytes / 2, MaxZnodeBytes);
    }

    [Fact]
    public void Assignment_of_a_full_group_fits_into_a_znode()
    {
        MemberAssignment[] members =
        [
            .. Enumerable
                .Range(0, GroupRecipe.MaxMembers)
                .Select(i => new MemberAssignment
                {
                    Member = $"{i:D4}{new string('+', 196)}",
                    Lease = $"{i:D32}",
                    Weight = 1,
                }),
        ];

        Assert.InRange(new PartitionAssignment(GroupRecipe.MaxPartitions, members).ToBytes().Length, 1, MaxZnodeBytes);
    }

    private static Waiter NewWaiter(string node, LockMode mode) =>
        new()
        {
            Node = node,
            Session = "session",
            Lease = new LeaseRecord
            {
                Owner = s_owner,
                Mode = mode,
                TtlMs = 30_000,
                Instance = "instance",
            },
        };
}
