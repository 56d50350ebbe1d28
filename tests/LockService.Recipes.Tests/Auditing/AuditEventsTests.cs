using LockService.Recipes.Auditing;
using LockService.Recipes.Leases;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests.Auditing;

/// <summary>Tests what <see cref="AuditEvents"/> reports about a lease that has ended.</summary>
public sealed class AuditEventsTests
{
    private static readonly AcquireOptions s_holder = new() { Owner = "stuck", Ttl = TimeSpan.FromHours(1) };

    [Fact]
    public Task Instance_that_never_saw_a_lease_reports_its_end_with_the_time_of_its_grant() =>
        Scenario.RunAsync(async cluster =>
        {
            LeaseGrant held = Assert
                .IsType<AcquireResult.Granted>(await cluster.Start().Locks.AcquireAsync("job", s_holder, default))
                .Grant;
            await cluster.PassAsync(TimeSpan.FromMinutes(20));
            Coordination other = cluster.Start();
            List<EndedLease> ended = [];
            other.Get<AuditEvents>().LeaseEnded += ended.Add;

            Assert.True(await other.Locks.ReleaseAsync("job", held.LeaseId));

            EndedLease lease = Assert.Single(ended);
            Assert.Equal(new EndedLease("locks", "job", "stuck", held.FencingToken, LeaseEnding.Released, lease.GrantedAt), lease);
            Assert.InRange((cluster.Clock.GetUtcNow() - lease.GrantedAt).TotalMinutes, 20, 20.1);
        });
}
