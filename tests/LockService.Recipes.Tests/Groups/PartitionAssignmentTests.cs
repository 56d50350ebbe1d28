using Xunit;

namespace LockService.Recipes.Tests.Sharing;

/// <summary>The arithmetic of shared work, without any service around it: random members come, go, restart and ask in any order.</summary>
public sealed class PartitionAssignmentTests
{
    private static readonly IReadOnlyList<PartitionHold> s_nothing = [];

    [Fact]
    public void Whatever_members_do_each_partition_has_one_owner_and_tokens_rise()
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
    public void When_nothing_changes_any_more_all_is_shared_by_weight_after_two_rounds_and_then_stays()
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

            // Who has too much hears of it, gives it up, and then it is taken.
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
    public void A_member_that_comes_or_goes_moves_no_more_than_its_own_part(int partitions, int members)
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
    public void G3_members_that_come_and_go_while_others_hand_over_leave_most_of_the_work_alone()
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
    public void It_is_read_as_it_was_written()
    {
        var work = new Work(5) { Members = ["a", "b"] };
        work.Ask(["a"], sendsBack: false);
        work.Ask(["b", "a"], sendsBack: false);

        PartitionAssignment read = PartitionAssignment.Parse(work.PartitionAssignment.ToBytes());

        Assert.Equal(5, read.Partitions);
        Assert.Equal(work.PartitionAssignment.Shares.Select(Describe), read.Shares.Select(Describe));

        static string Describe(Share share) =>
            $"{share.Member} {share.Lease} {share.Weight}: {string.Join(' ', share.Held)} | {string.Join(' ', share.Revoked)}";
    }

    /// <summary>A group whose members ask, and what must hold after every step.</summary>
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
                        (NewShare(caller), sendsBack ? before.Find(Lease(caller))?.Share.Revoked ?? s_nothing : s_nothing)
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

            // Nobody is given what it has not asked for, and nothing is taken from a member that is there.
            Assert.All(before.Shares.Where(share => Members.Contains(share.Member) && !callers.Contains(share.Member)), share =>
                Assert.Contains(share, PartitionAssignment.Shares)
            );
        }

        private Share NewShare(string member) =>
            new()
            {
                Member = member,
                Lease = Lease(member),
                Weight = 1 + (member.Length % 3),
            };

        private string Lease(string member) => $"{member}/{_lives.GetValueOrDefault(member)}";
    }
}
