using LockService.Store.Commit;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests for how long <see cref="RecentConflicts"/> remembers a resource, and how many it remembers.</summary>
public sealed class RecentConflictsTests
{
    [Fact]
    public void Resource_stops_being_contended_after_ten_seconds_without_a_conflict()
    {
        var clock = new FakeTimeProvider();
        var resources = new RecentConflicts(clock);
        resources.RecordConflict("r");
        resources.RecordConflict("r");
        Assert.False(resources.Contains("r"));

        resources.RecordConflict("r");
        Assert.True(resources.Contains("r"));
        Assert.False(resources.Contains("other"));

        clock.Advance(TimeSpan.FromSeconds(10));
        Assert.False(resources.Contains("r"));
        resources.RecordConflict("r");
        Assert.False(resources.Contains("r"));
    }

    [Fact]
    public void Memory_for_contended_resources_is_bounded()
    {
        var clock = new FakeTimeProvider();
        var resources = new RecentConflicts(clock);
        for (int i = 0; i < 3_000; i++)
        {
            resources.RecordConflict($"{i % 1_500}");
            resources.RecordConflict($"{i % 1_500}");
        }

        Assert.True(resources.Contains("0"));
        Assert.False(resources.Contains("1400"));
        clock.Advance(TimeSpan.FromMinutes(1));
        for (int i = 0; i < 3; i++)
        {
            resources.RecordConflict("1400");
        }

        Assert.True(resources.Contains("1400"));
    }
}
