using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Model;

/// <summary>
/// Tests the pure grant logic of <see cref="LeaseDocument"/>, in every order in which three clients can arrive, stop responding, respond
/// again and leave.
/// </summary>
public sealed class LeaseDocumentTests
{
    private const int Callers = 3;

    /// <summary>
    /// Theory data: the requests of the three clients (0 for an exclusive lock, -1 for a shared lock, or a number of semaphore permits).
    /// </summary>
    public static IEnumerable<object[]> Wishes =>
        from a in s_wishes
        from b in s_wishes
        from c in s_wishes
        where a > 0 == b > 0 && b > 0 == c > 0
        select new object[] { a, b, c };

    private static readonly int[] s_wishes = [0, -1, 1, 2];

    /// <summary>Tries every ordering of the clients' events, skipping any stored queue state that has already been explored.</summary>
    [Theory]
    [MemberData(nameof(Wishes))]
    public void Invariants_hold_in_every_event_order(int a, int b, int c) => CheckEveryOrder(a, b, c, explored: []);

    /// <summary>
    /// Tries every ordering of the clients' events without skipping any. This also covers the queue's in-memory fields, which can differ
    /// between two orderings that lead to the same stored state.
    /// </summary>
    [Theory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Wishes))]
    public void Invariants_hold_in_every_event_order_without_state_pruning(int a, int b, int c) => CheckEveryOrder(a, b, c, explored: null);

    [Fact]
    public void Lock_delay_blocks_grants_until_it_ends()
    {
        var delay = new Holder("delay-1", "old", LockMode.Exclusive) { IsDelay = true };
        LeaseDocument document = Held("old", "next").RemoveHolder(new HolderRemoval("old") { Delay = delay }).GrantToNextWaiters();

        Assert.Equal("delay-1", Assert.Single(document.Holders).Node);
        Assert.Equal("next", Assert.Single(document.RemoveHolder(new HolderRemoval("delay-1")).GrantToNextWaiters().Holders).Node);
    }

    [Fact]
    public void Retry_with_the_same_key_occupies_one_queue_position()
    {
        Waiter first = Newcomer("first", 0) with { Key = new("1/k", "") };
        Waiter again = Newcomer("again", 0) with { Key = new("1/k", "") };
        LeaseDocument document = Held("old").AddWaiter(first).AddWaiter(Newcomer("other", 0));

        Assert.Equal(["again", "other"], document.SetPaused("first", true).AddWaiter(again).Waiters.Select(waiter => waiter.Node));
        Assert.Equal(["again", "other"], document.AddWaiter(again).SetPaused("first", true).Waiters.Select(waiter => waiter.Node));
        Assert.NotNull(document.AddWaiter(again).SetPaused("first", false).WaiterOf("first"));
        Assert.Equal(
            ["other"],
            document.AddWaiter(again).RemoveHolder(new HolderRemoval("old")).GrantToNextWaiters().Waiters.Select(waiter => waiter.Node)
        );
    }

    [Fact]
    public void Default_options_are_omitted_from_the_stored_queue()
    {
        string written = System.Text.Encoding.UTF8.GetString(Held("old", "next").ToBytes());

        Assert.Equal(["holders", "waiters"], System.Text.Json.JsonElement.Parse(written).EnumerateObject().Select(member => member.Name));
        Assert.DoesNotContain("held", written, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("hold", written.Replace("holders", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void Queue_survives_serialization()
    {
        LeaseDocument document = Held("old", "next") with
        {
            Value = "{\"a\":1}",
            Placeholder = "idle-1",
            Limit = new PermitLimit(2, IsSet: true, 7),
        };

        Assert.Equal(document.ToBytes(), LeaseDocument.Parse(document.ToBytes())!.ToBytes());
        Assert.Null(LeaseDocument.Parse("something else"u8.ToArray()));
    }

    [Fact]
    public void Reader_waits_while_the_lock_has_the_maximum_number_of_holders()
    {
        Holder[] holders = [.. Enumerable.Range(1, LeaseDocument.MaxHolders - 1).Select(i => new Holder($"{i}", "", LockMode.Shared))];
        var document = new LeaseDocument { Holders = holders, Waiters = [Newcomer("last", -1), Newcomer("excess", -1)] };

        Assert.Equal("excess", Assert.Single(document.GrantToNextWaiters().Waiters).Node);
    }

    [Fact]
    public void One_write_grants_or_pauses_only_about_32_KiB_of_waiters()
    {
        var document = new LeaseDocument { Waiters = [.. Enumerable.Range(0, 5).Select(i => LargeReader($"{i}", 20_000))] };

        Assert.Equal(2, document.GrantToNextWaiters().Holders.Length);
        Assert.Equal(2, document.UpdatePauses(_ => true).UpdatePauses(_ => true).Waiters.Count(waiter => waiter.IsPaused));
    }

    [Theory]
    [InlineData(12_499, true)]
    [InlineData(12_500, false)]
    public void Retries_of_an_active_waiter_exceed_the_limit_on_waiters_by_at_most_a_quarter(int attempts, bool isAdmitted)
    {
        Waiter attempt = Newcomer("attempt", 0) with { Key = new("1/k", "") };
        var document = new LeaseDocument { Waiters = [.. Enumerable.Repeat(attempt, attempts)] };

        Assert.Equal(isAdmitted, document.HasCapacityFor(attempt));
    }

    [Fact]
    public void Raising_a_ttl_changes_no_other_holder_and_never_lowers_it()
    {
        LeaseDocument document = new LeaseDocument { Waiters = [Newcomer("a", -1), Newcomer("b", -1)] }.GrantToNextWaiters();

        Assert.Equal([5_000, 1_000], document.RaiseTtl("a", 5_000).RaiseTtl("a", 2_000).Holders.Select(holder => holder.TtlMs));
    }

    private static void CheckEveryOrder(int a, int b, int c, Dictionary<string, int>? explored)
    {
        Waiter[] callers = [.. ((int[])[a, b, c]).Select((wish, i) => Newcomer($"{i}", wish))];
        LeaseDocument start = a > 0 ? new LeaseDocument { Limit = new PermitLimit(2, IsSet: true) } : LeaseDocument.Empty;

        // The number of interleavings of 3 clients with 4 steps each.
        Assert.Equal(34_650, Explore(start, new Step[Callers], [], callers, explored));
    }

    /// <summary>Runs the remaining steps in every order and returns the number of orders.</summary>
    private static int Explore(LeaseDocument document, Step[] steps, List<string> came, Waiter[] callers, Dictionary<string, int>? explored)
    {
        string state = explored is null
            ? ""
            : $"{string.Join(',', steps)} {string.Join(',', came)} {Convert.ToBase64String(document.ToBytes())}";
        if (explored is not null && explored.TryGetValue(state, out int known))
        {
            return known;
        }

        int ends = 0;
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
            bool held = document.HolderOf(node) is not null;
            LeaseDocument after = (
                next[caller] switch
                {
                    Step.Here => document.AddWaiter(callers[caller]),
                    Step.Silent => document.SetPaused(node, true),
                    Step.Heard => document.SetPaused(node, false),
                    _ => held ? document.RemoveHolder(new HolderRemoval(node)) : document.RemoveWaiter(node),
                }
            ).GrantToNextWaiters();
            List<string> order = next[caller] == Step.Here ? [.. came, node] : came;
            AssertRules(document, after, order);
            ends += Explore(after, next, order, callers, explored);
        }

        if (isOver)
        {
            Assert.Empty(document.Holders);
            Assert.Empty(document.Waiters);
            ends++;
        }

        explored?.Add(state, ends);
        return ends;
    }

    private static void AssertRules(LeaseDocument before, LeaseDocument after, List<string> came)
    {
        bool isAlone = after.Limit is null && after.Holders.Any(holder => holder.Mode == LockMode.Exclusive);
        Assert.True(!isAlone || after.Holders.Length == 1, "A lock has an exclusive holder and another one.");
        Assert.True(after.HeldPermits <= (after.Limit?.Permits ?? 0), "More permits are out than there are.");

        // The queue lists the waiters in arrival order. A new holder must have arrived before every responsive waiter that is left.
        Assert.Equal(came.Where(node => after.Waiters.Any(waiter => waiter.Node == node)), after.Waiters.Select(waiter => waiter.Node));
        foreach (
            Waiter granted in after.Holders.Where(holder => before.HolderOf(holder.Node) is null).Select(holder => holder.PendingGrant!)
        )
        {
            Assert.All(after.Waiters.Where(waiter => !waiter.IsPaused), waiter =>
                Assert.True(came.IndexOf(waiter.Node) > came.IndexOf(granted.Node), "Somebody was overtaken.")
            );
        }

        // No waiter is left waiting if it could be granted.
        if (after.Waiters.FirstOrDefault(waiter => !waiter.IsPaused) is { } first)
        {
            bool fits = after.Limit is { } limit
                ? after.HeldPermits + first.Lease.Permits <= limit.Permits
                : after.Holders.Length == 0 || (first.Lease.Mode == LockMode.Shared && !isAlone);
            Assert.False(fits, "The first waiter could be granted.");
        }
    }

    private static LeaseDocument Held(string holder, params string[] waiting) =>
        waiting.Aggregate(LeaseDocument.Empty.AddWaiter(Newcomer(holder, 0)).GrantToNextWaiters(), (document, node) =>
            document.AddWaiter(Newcomer(node, 0)).GrantToNextWaiters()
        );

    private static Waiter Newcomer(string node, int wish) =>
        new()
        {
            Node = node,
            Session = "here",
            Lease = new LeaseRecord
            {
                Owner = node,
                Instance = "one",
                TtlMs = 1_000,
                Mode = wish < 0 ? LockMode.Shared : LockMode.Exclusive,
                Permits = Math.Max(0, wish),
            },
        };

    private static Waiter LargeReader(string node, int bytes)
    {
        Waiter reader = Newcomer(node, -1);
        return reader with { Lease = reader.Lease with { Value = new string('1', bytes) } };
    }

    private enum Step
    {
        Away,
        Here,
        Silent,
        Heard,
        Gone,
    }
}
