using LockService.Api.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Access;

public sealed class CredentialEndTests
{
    [Theory]
    [InlineData(10, 10)]
    [InlineData(1_000_000, 60)]
    public void Stream_authenticated_by_a_token_ends_after_at_most_one_hour(int minutesLeft, int minutesUntilEnd)
    {
        var clock = new TimerClock();
        using ServiceProvider services = new ServiceCollection().AddSingleton<TimeProvider>(clock).BuildServiceProvider();
        var context = new DefaultHttpContext { RequestServices = services };

        CancellationToken end = Credential.EndOf(context, clock.GetUtcNow().AddMinutes(minutesLeft));

        Assert.True(end.CanBeCanceled);
        Assert.InRange(clock.Due, TimeSpan.FromMinutes(minutesUntilEnd), TimeSpan.FromMinutes(minutesUntilEnd) + Credential.Grace);
    }

    /// <summary>A frozen clock that records the due time of the last timer.</summary>
    private sealed class TimerClock : TimeProvider
    {
        internal TimeSpan Due { get; private set; }

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Due = dueTime;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
