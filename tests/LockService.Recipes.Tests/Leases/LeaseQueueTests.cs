using LockService.Recipes.Leases;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>The decisions about who is next, in every order in which three callers of some priorities can come, fall silent, be heard from again, and go.</summary>
public sealed class LeaseQueueTests
{
    private const int Callers = 3;

    /// <summary>What each caller wants: a lock alone (0), with others (-1), or so many permits; and their priorities.</summary>
    public static IEnumerable<object[]> Wishes =>
        from a in s_wishes
        from b in s_wishes
        from c in s_wishes
        where a > 0 == b > 0 && b > 0 == c > 0
        from priorities in s_priorities
        select new object[] { a, b, c, priorities };

    private static readonly string[] s_priorities = ["000", "119"];

    private static readonly int[] s_wishes = [0, -1, 1, 2];

    [Theory]
    [MemberData(nameof(Wishes))]
    public void Every_order_keeps_the_rules(int a, int b, int c, string priorities)
    {
        Waiter[] callers = [.. ((int[])[a, b, c]).Select((wish, i) => Newcomer($"{i}", wish) with { Priority = priorities[i] - '0' })];
        LeaseQueue start = a > 0 ? new LeaseQueue { Limit = new PermitLimit(2, Members: null, IsSet: true) } : LeaseQueue.Empty;
        int ends = 0;
        Play(start, new Step[Callers], [], callers, ref ends);

        // 3 callers with 4 steps each.
        Assert.Equal(34_650, ends);
    }

    [Fact]
    public void One_who_waits_for_several_locks_is_called_and_keeps_out_whom_it_would_keep_out_as_a_holder()
    {
        LeaseQueue queue = LeaseQueue
            .Empty.Enter(Newcomer("joint", 0) with { IsJoint = true })
            .Advance()
            .Enter(Newcomer("late", -1))
            .Advance();

        Assert.Empty(queue.Holders);
        Assert.True(queue.IsReadyFor("joint"));
        Assert.False(queue.IsReadyFor("late"));
        Assert.Equal("joint", Assert.Single(queue.Take("joint").Advance().Holders).Node);
        Assert.Equal("late", Assert.Single(queue.Leave("joint").Advance().Holders).Node);
    }

    [Fact]
    public void A_named_successor_is_called_before_all_others_and_they_keep_their_order()
    {
        LeaseQueue queue = Held("old", "first", "named", "last").End(new Ending("old")).Name(one => one.Lease.Owner == "named").Advance();

        Assert.Empty(queue.Holders);
        Assert.True(queue.IsReadyFor("named"));
        Assert.Equal(["first", "named", "last"], queue.Waiters.Select(one => one.Node));
        Assert.Equal(["first", "last"], queue.Take("named").Advance().Waiters.Select(one => one.Node));
    }

    [Fact]
    public void During_a_lock_delay_nobody_has_the_lock()
    {
        var delay = new Holder("delay-1", "old", LockMode.Exclusive) { IsDelay = true };
        LeaseQueue queue = Held("old", "next").End(new Ending("old") { Delay = delay }).Advance();

        Assert.Equal("delay-1", Assert.Single(queue.Holders).Node);
        Assert.Equal("next", Assert.Single(queue.End(new Ending("delay-1")).Advance().Holders).Node);
    }

    [Fact]
    public void A_request_that_comes_again_has_one_place()
    {
        Waiter first = Newcomer("first", 0) with { Key = new("1/k", "") };
        Waiter again = Newcomer("again", 0) with { Key = new("1/k", "") };
        LeaseQueue queue = Held("old").Enter(first).Enter(Newcomer("other", 0));

        Assert.Equal(["again", "other"], queue.Pause("first", true).Enter(again).Waiters.Select(one => one.Node));
        Assert.Equal(["again", "other"], queue.Enter(again).Pause("first", true).Waiters.Select(one => one.Node));
        Assert.Equal(["other"], queue.Enter(again).End(new Ending("old")).Advance().Waiters.Select(one => one.Node));
    }

