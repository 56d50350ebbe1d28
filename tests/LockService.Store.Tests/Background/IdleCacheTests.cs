using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Background;
using Xunit;

namespace LockService.Store.Tests.Background;

/// <summary>Tests when <see cref="IdleCache{T}"/> evicts the state of a resource.</summary>
public sealed class IdleCacheTests
{
    [Fact]
    public Task State_is_evicted_after_ten_minutes_without_a_use() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using var cache = new IdleCache<IdleState>(instance.Get<BackgroundWork>(), _ => new IdleState());
            cache.GetOrAdd("unused");
            cache.GetOrAdd("used");
            cache.GetOrAdd("busy").IsIdle = false;
            await cluster.PassAsync(TimeSpan.FromMinutes(9));
            cache.GetOrAdd("used");

            await cluster.PassAsync(TimeSpan.FromMinutes(2));

            Assert.Equal(["used", "busy"], ((string[])["unused", "used", "busy"]).Where(name => cache.Find(name) is not null));
        });

    private sealed class IdleState : IEvictable
    {
        public bool IsIdle { get; set; } = true;
    }
}
