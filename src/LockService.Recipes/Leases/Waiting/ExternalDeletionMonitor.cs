using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>
/// Wakes this instance's waiters when an operator deletes the root, or one of its directories, directly in ZooKeeper. Such a deletion sends
/// none of the notifications that <see cref="RemoteGrantWatcher"/> waits for.
/// </summary>
/// <remarks>
/// It watches the directory of each kind of lease, which a recursive delete removes after the documents in it. It also watches this
/// instance's ephemeral znode, and replaces it if it is deleted: otherwise every later waiter of this instance would be dropped as dead.
/// </remarks>
internal sealed class ExternalDeletionMonitor : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    /// <summary>Lets a recursive delete finish. It would fail if this instance re-created a znode below the root in the meantime.</summary>
    private static readonly TimeSpan s_settlePause = TimeSpan.FromMilliseconds(250);

    private readonly ZnodeStore _store;
    private readonly InstanceLiveness _liveness;
    private readonly WaiterMailboxes _mailboxes;
    private readonly CoordinationOptions _options;
    private readonly TimeProvider _clock;
    private readonly BackgroundWork _background;
    private readonly BackgroundLoop _loop = new();

    /// <summary>The creation zxid of each directory at the last read; null if it did not exist.</summary>
    private long?[] _directories = [];

    public ExternalDeletionMonitor(
        ZnodeStore store,
        InstanceLiveness liveness,
        WaiterMailboxes mailboxes,
        CoordinationOptions options,
        TimeProvider clock,
        BackgroundWork background
    )
    {
        _store = store;
        _liveness = liveness;
        _mailboxes = mailboxes;
        _options = options;
        _clock = clock;
        _background = background;
    }

    internal void Start() => _loop.RunAlways(_background, "watching for deleted directories", s_retryPause, WatchAsync);

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task WatchAsync(CancellationToken stop)
    {
        StoreSession session = await _store.WaitForSessionAsync(stop);
        string ownId = await _liveness.GetOrCreateOwnIdAsync(_store.NewDeadline());
        string[] paths =
        [
            $"{InstanceLiveness.PathOf(_options.Root)}/{ownId}",
            .. LeaseKind.WithWaiters.Select(kind => LeaseResource.DirectoryOf(_options.Root, kind)),
        ];
        var watched = new List<Watched<Stat?>>();
        try
        {
            foreach (string path in paths)
            {
                watched.Add(await session.WatchExistsAsync(path, stop));
            }

            if (watched[0].Value is null)
            {
                _liveness.ForgetOwnId(ownId);
                _mailboxes.Resynchronize(static _ => true);
                return;
            }

            long?[] directories = [.. watched.Skip(1).Select(znode => znode.Value?.CreatedZxid)];
            if (_directories.Zip(directories).Any(pair => pair.First is not null && pair.First != pair.Second))
            {
                _mailboxes.Resynchronize(static _ => true);
            }

            _directories = directories;
            await Task.WhenAny(watched.Select(znode => znode.Watch.Changed)).WaitAsync(stop);
            await Task.Delay(s_settlePause, _clock, stop);
        }
        finally
        {
            foreach (Watched<Stat?> znode in watched)
            {
                znode.Watch.Dispose();
            }
        }
    }
}
