using System.Net;
using LockService.Testing.Histories;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>The single-lock workload. See <see cref="LockWorkload"/> for the clients' behaviour.</summary>
internal sealed class LockFaultWorkload : IWorkload
{
    /// <summary>
    /// The maximum fraction of waiters that the FIFO check may skip because faults left their outcome unknown. If it skipped more, the
    /// check would prove little.
    /// </summary>
    private const double MostExcluded = 0.5;

    private static readonly LockLoad s_load = new()
    {
        Workers = 48,
        Onlookers = 2,
        LooksEveryMs = 60,
        Locks = 24,
        ShortestTtlMs = 1_000,
        LongestTtlMs = 4_000,
        Renewing = 3,
        RenewingTwice = 4,
        Late = 10,
        Vanishing = 2,
    };

    private readonly ServiceCaller _caller;
    private readonly ServerLogs? _logs;
    private readonly LockHistory _history;
    private readonly LockWorkload _clients;

    internal LockFaultWorkload(ServiceCaller caller, ServerLogs? logs, long start, int seed)
    {
        _caller = caller;
        _logs = logs;
        _history = new LockHistory(start);
        _clients = new LockWorkload(caller, _history, s_load with { LooksForUnreceivedLeases = logs is null }, seed);
    }

    public string Name => "locks";

    public long Operations => _caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => OpenLockCalls.Of(_history);

    public async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        await _clients.RunAsync(stop, grace.Over);
    }

    public Task<bool> HasSettledAsync() => AreFreeAsync(_caller, _clients.Names);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults) =>
        [
            ExclusionChecker.Check(_history),
            TokenChecker.Check(_history),
            LeaseChecker.Check(_history, LeaseAllowance.For(faults), _logs?.LockOwners()),
            FifoChecker.Check(_history, MostExcluded, _logs?.LockOrphans()),
            _logs?.Check(_history) ?? ServerLogs.None,
            _logs?.CheckReplay() ?? ServerLogs.None,
            Fence(_clients),
            Responses(_caller),
        ];

    /// <summary>Reports the responses that violated the API contract.</summary>
    internal static CheckReport Responses(params ServiceCaller[] callers) =>
        new(
            "responses",
            [.. callers.SelectMany(caller => caller.Unexpected)],
            new Dictionary<string, double> { ["operations"] = callers.Sum(caller => caller.Operations) }
        );

    /// <summary>Whether all the locks have no holders and no waiters.</summary>
    internal static async Task<bool> AreFreeAsync(ServiceCaller caller, IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            Reply? state = await caller.GetAsync(0, $"/v1/locks/{name}");
            if (state?.Status != HttpStatusCode.OK || state.Body.GetProperty("held").GetBoolean() || state.Number("queueLength") > 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Checks that fencing tokens prevent lost updates. Lock holders write to two kinds of simulated store. The stores that reject outdated
    /// tokens must lose no write. The control stores, which ignore the tokens, must lose at least one; otherwise no holder ever wrote after
    /// losing its lock, and the run has not tested fencing.
    /// </summary>
    private static CheckReport Fence(LockWorkload clients)
    {
        string[] lost = [.. clients.Lost];
        int lostWithout = clients.LostWithoutFence.Count();
        return new CheckReport(
            "fence",
            lostWithout > 0 ? lost : [.. lost, "The unfenced control lost no write, so the run did not exercise fencing."],
            new Dictionary<string, double> { ["writes"] = clients.Acknowledged, ["lost without a fence"] = lostWithout }
        );
    }
}