    [Fact]
    public void Members_of_a_pool_are_one_holders_each()
    {
        LeaseQueue queue = LeaseQueue.Empty.SetLimit(new PermitLimit(3, ["a", "b", "c"], IsSet: true));
        queue = queue.Enter(Newcomer("x", 2)).Enter(Newcomer("y", 1)).Enter(Newcomer("z", 1)).Advance();

        Assert.Equal(["a,b", "c"], queue.Holders.Select(one => string.Join(',', one.Members!)));
        Assert.Equal(["c", "a"], queue.End(new Ending("x")).Advance().Holders.Select(one => string.Join(',', one.Members!)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Who_has_waited_longest_is_served_after_nine_of_a_higher_priority(bool isJoint)
    {
        LeaseQueue queue = Held("old").Enter(Newcomer("long", 0) with { IsJoint = isJoint }).Enter(Newcomer("later", 0));
        var served = new List<string>();
        for (int i = 0; i < 25; i++)
        {
            // There are always two of them.
            queue = queue
                .Enter(Newcomer($"high {2 * i}", 0) with { Priority = 1 + (i % 9) })
                .Enter(Newcomer($"high {(2 * i) + 1}", 0) with { Priority = 9 });
            queue = queue.End(new Ending(queue.Holders[0].Node)).Advance();
            queue = queue.IsReadyFor("long") ? queue.Take("long") : queue;
            served.Add(Assert.Single(queue.Holders).Node);
        }

        Assert.Equal((9, 19), (served.IndexOf("long"), served.IndexOf("later")));
        Assert.Equal(["high 0", "high 2"], queue.Waiters.Take(2).Select(one => one.Node));
    }

    [Fact]
    public void Several_turns_of_one_write_count_one_by_one()
    {
        LeaseQueue queue = LeaseQueue
            .Empty.SetLimit(new PermitLimit(12, Members: null, IsSet: true))
            .Enter(Newcomer("all", 12))
            .Advance()
            .Enter(Newcomer("low", 1));
        queue = Enumerable.Range(0, 20).Aggregate(queue, (line, i) => line.Enter(Newcomer($"high {i}", 1) with { Priority = 5 }));

        queue = queue.End(new Ending("all")).Advance();

        Assert.Equal("low", queue.Holders[PriorityOrder.MaxOvertakings].Node);
        Assert.Equal(12, queue.Holders.Length);
        Assert.Equal(0, queue.Overtakings);
    }

    [Fact]
    public void Callers_of_one_priority_stand_in_the_order_in_which_they_came_whatever_has_gone_before_them()
    {
        Waiter[] waiters = [.. Enumerable.Range(0, 40).Select(i => Newcomer($"{i}", 0) with { Priority = i * 7 % 3, IsPaused = false })];

        foreach (int overtakings in Enumerable.Range(0, PriorityOrder.MaxOvertakings + 1))
        {
            IReadOnlyList<Waiter> order = PriorityOrder.Of(waiters, overtakings);
            Assert.Equal(waiters.Length, order.Count);
            Assert.All(waiters.GroupBy(one => one.Priority), equal =>
                Assert.Equal(equal.Select(one => one.Node), order.Where(one => one.Priority == equal.Key).Select(one => one.Node))
            );
        }
    }

    [Fact]
    public void Who_asks_for_nothing_special_takes_no_more_room_than_before()
    {
        string written = System.Text.Encoding.UTF8.GetString(Held("old", "next").ToBytes());

        Assert.Equal(
            ["holders", "waiters"],
            System.Text.Json.JsonDocument.Parse(written).RootElement.EnumerateObject().Select(member => member.Name)
        );
        Assert.DoesNotContain("priority", written, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("held", written, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("hold", written.Replace("holders", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void It_is_read_as_it_was_written()
    {
        LeaseQueue queue = Held("old", "next") with
        {
            Value = "{\"a\":1}",
            Keeper = "kept-1",
            Limit = new PermitLimit(2, ["a", "b"], IsSet: true, 7),
        };

        Assert.Equal(queue.ToBytes(), LeaseQueue.Parse(queue.ToBytes())!.ToBytes());
        Assert.Null(LeaseQueue.Parse("something else"u8.ToArray()));
    }

    private static void Play(LeaseQueue queue, Step[] steps, List<string> came, Waiter[] callers, ref int ends)
    {
        bool isOver = true;
        for (int caller = 0; caller < Callers; caller++)
        {
            if (steps[caller] == Step.Gone)
            {
                continue;
            }

            isOver = false;
            Step[] next = [.. steps];
            next[caller]++;
            string node = $"{caller}";
            bool held = queue.HolderOf(node) is not null;
            LeaseQueue after = (
                next[caller] switch
                {
                    Step.Here => queue.Enter(callers[caller]),
                    Step.Silent => queue.Pause(node, true),
                    Step.Heard => queue.Pause(node, false),
                    _ => held ? queue.End(new Ending(node)) : queue.Leave(node),
                }
            ).Advance();
            List<string> order = next[caller] == Step.Here ? [.. came, node] : came;
            AssertRules(queue, after, order);
            Play(after, next, order, callers, ref ends);
        }

        if (isOver)
        {
            Assert.Empty(queue.Holders);
            Assert.Empty(queue.Waiters);
            ends++;
        }
    }

    private static void AssertRules(LeaseQueue before, LeaseQueue after, List<string> came)
    {
        bool isAlone = after.Limit is null && after.Holders.Any(one => one.Mode == LockMode.Exclusive);
        Assert.True(!isAlone || after.Holders.Length == 1, "A lock has an exclusive holder and another one.");
        Assert.True(after.Held <= (after.Limit?.Permits ?? 0), "More permits are out than there are.");

        // The highest priority first, and within each first come, first served: among those of whom signs of life are heard.
        Assert.Equal(came.Where(node => after.Waiters.Any(one => one.Node == node)), after.Waiters.Select(one => one.Node));
        foreach (Waiter granted in after.Holders.Where(one => before.HolderOf(one.Node) is null).Select(one => one.Grant!))
        {
            Assert.All(after.Waiters.Where(one => !one.IsPaused), waiter =>
                Assert.True(
                    waiter.Priority < granted.Priority
                        || (waiter.Priority == granted.Priority && came.IndexOf(waiter.Node) > came.IndexOf(granted.Node)),
                    "Somebody was overtaken."
                )
            );
        }

        // Nobody waits who could have it.
        if (after.InTurn.FirstOrDefault(one => !one.IsPaused) is { } first)
        {
            bool fits = after.Limit is { } limit
                ? after.Held + first.Lease.Permits <= limit.Permits
                : after.Holders.Length == 0 || (first.Lease.Mode == LockMode.Shared && !isAlone);
            Assert.False(fits, "The first one could have it.");
        }
    }

    private static LeaseQueue Held(string holder, params string[] waiting) =>
        waiting.Aggregate(LeaseQueue.Empty.Enter(Newcomer(holder, 0)).Advance(), (queue, node) => queue.Enter(Newcomer(node, 0)).Advance());

    private static Waiter Newcomer(string node, int wish) =>
        new()
        {
            Node = node,
            Place = "here",
            Lease = new LeaseRecord
            {
                Owner = node,
                Instance = "one",
                TtlMs = 1_000,
                Mode = wish < 0 ? LockMode.Shared : LockMode.Exclusive,
                Permits = Math.Max(0, wish),
            },
        };

    private enum Step
    {
        Away,
        Here,
        Silent,
        Heard,
        Gone,
    }
}
