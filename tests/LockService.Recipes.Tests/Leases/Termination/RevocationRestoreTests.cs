using LockService.Recipes.Hosting;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Termination;

/// <summary>Tests what <see cref="RestoredLeaseExpirer"/> does with the delay after a revoked lease.</summary>
public sealed class RevocationRestoreTests
{
    [Theory]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    public Task Restore_ends_the_rest_of_a_revoked_lease_but_not_its_lock_delay(bool hasStopped, int delayMinutes) =>
        Scenario.RunAsync(async cluster =>
        {
            var lease = new AcquireOptions
            {
                Owner = "me",
                Ttl = TimeSpan.FromDays(1),
                LockDelay = TimeSpan.FromMinutes(delayMinutes),
            };
            await using (CoordinationInstance stopped = cluster.Start())
            {
                await TestInstances.GrantedAsync(stopped.Locks.AcquireAsync("l", lease, default));
                await stopped.Locks.ForceReleaseAsync("l", new ForceReleaseOptions { Caller = "operator", HasStopped = hasStopped });
            }

            await RestoredLeaseExpirer.ExpireAsync(cluster.Options(), long.MaxValue, cluster.Clock, NullLoggerFactory.Instance, default);

            TimeSpan start = cluster.Now;
            AcquireResult result = await cluster.Start().Locks.AcquireAsync("l", lease with { Wait = TimeSpan.FromMinutes(2) }, default);
            Assert.IsType<AcquireResult.Granted>(result);
            Assert.InRange(cluster.Now - start, lease.LockDelay, lease.LockDelay + TimeSpan.FromSeconds(30));
        });
}
