using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Tests how <see cref="Deadline"/> rounds the remaining time.</summary>
public sealed class DeadlineTests
{
    [Fact]
    public void Remaining_time_is_rounded_up_so_that_waiting_for_it_reaches_the_deadline()
    {
        var clock = new FakeTimeProvider();
        Deadline deadline = Deadline.After(TimeSpan.FromMilliseconds(10), clock);
        clock.Advance(TimeSpan.FromMilliseconds(9.7));

        // A timer rounds a fraction of a millisecond down to zero, which would make a wait loop spin.
        Assert.Equal(TimeSpan.FromMilliseconds(1), deadline.Remaining(clock));
        clock.Advance(deadline.Remaining(clock));

        Assert.True(deadline.HasPassed(clock));
        Assert.Equal(TimeSpan.Zero, deadline.Remaining(clock));
    }
}
