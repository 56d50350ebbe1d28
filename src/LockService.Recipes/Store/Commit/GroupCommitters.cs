using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// The lanes of an instance. One carries the units of all resources. Another one is for resources that other clients change at the same time, so that their
/// refusals delay no other resource. A resource may move from one lane to the other at any time, since each unit is settled by the lane that carries it.
/// </summary>
internal sealed class GroupCommitters : IAsyncDisposable
{
    private readonly CommitMetrics _metrics = new();
    private readonly GroupCommitter _common;
    private readonly GroupCommitter _contended;
    private readonly ContendedResources _collisions;
    private readonly CoordinationOptions _options;
    private readonly TimeProvider _clock;

    internal GroupCommitters(SessionKeeper sessions, CoordinationOptions options, string instanceId, TimeProvider clock, ILoggerFactory logs)
    {
        _options = options;
        _clock = clock;
        Budget = new StoreBudget(new StoreCalls(sessions, options, clock), options, clock, logs.CreateLogger<StoreUsage>());
        _collisions = new ContendedResources(clock);
        _common = NewLane("common", "0");
        _contended = NewLane("contended", "1");

        // No two lanes of any instances may ever have the same marker.
        GroupCommitter NewLane(string name, string suffix) => new(
            sessions,
            name,
            new LaneMarker($"{PathOf(options.Root)}/{instanceId}-{suffix}", options.MarkerVersions),
            new RecentTransactions(() => Budget.RecentBytes),
            _metrics,
            SendTimes,
            clock,
            logs.CreateLogger<GroupCommitter>());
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
            GroupCommitter lane = _collisions.Contains(unit.Resource) ? _contended : _common;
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
    internal Task<CommitResult> CommitAsync(AtomicWrite unit, CancellationToken cancellation) => CommitAsync(unit, NewDeadline(), cancellation);

    public async ValueTask DisposeAsync()
    {
        // Together: without ZooKeeper each takes a while to give up.
        await Task.WhenAll(_common.DisposeAsync().AsTask(), _contended.DisposeAsync().AsTask()).ConfigureAwait(false);
        _metrics.Dispose();
    }
}
