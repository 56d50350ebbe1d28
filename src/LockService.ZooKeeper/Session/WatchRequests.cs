using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Sends the requests that set and remove a session's watches, and keeps the <see cref="WatchTable"/> consistent with them.
/// </summary>
internal sealed class WatchRequests(ClientSession session, Chroot chroot)
{
    /// <summary>
    /// Held while the table is changed and the matching request is queued, so that the server sees the changes in the same order.
    /// </summary>
    private readonly Lock _order = new();

    private WatchTable Table => session.Watches;

    /// <summary>Sends a read that sets a one-shot watch.</summary>
    internal async Task<Watched<TReply>> ReadAsync<TMessage, TReply>(
        Func<string, Func<bool>, TMessage> message,
        WatchKind kind,
        string serverPath,
        string path,
        CancellationToken cancellationToken
    )
        where TMessage : struct, IMessage<TReply>
    {
        var watch = new Watch(path);
        var change = new OneShotWatching(Table, kind, serverPath, watch);
        var request = new PendingRequest<TMessage, TReply>(message(serverPath, change.Asks), path) { Change = change };
        TReply value = await session.Send(request, cancellationToken).ConfigureAwait(false);
        return new Watched<TReply>(value, watch);
    }

    internal async Task<Watched<NodeData>?> ReadDataAsync(string serverPath, string path, CancellationToken cancellationToken)
    {
        Watched<NodeData?> read = await ReadAsync<GetDataMessage, NodeData?>(
                static (node, asks) => new GetDataMessage(node, asks),
                WatchKind.Data,
                serverPath,
                path,
                cancellationToken
            )
            .ConfigureAwait(false);
        return read.Value is null ? null : new Watched<NodeData>(read.Value, read.Watch);
    }

    internal async Task<PersistentWatch> AddAsync(string path, int bufferSize, CancellationToken cancellationToken)
    {
        string serverPath = chroot.Apply(path);
        var watch = new PersistentWatch(path, bufferSize, chroot, RemoveAsync);
        var request = new PendingRequest<AddWatchMessage, Nothing>(new AddWatchMessage(serverPath), path)
        {
            Change = new PersistentWatching(Table, serverPath, watch),
        };
        Task<Nothing> added;
        lock (_order)
        {
            Table.Persistent.Add(serverPath, watch);
            added = session.Send(request, cancellationToken);
        }

        try
        {
            await added.ConfigureAwait(false);
            return watch;
        }
        catch
        {
            // After a cancellation the server may still register the watch. The client then ignores that watch's events until the
            // connection closes.
            Table.Persistent.Remove(serverPath, watch);
            throw;
        }
    }

    /// <summary>
    /// All of this client's persistent watches on a path share one watch on the server, and one-shot watches may rely on it too. So this
    /// sends removeWatches only if no other watch remains on the path.
    /// </summary>
    private Task RemoveAsync(PersistentWatch watch, CancellationToken cancellationToken)
    {
        string serverPath = chroot.Apply(watch.Path);
        lock (_order)
        {
            if (!Table.Persistent.Remove(serverPath, watch) || !Table.HasUnneededRegistration(serverPath))
            {
                return Task.CompletedTask;
            }

            var request = new PendingRequest<RemoveWatchesMessage, Nothing>(new RemoveWatchesMessage(serverPath), watch.Path)
            {
                Change = new WatchRemoval(Table, serverPath),
            };
            return session.Send(request, cancellationToken);
        }
    }
}
