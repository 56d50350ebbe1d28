using System.Globalization;
using System.Text.RegularExpressions;
using LockService.Testing;

namespace LockService.Benchmarks.Failover;

/// <summary>What each role of <see cref="FailoverClients"/> is doing at one instance, according to the instance's metrics.</summary>
/// <remarks>
/// Routing hashes the clients' random names, and nginx takes the instances in turn. In about one trial of twenty, all clients of some role
/// therefore reach the healthy instance. The fault does not affect them, and their cell would show a failover of no time.
/// </remarks>
/// <param name="Standbys">The requests that are waiting for a lock.</param>
/// <param name="Consumers">The requests that are waiting for a message.</param>
/// <param name="Watches">The GET requests in flight, other than the one for the metrics.</param>
/// <param name="Increments">The increments since the instance started.</param>
/// <param name="Grants">The grants since the instance started. Before the fault, only the holders get one.</param>
internal sealed record InstanceTraffic(long Standbys, long Consumers, long Watches, long Increments, long Grants)
{
    internal static async Task<InstanceTraffic> ReadAsync(ServiceProcess instance)
    {
        string metrics = await instance.Http.GetStringAsync("/metrics");
        return new InstanceTraffic(
            Standbys: Sum("lockservice_waiters", "for=\"leases\""),
            Consumers: Sum("lockservice_waiters", "for=\"messages\""),
            Watches: Sum("http_server_active_requests", "http_request_method=\"GET\"") - 1,
            Increments: Sum("http_server_request_duration_seconds_count", "/increment\""),
            Grants: Sum("lockservice_leases_wait_seconds_count", "kind=\"locks\"")
        );

        long Sum(string metric, string label) =>
            Regex
                .Matches(metrics, $$"""^{{metric}}\{.*{{label}}.*\} (?<value>\d+)""", RegexOptions.Multiline)
                .Sum(sample => long.Parse(sample.Groups["value"].Value, CultureInfo.InvariantCulture));
    }

    /// <summary>Whether the instance serves a client of every role.</summary>
    /// <param name="atStart">The traffic before the trial's clients started.</param>
    internal bool HasEveryRole(InstanceTraffic atStart) =>
        Standbys > 0 && Consumers > 0 && Watches > 0 && Increments > atStart.Increments && Grants > atStart.Grants;
}
