using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Each request to ZooKeeper takes 20 ms, as it does if its servers are in several regions.</summary>
public sealed class DistantEnsembleTests
{
    [Fact]
    public Task Locks_that_instances_pass_to_one_another_do_not_all_wait_for_one_another() =>
        Scenario.PlayAsync(async site =>
        {
            const int locks = 64;
            TimeSpan end = TimeSpan.FromSeconds(30);
            Locks[] instances = [.. site.StartDistant(2, latencyMs: 10).Select(instance => instance.Locks)];
            int passed = 0;

            await Task.WhenAll(
                Enumerable
                    .Range(0, 2 * locks)
                    .Select(async caller =>
                    {
                        (Locks instance, string name) = (instances[caller % 2], $"lock-{caller / 2}");
                        while (site.Now < end)
                        {
                            LockGrant grant = await Instances.GrantedAsync(
                                instance.AcquireAsync(
                                    name,
                                    new AcquireOptions { Owner = $"caller-{caller}", Wait = TimeSpan.FromMinutes(1) },
                                    default
                                )
                            );
                            passed++;
                            await instance.ReleaseAsync(name, grant.LeaseId);
                        }
                    })
            );

            Assert.InRange(passed, 20_000, int.MaxValue);
        });

    [Fact]
    public Task Nobody_is_refused_who_changes_one_of_many_hot_counters() =>
        Scenario.PlayAsync(async site =>
        {
            const int counters = 64;
            TimeSpan end = TimeSpan.FromSeconds(20);
            Coordination[] instances = site.StartDistant(2, latencyMs: 10);
            int changes = 0;

            // A change that others prevent for too long throws.
            await Task.WhenAll(
                Enumerable
                    .Range(0, 4 * counters)
                    .Select(async caller =>
                    {
                        for (; site.Now < end; changes++)
                        {
                            await instances[caller % 2]
                                .Counters.IncrementAsync($"counter-{caller / 2 % counters}", new IncrementOptions(), default);
                        }
                    })
            );

            Assert.InRange(changes, 35_000, int.MaxValue);
        });

    [Fact]
    public Task A_lease_ends_in_time_while_instances_collide_at_its_lock_and_at_many_counters() =>
        Scenario.PlayAsync(async site =>
        {
            const int counters = 8;
            var ttl = TimeSpan.FromSeconds(1);
            TimeSpan end = TimeSpan.FromSeconds(40);
            Coordination[] instances = site.StartDistant(3, latencyMs: 10);
            var granted = new List<TimeSpan>();

            async Task CountAsync(int caller)
            {
                while (site.Now < end)
                {
                    await instances[caller % 3].Counters.IncrementAsync($"counter-{caller / 3}", new IncrementOptions(), default);
                }
            }

            // Nobody releases the lock. Who waits for a moment only keeps its queue changing.
            async Task AcquireAsync(int caller, TimeSpan wait)
            {
                while (site.Now < end)
                {
                    if (
                        await instances[caller % 3]
                            .Locks.AcquireAsync(
                                "lock",
                                new AcquireOptions
                                {
                                    Owner = $"caller-{caller}",
                                    Ttl = ttl,
                                    Wait = wait,
                                },
                                default
                            ) is AcquireResult.Granted
                    )
                    {
                        granted.Add(site.Now);
                    }
                }
            }

            await Task.WhenAll([
                .. Enumerable.Range(0, 3 * counters).Select(CountAsync),
                .. Enumerable
                    .Range(0, 6)
                    .Select(caller => AcquireAsync(caller, caller < 3 ? TimeSpan.FromMinutes(1) : TimeSpan.FromMilliseconds(300))),
            ]);

            double[] lateMs = [.. granted.Zip(granted.Skip(1), (one, next) => (next - one - ttl).TotalMilliseconds)];
            Assert.InRange(lateMs.Length, 20, int.MaxValue);
            Assert.All(lateMs, late => Assert.InRange(late, 0, 250));
        });
}
