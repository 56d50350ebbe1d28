using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>One lock that callers of several instances want all the time, in virtual time.</summary>
public sealed class LockTurnTests
{
    private const int LatencyMs = 5;
    private static readonly AcquireOptions s_wait = new() { Owner = "holder", Wait = TimeSpan.FromMinutes(1) };

    [Fact]
    public Task An_instance_that_hands_over_without_a_break_lets_another_one_in_and_goes_on_as_soon_as_that_has_written() => Scenario.PlayAsync(async site =>
    {
        Coordination[] instances = site.StartDistant(2, LatencyMs);
        await site.PassAsync(TimeSpan.FromSeconds(1));
        var grants = new List<TimeSpan>();
        bool isOver = false;
        Task busy = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (!isOver)
            {
                await CycleAsync(instances[0]);
            }
        }));
        await site.PassAsync(TimeSpan.FromSeconds(1));
        grants.Clear();

        await CycleAsync(instances[1]);
        await site.PassAsync(TimeSpan.FromSeconds(1));
        isOver = true;
        await busy;

        // The other one reads and writes; this one hears of that, reads and writes. A pause of its whole length would be ten round trips.
        Assert.InRange(grants.Zip(grants.Skip(1), (one, next) => (next - one).TotalMilliseconds).Max(), 0, 7 * 2 * LatencyMs);

        async Task CycleAsync(Coordination instance)
        {
            LockGrant grant = await Instances.GrantedAsync(instance.Locks.AcquireAsync("a", s_wait, default));
            grants.Add(site.Now);
            await instance.Locks.ReleaseAsync("a", grant.LeaseId);
        }
    });
}
