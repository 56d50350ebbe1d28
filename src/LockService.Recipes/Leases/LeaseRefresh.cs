using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases;

/// <summary>
/// Learns what other instances did with leases that this one times. A lease that was renewed for a shorter time must end on time, even if the other
/// instance is gone by then. A lease that was released would stay in memory for as long as it might have lasted.
/// </summary>
/// <remarks>
/// Every node is read once a minute, unless this instance has read or written it anyway, or no other instance has committed anything since.
/// </remarks>
internal sealed class LeaseRefresh : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(15);

    /// <summary>Together with the interval this makes a minute.</summary>
    private static readonly TimeSpan s_unseen = TimeSpan.FromSeconds(45);

    /// <summary>Nodes read with one request: enough to hide the round trips, too few for others to feel its answer.</summary>
    private const int ReadAtOnce = 500;

    private readonly RecipeServices _services;
    private readonly BackgroundLoop _loop = new();
    private OthersState _state;
    private long _quietSince;

    internal LeaseRefresh(RecipeServices services)
    {
        _services = services;
        ILogger logger = services.Logs.CreateLogger<LeaseRefresh>();
        _loop.RunEvery(
            s_interval,
            services.Clock,
            stop => RefreshAsync(s_unseen, stop),
            reason => BackgroundFailure.Tell(logger, LogLevel.Information, "What other instances did with leases could not be read", reason)
        );
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    /// <summary>Reads the nodes that have not been seen for so long.</summary>
    internal async Task RefreshAsync(TimeSpan unseen, CancellationToken stop)
    {
        if (await _services.Others.ReadAsync(stop).ConfigureAwait(false) is var state && state != _state)
        {
            // What the others commit from now on makes another state.
            (_state, _quietSince) = (state, _services.Clock.GetTimestamp());
        }

        foreach (TimedLease[] leases in _services.Leases.Unseen(unseen).Where(lease => lease.SeenAt < _quietSince).Chunk(ReadAtOnce))
        {
            var batch = new ReadBatch();
            Array.ForEach(leases, lease => batch.GetData(lease.Path));
            ReadBatchResult read = await _services
                .Store.ReadAsync((client, token) => client.ReadAsync(batch, token), stop)
                .ConfigureAwait(false);
            for (int i = 0; i < leases.Length; i++)
            {
                // A node that may not be read is examined when its lease has to end.
                if (read.Error(i) is ErrorCode.Ok or ErrorCode.NoNode)
                {
                    _services.Leases.TakeIn(leases[i], read.Data(i));
                }
            }
        }
    }
}
