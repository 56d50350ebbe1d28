using LockService.Recipes.Groups;
using Xunit;

namespace LockService.Recipes.Tests.Groups;

/// <summary>The partition assignment as a pure function, with members that join, leave, restart and poll in random order.</summary>
public sealed class PartitionAssignmentTests
{
    private static readonly IReadOnlyList<PartitionHold> s_nothing = [];

    [Fact]
    public void Each_partition_has_at_most_one_owner_and_tokens_increase_under_random_changes()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var work = new Work(random.Next(1, 40));
            for (int step = 0; step < 60; step++)
            {
                work.Change(random);
                work.Ask([.. work.Members.Where(_ => random.Next(2) == 0)], sendsBack: random.Next(3) > 0);
            }
        }
    }

    [Fact]
    public void Assignment_converges_to_the_weights_and_then_stays_stable()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var work = new Work(random.Next(1, 200));
            for (int step = 0; step < 20; step++)
            {
                work.Change(random);
                work.Ask([.. work.Members.Where(_ => random.Next(2) == 0)], sendsBack: true);
            }

            work.Members = [.. work.Members, "last"];

            // Three rounds: the revocation is announced, the partitions are returned, and they are reassigned.
            for (int round = 0; round < 3; round++)
            {
                work.Ask([.. work.Members], sendsBack: true);
            }

            PartitionAssignment settled = work.PartitionAssignment;
            work.Ask([.. work.Members], sendsBack: true);

            Assert.Same(settled, work.PartitionAssignment);
            int weights = settled.Shares.Sum(share => share.Weight);
            Assert.Equal(work.Partitions, settled.Shares.Sum(share => share.Held.Count));
            Assert.All(settled.Shares, share =>
            {
                Assert.Empty(share.Revoked);
                Assert.True(
                    Math.Abs(share.Held.Count - ((double)work.Partitions * share.Weight / weights)) < 1,
                    $"seed {seed}: {share.Held.Count} of {work.Partitions}"
                );
            });
        }
    }

    [Theory]
    [InlineData(64, 4)]
    [InlineData(10, 3)]
    [InlineData(1_024, 500)]
    [InlineData(3, 5)]
    public void Join_or_leave_moves_only_the_share_of_that_member(int partitions, int members)
    {
        var work = new Work(partitions);
        Settle(Enumerable.Range(0, members).Select(i => $"m{i}"));
        Dictionary<int, string> before = Owners();

        Settle(work.Members.Append("new").ToArray());
        Dictionary<int, string> with = Owners();
        Settle(work.Members.Where(member => member != "m0").ToArray());
        Dictionary<int, string> without = Owners();

        Assert.True(before.Count(one => with[one.Key] != one.Value) <= (partitions / (members + 1)) + 1);
        Assert.Equal(with.Count(one => one.Value == "m0"), with.Count(one => without[one.Key] != one.Value));

        Dictionary<int, string> Owners() =>
            work
                .PartitionAssignment.Shares.SelectMany(share => share.Held.Select(hold => (hold.Partition, share.Member)))
                .ToDictionary(one => one.Partition, one => one.Member);

        void Settle(IEnumerable<string> present)
        {
            work.Members = [.. present];
            for (int round = 0; round < 3; round++)
            {
                work.Ask([.. work.Members], sendsBack: true);
            }
        }
    }

    [Fact]
    public void Membership_churn_during_a_handover_leaves_most_partitions_assigned()
    {
        var work = new Work(100) { Members = ["a", "b", "c", "d"] };
        for (int round = 0; round < 3; round++)
        {
            work.Ask([.. work.Members], sendsBack: true);
        }

        for (int i = 0; i < 50; i++)
        {
            work.Members = [.. work.Members.Take(4), $"visitor{i}"];
            work.Ask([$"visitor{i}"], sendsBack: true);
            work.Ask(["a", "b", "c", "d"], sendsBack: i % 2 == 0);

            Assert.True(
                work.PartitionAssignment.Shares.Where(share => share.Member.Length == 1).Sum(share => share.Held.Count) >= 70,
                "they stand still"
            );
        }
    }

    [Fact]
    public void Assignment_survives_serialization()
    {
        var work = new Work(5) { Members = ["a", "b"] };
        work.Ask(["a"], sendsBack: false);
        work.Ask(["b", "a"], sendsBack: false);

        PartitionAssignment read = PartitionAssignment.Parse(work.PartitionAssignment.ToBytes());

        Assert.Equal(5, read.Partitions);
        Assert.Equal(work.PartitionAssignment.Shares.Select(Describe), read.Shares.Select(Describe));

        static string Describe(MemberAssignment share) =>
            $"{share.Member} {share.Lease} {share.Weight}: {string.Join(' ', share.Held)} | {string.Join(' ', share.Revoked)}";
    }

    /// <summary>A simulated group that checks the invariants after every step.</summary>
    private sealed class Work(int partitions)
    {
        private readonly Dictionary<string, int> _lives = [];
        private readonly Dictionary<int, (string Lease, long Token)> _last = [];
        private long _zxid = 1;
        private int _names;

        internal int Partitions => partitions;

        internal string[] Members { get; set; } = [];

        internal PartitionAssignment PartitionAssignment { get; private set; } = new(partitions, []);

        internal void Change(Random random)
        {
            switch (random.Next(4))
            {
                case 0:
                    Members = [.. Members, $"m{++_names}"];
                    break;
                case 1 when Members.Length > 0:
                    Members = [.. Members.Skip(1)];
                    break;
                case 2 when Members.Length > 0:
                    _lives[Members[^1]] = _lives.GetValueOrDefault(Members[^1]) + 1;
                    break;
            }
        }

        internal void Ask(string[] callers, bool sendsBack)
        {
            if (callers.Length == 0)
            {
                return;
            }

            PartitionAssignment before = PartitionAssignment;
            _zxid += 2;
            PartitionAssignment = before.Serve(
                [
                    .. callers.Select(caller =>
                        (NewShare(caller), sendsBack ? before.Find(Lease(caller))?.MemberAssignment.Revoked ?? s_nothing : s_nothing)
                    ),
                ],
                member => Members.Contains(member),
                _zxid
            );
            Check(before, callers);
        }

        private void Check(PartitionAssignment before, string[] callers)
        {
            (int Partition, string Lease, long Token)[] holds =
            [
                .. PartitionAssignment.Shares.SelectMany(share =>
                    share.Held.Concat(share.Revoked).Select(hold => (hold.Partition, share.Lease, hold.FencingToken))
                ),
            ];
            Assert.Distinct(holds.Select(hold => hold.Partition));
            foreach ((int partition, string lease, long token) in holds)
            {
                Assert.InRange(partition, 0, partitions - 1);
                if (_last.TryGetValue(partition, out (string Lease, long Token) last))
                {
                    Assert.True(token > last.Token || (token == last.Token && lease == last.Lease), "a token does not rise");
                }

                _last[partition] = (lease, token);
            }

            // The shares of live members that did not poll must be unchanged.
            Assert.All(before.Shares.Where(share => Members.Contains(share.Member) && !callers.Contains(share.Member)), share =>
                Assert.Contains(share, PartitionAssignment.Shares)
            );
        }

        private MemberAssignment NewShare(string member) =>
            new()
            {
                Member = member,
                Lease = Lease(member),
                Weight = 1 + (member.Length % 3),
            };

        private string Lease(string member) => $"{member}/{_lives.GetValueOrDefault(member)}";
    }
}
