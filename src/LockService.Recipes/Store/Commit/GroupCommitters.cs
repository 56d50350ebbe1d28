using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// The lanes of an instance. One carries the units of all resources. The others are for resources that other clients change at the same time, so that their
/// refusals delay no other resource: such a unit takes the lane that has least to do, and travels alone as long as one is idle. Each unit is settled by the
/// lane that carries it, so that a resource may move from one to another at any time.
/// </summary>
internal sealed class GroupCommitters : IAsyncDisposable
{
    /// <summary>
    /// In a single lane each refusal costs all units of the batch, and all behind it, a round trip. Meanwhile they grow stale, and are refused in turn.
    /// A lane makes its marker when it is first used.
    /// </summary>
    private const int ContendedLanes = 32;

    private const int MaxWaitingUnits = 20_000;
    private const long MaxWaitingBytes = 64 * 1024 * 1024;

    private readonly CommitMetrics _metrics = new();
    private readonly GroupCommitter _common;
    private readonly GroupCommitter[] _contended;
    private readonly ContendedResources _collisions;
    private readonly CoordinationOptions _options;
    private readonly TimeProvider _clock;

    internal GroupCommitters(
        SessionKeeper sessions,
        CoordinationOptions options,
        string instanceId,
        TimeProvider clock,
        ILoggerFactory logs
    )
    {
        _options = options;
        _clock = clock;
        Budget = new StoreBudget(new StoreCalls(sessions, options, clock), options, clock, logs.CreateLogger<StoreUsage>());
        _collisions = new ContendedResources(clock);
        _common = NewLanes("common", first: 0, count: 1)[0];
        _contended = NewLanes("contended", first: 1, ContendedLanes);

        // Lanes of one name share their limits. No two lanes of any instances may ever have the same marker.
        GroupCommitter[] NewLanes(string name, int first, int count)
        {
            var recent = new RecentTransactions(() => Budget.RecentBytes);
            return
            [
                .. Enumerable
                    .Range(first, count)
                    .Select(number => new GroupCommitter(
                        sessions,
                        name,
                        new LaneMarker($"{PathOf(options.Root)}/{instanceId}-{number}", options.MarkerVersions),
                        new UnitQueue(MaxWaitingUnits / count, MaxWaitingBytes / count),
                        recent,
                        _metrics,
                        SendTimes,
                        clock,
                        logs.CreateLogger<GroupCommitter>()
                    )),
            ];
        }
    }

    /// <summary>The node above the markers of all lanes.</summary>
    internal static string PathOf(string root) => $"{root}/commit";

    /// <summary>When the latest transactions were sent.</summary>
    internal SendTimes SendTimes { get; } = new();

    /// <summary>What may be refused before it comes to a lane.</summary>
    internal StoreBudget Budget { get; }

    /// <summary>What is measured.</summary>
    internal CommitMetrics Metrics => _metrics;

    /// <summary>The deadline of a call that begins now.</summary>
    internal Deadline NewDeadline() => Deadline.After(_options.StoreDeadline, _clock);

    /// <inheritdoc cref="GroupCommitter.CommitAsync"/>
    /// <exception cref="QuotaExceededException">It stores something new, and there is no room. Nothing was done.</exception>
    internal async Task<CommitResult> CommitAsync(AtomicWrite unit, Deadline deadline, CancellationToken cancellation)
    {
        long admitted = await Budget.AdmitAsync(unit, cancellation).ConfigureAwait(false);
        try
        {
            GroupCommitter lane = _collisions.Contains(unit.Resource) ? _contended.MinBy(static one => one.Load)! : _common;
            CommitResult result = await lane.CommitAsync(unit, deadline, cancellation).ConfigureAwait(false);
            if (result.Error is ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NoNode or ErrorCode.NotEmpty)
            {
                _collisions.Note(unit.Resource);
            }

            return result;
        }
        finally
        {
            Budget.Settle(admitted);
        }
    }

    /// <summary>The same for a call that begins now.</summary>
    /// <inheritdoc cref="GroupCommitter.CommitAsync"/>
    internal Task<CommitResult> CommitAsync(AtomicWrite unit, CancellationToken cancellation) =>
        CommitAsync(unit, NewDeadline(), cancellation);

    public async ValueTask DisposeAsync()
    {
        // Together: without ZooKeeper each takes a while to give up.
        await Task.WhenAll(_contended.Append(_common).Select(lane => lane.DisposeAsync().AsTask())).ConfigureAwait(false);
        _metrics.Dispose();
    }
}
