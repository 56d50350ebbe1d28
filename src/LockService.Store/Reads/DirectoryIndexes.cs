using LockService.Store.Background;
using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Store.Reads;

/// <summary>
/// Reads the resource names for lists. A small directory is listed for every request, and a large one gets a <see cref="DirectoryIndex"/>
/// on first use. Both ways are linearizable. Thread-safe.
/// </summary>
internal sealed class DirectoryIndexes(
    SessionManager sessions,
    BatchedReads reads,
    CoordinationOptions options,
    BackgroundWork background,
    TimeProvider clock
) : IAsyncDisposable
{
    private readonly Lock _gate = new();

    /// <summary>The indexes that are open or still closing. At most one per directory is open.</summary>
    private readonly List<(string Directory, DirectoryIndex Index)> _running = [];

    private bool _isDisposed;

    /// <summary>
    /// Returns the names that match the page's prefix and follow its cursor, in order. This also sends a <c>sync</c> on
    /// <paramref name="client"/>, so the caller's following reads on that session need no sync of their own.
    /// </summary>
    /// <exception cref="ZooKeeperException">A read failed. Retrying is up to the caller.</exception>
    internal async Task<IEnumerable<string>> ReadNamesAsync(
        ZooKeeperClient client,
        string directory,
        PageRequest page,
        CancellationToken cancellationToken
    )
    {
        DirectoryIndex? index = await FindAsync(client, directory, cancellationToken);
        if (index is not null)
        {
            return page.NamesIn(index.Names);
        }

        IReadOnlyList<string> nodes = await reads.GetNamesAsync(client, directory, Freshness.Latest, cancellationToken);
        return page.NamesOf(nodes);
    }

    /// <summary>
    /// Returns the index of a directory, with all changes that were committed before the call; null if the directory is small.
    /// </summary>
    /// <exception cref="ZooKeeperException">A read failed. Retrying is up to the caller.</exception>
    internal async Task<DirectoryIndex?> FindAsync(ZooKeeperClient client, string directory, CancellationToken cancellationToken)
    {
        NodeData? parent = (await reads.GetDataAsync(client, [directory], Freshness.Latest, cancellationToken))[0];
        if (parent is null || parent.Stat.ChildCount <= options.MaxSmallDirectory)
        {
            return null;
        }

        while (true)
        {
            DirectoryIndex index = GetOrOpen(directory);
            if (await index.TrySyncAsync(cancellationToken))
            {
                return index;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        DirectoryIndex[] indexes;
        lock (_gate)
        {
            _isDisposed = true;
            indexes = [.. _running.Select(entry => entry.Index)];
            _running.Clear();
        }

        await Task.WhenAll(indexes.Select(index => index.DisposeAsync().AsTask()));
    }

    private DirectoryIndex GetOrOpen(string directory)
    {
        lock (_gate)
        {
            if (_isDisposed)
            {
                throw new DrainingException();
            }

            if (_running.Find(entry => entry.Directory == directory && !entry.Index.IsClosed).Index is { } open)
            {
                return open;
            }

            var index = new DirectoryIndex(sessions.OpenForLargeReplies(), directory, background, clock);
            _running.Add((directory, index));
            background.Start("removing a closed index", () => RemoveWhenCompletedAsync(directory, index));
            return index;
        }
    }

    /// <summary>Frees the memory of a closed index, even if its directory is never listed again.</summary>
    private async Task RemoveWhenCompletedAsync(string directory, DirectoryIndex index)
    {
        await index.Completion;
        lock (_gate)
        {
            _running.Remove((directory, index));
        }
    }
}
