using LockService.Client.Leasing;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary>The scheduling of renewals.</summary>
public sealed class RenewalsTests
{
    [Fact]
    public async Task Hung_renewal_does_not_delay_the_next_attempt()
    {
        var ttl = TimeSpan.FromSeconds(6);
        int requests = 0;
        using var renewals = new Renewals(RenewAsync, 1_000, LeaseClock.Instance, NullLogger.Instance);
        using var lease = new Lease("id", LeaseClock.Instance.GetTimestamp(), ttl, TimeSpan.Zero, LeaseClock.Instance);

        renewals.Add(lease, ttl, this);

        await Eventually.TrueAsync("the second request has renewed it", () => requests == 2 && lease.Remaining > ttl * 0.7);

        async Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, CancellationToken cancellationToken)
        {
            if (Interlocked.Increment(ref requests) == 1)
            {
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
            }

            return ids.ToDictionary(id => id, _ => (TimeSpan?)ttl);
        }
    }
}
