using System.Net;
using System.Net.Sockets;
using LockService.Testing;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Workloads;
using LockService.ZooKeeper;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>
/// Checks that the system recovers after the faults have ended: all instances serve again, no holders or waiters remain, and no ephemeral
/// znodes, memory or file descriptors have leaked.
/// </summary>
internal sealed class Convergence(FaultCluster cluster, TimeProvider clock)
{
    /// <summary>
    /// The time within which every instance must be ready and acknowledge writes, excluding time in which ZooKeeper itself is unresponsive.
    /// </summary>
    private static readonly TimeSpan s_service = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time within which all leases must be gone after the clients have stopped. It allows twice the longest lease TTL or session
    /// timeout, plus one minute. The minute is the interval of the background sweep, which finds leases whose expiry no instance is
    /// tracking, for example after a crash.
    /// </summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(75);

    /// <summary>How long to keep waiting beyond these limits, so that the report can say how late the recovery was.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The factor by which an instance's memory and file descriptors may grow without counting as a leak. On top of that,
    /// <see cref="HandlesOfClients"/> allows for the clients' pooled connections, and <see cref="KeptKiB"/> for memory that the runtime
    /// retains after load.
    /// </summary>
    private const double Growth = 1.2;
    private const int HandlesOfClients = 60;
    private const long KeptKiB = 64 * 1024;

    private readonly List<string> _violations = [];
    private readonly Dictionary<string, double> _figures = [];

    /// <summary>
    /// Returns the violations and figures collected so far. They include the bugs that an instance has logged, because
    /// its clients see at most an unknown outcome, which the other checkers accept.
    /// </summary>
    internal CheckReport Report() => new("convergence", [.. _violations, .. cluster.Bugs], _figures);

    /// <summary>Undoes any remaining fault. This is a safety net, because every nemesis should have undone its own.</summary>
    internal async Task RepairAsync()
    {
        cluster.HealLinks();
        await (cluster.Ensemble?.RestoreAsync() ?? Task.CompletedTask);
        await Task.WhenAll(cluster.AllInstances.Where(instance => instance.Process is null).Select(instance => instance.StartAsync()));
    }

    /// <summary>Waits until every instance is ready and acknowledges a write.</summary>
    internal async Task ServeAgainAsync(StorePulse store)
    {
        long begin = clock.GetTimestamp();
        TimeSpan[] times = await Task.WhenAll(
            cluster.Instances.Select(async instance =>
            {
                await Eventually.TrueAsync(
                    $"instance {instance.Number} is ready",
                    () => AnswersAsync(instance, HttpMethod.Get, "/readyz"),
                    s_timeout
                );
                await Eventually.TrueAsync(
                    $"instance {instance.Number} writes",
                    () => AnswersAsync(instance, HttpMethod.Post, "/v1/counters/pulse/increment"),
                    s_timeout
                );
                return clock.GetElapsedTime(begin);
            })
        );
        Expect(
            "ready and writing again s",
            times.Max().TotalSeconds,
            (s_service + await store.SilentAsync(begin, times.Max())).TotalSeconds
        );
    }

    /// <summary>Waits until no holders, waiters or messages of the workloads remain.</summary>
    internal async Task SettleAsync(IReadOnlyList<IWorkload> workloads)
    {
        long begin = clock.GetTimestamp();
        await Task.WhenAll(
            workloads.Select(async workload =>
            {
                try
                {
                    await Eventually.TrueAsync($"nothing is left of {workload.Name}", workload.HasSettledAsync, s_timeout);
                }
                catch (TimeoutException e)
                {
                    lock (_violations)
                    {
                        _violations.Add(e.Message);
                    }
                }
            })
        );
        Expect("settled s", clock.GetElapsedTime(begin).TotalSeconds, s_settling.TotalSeconds);
    }

    /// <summary>Checks for leaked ephemeral znodes, memory and file descriptors.</summary>
    /// <param name="before">Each instance's footprint before the faults.</param>
    internal async Task LeaveNothingAsync(Footprint[] before)
    {
        string[] orphans = [];
        try
        {
            await Eventually.TrueAsync("no ephemeral node is left", async () => (orphans = await OrphansAsync()).Length == 0);
        }
        catch (TimeoutException)
        {
            _violations.AddRange(orphans.Select(path => $"An ephemeral node is left: {path}"));
        }

        foreach (Instance instance in cluster.Instances)
        {
            Footprint then = before[instance.Number];
            Footprint now = await SettledAsync(instance, then);
            _figures[$"instance {instance.Number} MiB before"] = then.ResidentKiB / 1024.0;
            _figures[$"instance {instance.Number} MiB after"] = now.ResidentKiB / 1024.0;
            _figures[$"instance {instance.Number} handles before"] = then.Handles;
            _figures[$"instance {instance.Number} handles after"] = now.Handles;
            if (HasGrown(then, now))
            {
                _violations.Add($"Instance {instance.Number} has grown from {then} to {now}.");
            }
        }
    }

    private static bool HasGrown(Footprint then, Footprint now) =>
        now.Handles > (then.Handles * Growth) + HandlesOfClients || now.ResidentKiB > (then.ResidentKiB * Growth) + KeptKiB;

    /// <summary>
    /// Waits until the instance's memory and file descriptor usage is back within the allowed growth, or until a timeout, and returns the
    /// last measurement. An immediate measurement could mistake idle connections for a leak, because clients close those only after a
    /// minute.
    /// </summary>
    private static async Task<Footprint> SettledAsync(Instance instance, Footprint then)
    {
        Footprint now = Footprint.Of(instance);
        try
        {
            await Eventually.TrueAsync(
                "the footprint is back to its earlier size",
                () => !HasGrown(then, now = Footprint.Of(instance)),
                s_timeout
            );
        }
        catch (TimeoutException)
        {
            // The caller reports the growth.
        }

        return now;
    }

    /// <summary>
    /// Returns the leaked ephemeral znodes. The service creates only two kinds: a child of <c>instances</c> that marks a live instance, and
    /// a child of <c>sessions</c> that the instance's waiters refer to. A child of <c>sessions</c> has leaked if its owning session has no
    /// child in <c>instances</c>, because it then belongs to no live instance.
    /// </summary>
    private async Task<string[]> OrphansAsync()
    {
        await using ZooKeeperClient client = cluster.Client();
        await client.WhenConnectedAsync();
        await client.SyncAsync("/");
        long?[] living = [.. (await OwnersAsync("/lockservice/instances")).Select(node => node.Session)];
        return [.. (await OwnersAsync("/lockservice/sessions")).Where(node => !living.Contains(node.Session)).Select(node => node.Path)];

        async Task<(string Path, long? Session)[]> OwnersAsync(string folder) =>
            await Task.WhenAll(
                ((await client.GetChildrenAsync(folder))?.Names ?? []).Select(async name =>
                    ($"{folder}/{name}", (await client.ExistsAsync($"{folder}/{name}"))?.EphemeralOwner)
                )
            );
    }

    private static async Task<bool> AnswersAsync(Instance instance, HttpMethod method, string path)
    {
        try
        {
            using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
            using HttpResponseMessage response = await instance.Http.SendAsync(request);
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return false;
        }
    }

    private void Expect(string name, double value, double most)
    {
        _figures[name] = value;
        if (value > most)
        {
            _violations.Add($"{name}: {value:0.0} instead of {most:0.0} at most.");
        }
    }
}
