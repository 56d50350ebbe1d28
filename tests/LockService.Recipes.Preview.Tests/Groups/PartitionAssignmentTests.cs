using System.Text;
using LockService.Recipes.Preview.Groups;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Groups;

/// <summary>
/// Tests <see cref="PartitionAssignment"/> as a pure function, with members that join, leave, restart and poll in random order.
/// </summary>
public sealed class PartitionAssignmentTests
{
    private const int MaxZnodeBytes = 1000 * 1024;

    private static readonly IReadOnlyList<OwnedPartition> s_noPartitions = [];

    [Fact]
    public void Each_partition_has_at_most_one_owner_and_tokens_increase_under_random_changes()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var group = new SimulatedGroup(random.Next(1, 40));
            for (int step = 0; step < 60; step++)
            {
                group.ChangeMembership(random);
                group.Poll([.. group.Members.Where(_ => random.Next(2) == 0)], releases: random.Next(3) > 0);
            }
        }
    }

    [Fact]
    public void Assignment_converges_to_the_weights_and_then_stays_stable()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var group = new SimulatedGroup(random.Next(1, 200));
            for (int step = 0; step < 20; step++)
            {
                group.ChangeMembership(random);
                group.Poll([.. group.Members.Where(_ => random.Next(2) == 0)], releases: true);
            }

            group.Members = [.. group.Members, "last"];

            // Rebalancing takes three rounds of polls. In the first, members learn which partitions to give up. In the second, they release
            // those partitions. In the third, the new owners receive them.
            for (int round = 0; round < 3; round++)
            {
                group.Poll([.. group.Members], releases: true);
            }

            PartitionAssignment settled = group.Assignment;
            group.Poll([.. group.Members], releases: true);

            Assert.Same(settled, group.Assignment);
            int weights = settled.Members.Sum(entry => entry.Weight);
            Assert.Equal(group.Partitions, settled.Members.Sum(entry => entry.Held.Count));
            Assert.All(settled.Members, entry =>
            {
                Assert.Empty(entry.Revoked);
                Assert.True(
                    Math.Abs(entry.Held.Count - ((double)group.Partitions * entry.Weight / weights)) < 1,
                    $"seed {seed}: {entry.Held.Count} of {group.Partitions}"
                );
            });
        }
    }

    [Theory]
    [InlineData(64, 4)]
    [InlineData(10, 3)]
    [InlineData(1_024, 500)]
    [InlineData(3, 5)]
    public void Join_or_leave_moves_only_the_partitions_of_that_member(int partitions, int members)
    {
        var group = new SimulatedGroup(partitions);
        Settle(Enumerable.Range(0, members).Select(i => $"m{i}"));
        Dictionary<int, string> before = Owners();

        Settle(group.Members.Append("new").ToArray());
        Dictionary<int, string> with = Owners();
        Settle(group.Members.Where(member => member != "m0").ToArray());
        Dictionary<int, string> without = Owners();

        Assert.True(before.Count(pair => with[pair.Key] != pair.Value) <= (partitions / (members + 1)) + 1);
        Assert.Equal(with.Count(pair => pair.Value == "m0"), with.Count(pair => without[pair.Key] != pair.Value));

        Dictionary<int, string> Owners() =>
            group
                .Assignment.Members.SelectMany(entry => entry.Held.Select(owned => (owned.Partition, entry.Member)))
                .ToDictionary(pair => pair.Partition, pair => pair.Member);

        void Settle(IEnumerable<string> names)
        {
            group.Members = [.. names];
            for (int round = 0; round < 3; round++)
            {
                group.Poll([.. group.Members], releases: true);
            }
        }
    }

    [Fact]
    public void Membership_churn_during_a_handover_leaves_most_partitions_assigned()
    {
        var group = new SimulatedGroup(100) { Members = ["a", "b", "c", "d"] };
        for (int round = 0; round < 3; round++)
        {
            group.Poll([.. group.Members], releases: true);
        }

        for (int i = 0; i < 50; i++)
        {
            group.Members = [.. group.Members.Take(4), $"visitor{i}"];
            group.Poll([$"visitor{i}"], releases: true);
            group.Poll(["a", "b", "c", "d"], releases: i % 2 == 0);

            Assert.True(
                group.Assignment.Members.Where(entry => entry.Member.Length == 1).Sum(entry => entry.Held.Count) >= 70,
                "Too many partitions of the stable members are revoked or unassigned."
            );
        }
    }

    [Fact]
    public void Assignment_survives_serialization()
    {
        var group = new SimulatedGroup(5) { Members = ["a", "b"] };
        group.Poll(["a"], releases: false);
        group.Poll(["b", "a"], releases: false);

        PartitionAssignment read = PartitionAssignment.Parse(group.Assignment.ToBytes());

        Assert.Equal(5, read.Partitions);
        Assert.Equal(group.Assignment.Members.Select(Describe), read.Members.Select(Describe));

        static string Describe(MemberAssignment entry) =>
            $"{entry.Member} {entry.Lease} {entry.Weight}: {string.Join(' ', entry.Held)} | {string.Join(' ', entry.Revoked)}";
    }

    [Fact]
    public void Stored_json_keeps_its_field_names()
    {
        const string stored = """
            {"partitions":2,"members":[{"member":"a","lease":"l","weight":3,"held":[{"p":0,"t":7}],"revoked":[{"p":1,"t":8}]}]}
            """;

        PartitionAssignment parsed = PartitionAssignment.Parse(Encoding.UTF8.GetBytes(stored));

        Assert.Equal(stored, Encoding.UTF8.GetString(parsed.ToBytes()));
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

    /// <summary>A simulated group that checks the invariants after every step.</summary>
    private sealed class SimulatedGroup(int partitions)
    {
        private readonly Dictionary<string, int> _restarts = [];
        private readonly Dictionary<int, (string Lease, long Token)> _lastOwners = [];
        private long _zxid = 1;
        private int _joinCount;

        internal int Partitions => partitions;

        internal string[] Members { get; set; } = [];

        internal PartitionAssignment Assignment { get; private set; } = new(partitions, []);

        internal void ChangeMembership(Random random)
        {
            switch (random.Next(4))
            {
                case 0:
                    Members = [.. Members, $"m{++_joinCount}"];
                    break;
                case 1 when Members.Length > 0:
                    Members = [.. Members.Skip(1)];
                    break;
                case 2 when Members.Length > 0:
                    _restarts[Members[^1]] = _restarts.GetValueOrDefault(Members[^1]) + 1;
                    break;
            }
        }

        internal void Poll(string[] callers, bool releases)
        {
            if (callers.Length == 0)
            {
                return;
            }

            PartitionAssignment before = Assignment;
            _zxid += 2;
            Assignment = before.Apply(
                [
                    .. callers.Select(caller =>
                        (NewEntry(caller), releases ? before.Find(Lease(caller))?.Member.Revoked ?? s_noPartitions : s_noPartitions)
                    ),
                ],
                member => Members.Contains(member),
                _zxid
            );
            AssertInvariants(before, callers);
        }

        private void AssertInvariants(PartitionAssignment before, string[] callers)
        {
            (int Partition, string Lease, long Token)[] owners =
            [
                .. Assignment.Members.SelectMany(entry =>
                    entry.Held.Concat(entry.Revoked).Select(owned => (owned.Partition, entry.Lease, owned.FencingToken))
                ),
            ];
            Assert.Distinct(owners.Select(owned => owned.Partition));
            foreach ((int partition, string lease, long token) in owners)
            {
                Assert.InRange(partition, 0, partitions - 1);
                if (_lastOwners.TryGetValue(partition, out (string Lease, long Token) last))
                {
                    Assert.True(
                        token > last.Token || (token == last.Token && lease == last.Lease),
                        "A partition was reassigned without a higher token."
                    );
                }

                _lastOwners[partition] = (lease, token);
            }

            // The partitions of live members that did not poll must be unchanged.
            Assert.All(before.Members.Where(entry => Members.Contains(entry.Member) && !callers.Contains(entry.Member)), entry =>
                Assert.Contains(entry, Assignment.Members)
            );
        }

        private MemberAssignment NewEntry(string member) =>
            new()
            {
                Member = member,
                Lease = Lease(member),
                Weight = 1 + (member.Length % 3),
            };

        private string Lease(string member) => $"{member}/{_restarts.GetValueOrDefault(member)}";
    }
}
