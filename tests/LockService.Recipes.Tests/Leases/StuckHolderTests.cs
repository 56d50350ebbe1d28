using System.Diagnostics.Metrics;
using LockService.Recipes.Auditing;
using LockService.Recipes.Leases;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Leases;

/// <summary>What an operator learns about a stuck holder, when the requests reach different instances.</summary>
public sealed class StuckHolderTests
{
    private static readonly AcquireOptions s_holder = new() { Owner = "stuck", Ttl = TimeSpan.FromHours(1) };

    [Fact]
    public Task Longest_wait_grows_across_a_retry_at_another_instance_and_ends_with_the_grant() =>
        Scenario.RunAsync(async site =>
        {
            (Coordination one, Coordination other) = (site.Start(), site.Start());
            AcquireOptions waiter = s_holder with { Owner = "next", Wait = TimeSpan.FromMinutes(10) };
            LeaseGrant held = Assert.IsType<AcquireResult.Granted>(await one.Locks.AcquireAsync("job", s_holder, default)).Grant;
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4), site.Clock);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                one.Locks.AcquireAsync("job", waiter with { Key = TestKeys.Request("wait") }, timeout.Token)
            );

            Task<AcquireResult> retry = other.Locks.AcquireAsync("job", waiter with { Key = TestKeys.Request("wait") }, default);
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.InRange(LongestWait(other), 359, 361);
            Assert.Equal(0, LongestWait(one));
            Assert.True(await one.Locks.ReleaseAsync("job", held.LeaseId));
            Assert.IsType<AcquireResult.Granted>(await retry);
            Assert.Equal(0, LongestWait(other));
        });

    [Fact]
    public Task Instance_that_never_saw_a_lease_reports_its_end_with_the_time_of_its_grant() =>
        Scenario.RunAsync(async site =>
        {
            LeaseGrant held = Assert.IsType<AcquireResult.Granted>(await site.Start().Locks.AcquireAsync("job", s_holder, default)).Grant;
            await site.PassAsync(TimeSpan.FromMinutes(20));
            Coordination other = site.Start();
            List<EndedLease> ended = [];
            other.Get<AuditEvents>().LeaseEnded += ended.Add;

            Assert.True(await other.Locks.ReleaseAsync("job", held.LeaseId));

            EndedLease lease = Assert.Single(ended);
            Assert.Equal(new EndedLease("locks", "job", "stuck", held.FencingToken, LeaseEnding.Released, lease.GrantedAt), lease);
            Assert.InRange((site.Clock.GetUtcNow() - lease.GrantedAt).TotalMinutes, 20, 20.1);
        });

    private static double LongestWait(Coordination instance)
    {
        using var gauge = new MetricCollector<double>(instance.Get<Meter>(), "lockservice.leases.longest_wait");
        gauge.RecordObservableInstruments();
        return gauge.GetMeasurementSnapshot().Single(measured => Equals(measured.Tags["kind"], "locks")).Value;
    }
}
