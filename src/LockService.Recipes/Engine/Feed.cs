using LockService.Recipes.Store;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Engine;

/// <summary>
/// Follows one directory for all listeners of this instance, and turns what happens there into events. The derived class knows what the nodes mean;
/// its methods are called one at a time.
/// </summary>
/// <remarks>
/// 1. Watch the directory and everything in it, then read it: whatever happens from now on is reported.
/// 2. A node that appears or changes is read, many in one request.
/// 3. After a gap in the reports (a reconnect, a new session, too many at once) begin anew at 1, and tell the listeners.
/// </remarks>
internal abstract class Feed<TEvent>(RecipeServices services, string directory) : IAsyncDisposable
    where TEvent : CoordinationEvent
{
    /// <summary>Reports that are looked at together.</summary>
    private const int MaxReports = 200;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_longestTimer = TimeSpan.FromSeconds(5);

    /// <summary>Waits count in whole milliseconds: a shorter one is over at once, and the processor would spin until something is due.</summary>
    private static readonly TimeSpan s_shortestTimer = TimeSpan.FromMilliseconds(1);

    private readonly BackgroundLoop _loop = new();
    private readonly TaskCompletionSource _live = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal EventLog<TEvent> Log { get; } = new();

    /// <summary>Completes when everything that happens from then on is reported.</summary>
    internal Task Live => _live.Task;

    /// <summary>Begins to follow.</summary>
    internal void Start()
    {
        ILogger logger = services.Logs.CreateLogger<Feed<TEvent>>();
        _loop.RunAlways(s_retryPause, services.Clock, RunAsync, reason =>
            BackgroundFailure.Tell(logger, LogLevel.Information, "The events of a directory were interrupted", reason)
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _loop.DisposeAsync().ConfigureAwait(false);
        _live.TrySetCanceled();
    }

    /// <summary>What a reader is told after a gap, instead of what it may have missed.</summary>
    protected abstract TEvent Resync { get; }

    /// <summary>Whether a node in the directory is worth reading.</summary>
    protected abstract bool IsWanted(string name);

    /// <summary>Begins anew, without events.</summary>
    /// <param name="nodes">What is in the directory, by name, and the directory itself under the empty name.</param>
    protected abstract void Reset(IReadOnlyDictionary<string, NodeData> nodes);

    /// <summary>Reads what else is needed to take these nodes in. Default: nothing.</summary>
    protected virtual Task ReadBesidesAsync(
        ZooKeeperClient client,
        IReadOnlyDictionary<string, NodeData> nodes,
        CancellationToken cancellation
    ) => Task.CompletedTask;

    /// <summary>Takes in one report; what it is about may have changed again since.</summary>
    /// <param name="type">What happened.</param>
    /// <param name="name">The node's name; empty for the directory itself.</param>
    /// <param name="nodes">Those nodes that were reported together and are still there, as they are now.</param>
    protected abstract void TakeIn(WatchEventType type, string name, IReadOnlyDictionary<string, NodeData> nodes);

    /// <summary>Tells the events that come with time alone, such as that a lease expires soon.</summary>
    /// <returns>How long it is until the next one; null if there is none to come.</returns>
    protected abstract TimeSpan? TellWhatIsDue();

    private async Task RunAsync(CancellationToken stop)
    {
        ZooKeeperClient client = await services.Sessions.ConnectedAsync(stop).ConfigureAwait(false);
        using PersistentWatch watch = await client.AddWatchAsync(directory, WatchScope.Subtree, cancellation: stop).ConfigureAwait(false);
        DirectoryListing? listing = await services.Reads.ListAsync(client, directory, latest: true, stop).ConfigureAwait(false);
        Reset(await ReadAsync(client, ["", .. listing?.Names ?? []]).ConfigureAwait(false));
        if (!_live.TrySetResult())
        {
            Log.Append(Resync);
        }

        await FollowAsync(client, watch).ConfigureAwait(false);
    }

    /// <summary>Takes in reports until there is a gap in them.</summary>
    private async Task FollowAsync(ZooKeeperClient client, PersistentWatch watch)
    {
        IAsyncEnumerator<WatchEvent> reports = watch.GetAsyncEnumerator(_loop.Stopping);
        await using (reports.ConfigureAwait(false))
        {
            Task<bool> next = reports.MoveNextAsync().AsTask();
            while (true)
            {
                var some = new List<WatchEvent>();
                while (next.IsCompleted && some.Count < MaxReports)
                {
                    if (!await next.ConfigureAwait(false) || reports.Current.Type is WatchEventType.Gap or WatchEventType.SessionEnded)
                    {
                        return;
                    }

                    if (!NameOf(reports.Current).Contains('/', StringComparison.Ordinal))
                    {
                        some.Add(reports.Current);
                    }

                    next = reports.MoveNextAsync().AsTask();
                }

                TimeSpan left;
                try
                {
                    await TakeInAsync(client, some).ConfigureAwait(false);
                    left = TellWhatIsDue() is { } due && due < s_longestTimer ? due : s_longestTimer;
                }
                catch (Exception)
                {
                    // The reports must not be disposed of while the next one is awaited.
                    watch.Dispose();
                    await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    throw;
                }

                await ((Task)next)
                    .WaitAsync(left > s_shortestTimer ? left : s_shortestTimer, services.Clock)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task TakeInAsync(ZooKeeperClient client, List<WatchEvent> reports)
    {
        string[] names =
        [
            .. reports
                .Where(report => report.Type is WatchEventType.NodeCreated or WatchEventType.NodeDataChanged or WatchEventType.NodeDeleted)
                .Select(NameOf)
                .Where(IsWanted)
                .Distinct(),
        ];
        IReadOnlyDictionary<string, NodeData> nodes = await ReadAsync(client, names).ConfigureAwait(false);
        await ReadBesidesAsync(client, nodes, _loop.Stopping).ConfigureAwait(false);
        for (int i = 0; i < reports.Count; i++)
        {
            // No path is used twice: a node that is created after its deletion was deleted and created in one transaction, and is there.
            WatchEvent report = reports[i];
            if (
                report.Type != WatchEventType.NodeDeleted
                || reports.FindIndex(i, later => later.Type == WatchEventType.NodeCreated && later.Path == report.Path) < 0
            )
            {
                TakeIn(report.Type, NameOf(report), nodes);
            }
        }
    }

    private async Task<IReadOnlyDictionary<string, NodeData>> ReadAsync(ZooKeeperClient client, string[] names)
    {
        var read = new Dictionary<string, NodeData>();
        foreach (string[] some in names.Chunk(MaxReports))
        {
            string[] paths = [.. some.Select(name => name.Length == 0 ? directory : $"{directory}/{name}")];
            NodeData?[] nodes = await services.Reads.GetDataAsync(client, paths, latest: false, _loop.Stopping).ConfigureAwait(false);
            for (int i = 0; i < some.Length; i++)
            {
                if (nodes[i] is { } node)
                {
                    read.Add(some[i], node);
                }
            }
        }

        return read;
    }

    private string NameOf(WatchEvent report) => report.Path.Length > directory.Length ? report.Path[(directory.Length + 1)..] : "";
}
