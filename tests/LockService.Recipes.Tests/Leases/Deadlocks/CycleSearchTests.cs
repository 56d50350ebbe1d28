using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Deadlocks;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Deadlocks;

/// <summary>Tests <see cref="CycleSearch"/> against a brute-force implementation, and on a large graph.</summary>
public sealed class CycleSearchTests
{
    [Fact]
    public void A_deadlock_is_found_if_and_only_if_there_is_one()
    {
        int withDeadlock = 0;
        for (int seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            int owners = random.Next(2, 9);
            (int From, int To)[] waits =
            [
                .. Enumerable.Range(0, random.Next(1, 12)).Select(_ => (random.Next(owners), random.Next(owners))),
            ];
            var deadlocks = new CycleSearch([.. waits.Select(wait => Edge(wait.From, wait.To))]);
            bool[] caught = [.. Enumerable.Range(0, owners).Select(owner => IsCaught(owner, waits))];

            List<IReadOnlyList<WaitEdge>> found = [.. deadlocks.FindAll()];

            Assert.True(caught.Contains(true) == found.Count > 0, $"seed {seed}");
            withDeadlock += found.Count > 0 ? 1 : 0;
            foreach (IReadOnlyList<WaitEdge> deadlock in found)
            {
                Assert.Equal(
                    deadlock.Select(edge => edge.Wait.Blocker),
                    deadlock.Skip(1).Append(deadlock[0]).Select(edge => edge.Wait.Waiter)
                );
            }
        }

        Assert.InRange(withDeadlock, 200, 1_800);
    }

    [Fact]
    public void Queue_of_100000_waiters_is_searched_without_overflowing_the_stack()
    {
        const int length = 100_000;
        IEnumerable<WaitEdge> queue = Enumerable.Range(1, length).Select(i => Edge(i, i - 1));

        Assert.Empty(new CycleSearch([.. queue]).FindAll());
        Assert.Equal(length + 1, Assert.Single(new CycleSearch([.. queue, Edge(0, length)]).FindAll()).Count);
    }

    /// <summary>Whether an owner is on a wait cycle that includes at least one other owner.</summary>
    private static bool IsCaught(int owner, (int From, int To)[] waits)
    {
        HashSet<int> reached = [.. waits.Where(wait => wait.From == owner && wait.To != owner).Select(wait => wait.To)];
        int before;
        do
        {
            before = reached.Count;
            reached.UnionWith([.. waits.Where(wait => reached.Contains(wait.From) && wait.From != owner).Select(wait => wait.To)]);
        } while (reached.Count > before);
        return reached.Contains(owner);
    }

    private static WaitEdge Edge(int from, int to) =>
        new("lock", "waiter", "holder", new LockWait("lock", $"{from}", $"{to}", true, TimeSpan.Zero));
}
