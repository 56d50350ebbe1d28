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
            CoordinationInstance other = cluster.Start();
            List<LeaseAuditEvent> ended = [];
            other.Get<AuditEvents>().LeaseEnded += ended.Add;

            Assert.True(await other.Locks.ReleaseAsync("job", held.LeaseId));

            LeaseAuditEvent lease = Assert.Single(ended);
            Assert.Equal(
                new LeaseAuditEvent("locks", "job", "stuck", held.FencingToken, LeaseEndReason.Released, lease.GrantedAt, lease.EndZxid),
                lease
            );
            Assert.InRange((cluster.Clock.GetUtcNow() - lease.GrantedAt).TotalMinutes, 20, 20.1);
        });

    [Fact]
    public Task End_at_the_maximum_hold_time_is_distinguished_from_an_earlier_expiry() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            Dictionary<string, LeaseEndReason> endings = [];
            instance.Get<AuditEvents>().LeaseEnded += lease => endings.Add(lease.Name, lease.Reason);
            AcquireOptions limited = s_holder with { Ttl = TimeSpan.FromSeconds(10), MaxHold = TimeSpan.FromSeconds(15) };
            await instance.Locks.AcquireAsync("crashed", limited, default);
            await instance.Locks.AcquireAsync("long-ttl", limited with { Ttl = TimeSpan.FromHours(1) }, default);
            LeaseGrant held = Assert.IsType<AcquireResult.Granted>(await instance.Locks.AcquireAsync("renewed", limited, default)).Grant;

            await cluster.PassAsync(TimeSpan.FromSeconds(7));
            Assert.NotNull(await instance.Locks.RenewAsync("renewed", held.LeaseId, null, default));
            await cluster.PassAsync(TimeSpan.FromSeconds(15));

            Assert.Equal(LeaseEndReason.Expired, endings["crashed"]);
            Assert.Equal(LeaseEndReason.MaxHold, endings["long-ttl"]);
            Assert.Equal(LeaseEndReason.MaxHold, endings["renewed"]);
        });
}
