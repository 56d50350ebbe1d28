using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using LockService.Client;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Directed;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// Keeps a hot standby waiting at every instance, and records how long its lock stays free after the holder's release. A standby uses the
/// .NET client, because failover needs both the service and the client to do their part.
/// </summary>
internal sealed class StandbyWorkload(FaultCluster cluster, long start) : IWorkload
{
    private static readonly TimeSpan s_hold = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<string, Vacancy> _vacancies = new();

    public string Name => "standbys";

    public long Operations => _vacancies.Count;

    public IReadOnlyDictionary<string, int> Unknown { get; } = new Dictionary<string, int>();

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(start);

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await Task.WhenAll(cluster.Instances.Select(RepeatAsync));

        async Task RepeatAsync(Instance first)
        {
            Instance fallback = cluster.Instances[(first.Number + 1) % cluster.Instances.Count];
            while (!stop.IsCancellationRequested)
            {
                await HandOverAsync(first, fallback, _ => Nemesis.HoldAsync(s_hold, stop), grace.Over);
            }
        }
    }

    public Task<bool> HasSettledAsync() => Task.FromResult(true);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [ProgressChecker.Check(_vacancies.Values, faults.Writes, [.. faults.Faults.Select(fault => fault.Began)])];

    /// <summary>Passes a new lock from a holder to a standby.</summary>
    /// <param name="first">The instance at which the standby begins to wait.</param>
    /// <param name="fallback">The other instance that the standby knows. The holder uses only this one.</param>
    /// <param name="hold">Gets the lock's path, and completes when the holder is to release the lock.</param>
    /// <param name="giveUp">Ends the standby's wait.</param>
    internal async Task HandOverAsync(Instance first, Instance fallback, Func<string, Task> hold, CancellationToken giveUp)
    {
        string name = $"standby-{Guid.NewGuid():N}";
        string path = $"/v1/locks/{name}";
        var holder = new Requests(fallback);
        Reply lease = await holder.PostAsync($"{path}/acquire", new { ttlMs = 600_000 });
        Task<TimeSpan?> granted = StandByAsync(name, first, fallback, giveUp);
        await hold(path);
        await holder.EndAsync($"{path}/release", lease);

        var vacancy = new Vacancy(name, fallback.Number, Released: Now, Granted: null);
        _vacancies[name] = vacancy;
        _vacancies[name] = vacancy with { Granted = await granted };
    }

    /// <returns>The time of the grant, or null if the standby gave up.</returns>
    private async Task<TimeSpan?> StandByAsync(string name, Instance first, Instance fallback, CancellationToken giveUp)
    {
        // The client chooses between its URLs by a hash. Whichever it tries first is connected to the first instance.
        DnsEndPoint? chosen = null;
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (context, cancellationToken) =>
            {
                chosen ??= context.DnsEndPoint;
                Instance target = chosen.Equals(context.DnsEndPoint) ? first : fallback;
                var connection = new TcpClient();
                await connection.ConnectAsync(IPAddress.Loopback, target.Front.Port, cancellationToken);
                return connection.GetStream();
            },
        };
        await using var client = new LockServiceClient(
            new LockServiceOptions
            {
                Url = first.Http.BaseAddress!,
                OtherUrls = [fallback.Http.BaseAddress!],
                Handler = handler,
            }
        );
        try
        {
            await using LockHandle handle = await client.Locks.AcquireAsync(name, new() { Wait = Timeout.InfiniteTimeSpan }, giveUp);
            return Now;
        }
        catch (OperationCanceledException) when (giveUp.IsCancellationRequested)
        {
            return null;
        }
    }
}
