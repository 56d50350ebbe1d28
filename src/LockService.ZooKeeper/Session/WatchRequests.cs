using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Sends the requests that set and remove a session's watches, and keeps the <see cref="WatchTable"/> consistent with them.
/// </summary>
/// <remarks>
/// <para>
/// The server keeps a watch until it fires or the connection closes, so an unwanted watch on a path that never changes again would leak.
/// But all of a connection's watchers of a path share the server's entry, and servers before 3.9 cannot remove one type of watch without
/// affecting the others (ZOOKEEPER-4471, ZOOKEEPER-4472). So the watches of each path are counted, and the last one to end removes all types.
/// </para>
/// <para>
/// A watch is counted before its request is queued, and a removal is queued under the same lock. The server executes requests in order, so
/// a removal cannot hit a watch that is still wanted. A removal that is lost with its connection needs no retry, because the server
/// drops that connection's watches.
/// </para>
/// </remarks>
internal sealed class WatchRequests(ClientSession session, Chroot chroot)
{
    private readonly Lock _gate = new();

    /// <summary>For each server path, the number of watches, and whether a watch that has ended may still be on the server.</summary>
    private readonly Dictionary<string, (int Watches, bool NeedsRemoval)> _paths = [];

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
        var watch = new Watch(path, (ended, mayBeOnServer) =>
        {
            Table.Remove(serverPath, ended);
            _ = ReleaseQuietlyAsync(serverPath, mayBeOnServer);
        });
        var change = new OneShotWatchAddition(Table, kind, serverPath, watch);
        var request = new PendingRequest<TMessage, TReply>(message(serverPath, change.Asks), path) { Change = change };
        Retain(serverPath);
        try
        {
            return new Watched<TReply>(await session.Send(request, cancellationToken).ConfigureAwait(false), watch);
        }
        catch (Exception e)
        {
            watch.Release(mayBeOnServer: e is RequestAbandonedException { Outcome: RequestOutcome.Unknown });
            throw;
        }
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
            Change = new PersistentWatchAddition(Table, serverPath, watch),
        };
        Retain(serverPath);
        Table.Persistent.Add(serverPath, watch);
        try
        {
            await session.Send(request, cancellationToken).ConfigureAwait(false);
            return watch;
        }
        catch
        {
            // Even if the request was never sent, a reconnect may have restored the watch from the table.
            Table.Persistent.Remove(serverPath, watch);
            _ = ReleaseQuietlyAsync(serverPath, mayBeOnServer: true);
            throw;
        }
    }

    private Task RemoveAsync(PersistentWatch watch, CancellationToken cancellationToken)
    {
        string serverPath = chroot.Apply(watch.Path);
        bool wasRemoved = Table.Persistent.Remove(serverPath, watch);
        if (!wasRemoved)
        {
            return Task.CompletedTask;
        }

        return ReleaseAsync(serverPath, mayBeOnServer: true, cancellationToken);
    }

    private void Retain(string serverPath)
    {
        lock (_gate)
        {
            (int watches, bool needsRemoval) = _paths.GetValueOrDefault(serverPath);
            _paths[serverPath] = (watches + 1, needsRemoval);
        }
    }

    private async Task ReleaseQuietlyAsync(string serverPath, bool mayBeOnServer) =>
        await ReleaseAsync(serverPath, mayBeOnServer, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Counts the end of a watch. The watch must have left the table, or a reconnect could restore it after the removal.</summary>
    private Task ReleaseAsync(string serverPath, bool mayBeOnServer, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _paths.Remove(serverPath, out (int Watches, bool NeedsRemoval) before);
            bool needsRemoval = before.NeedsRemoval || mayBeOnServer;
            if (before.Watches > 1)
            {
                _paths[serverPath] = (before.Watches - 1, needsRemoval);
            }
            else if (needsRemoval)
            {
                var request = new PendingRequest<RemoveWatchesMessage, Nothing>(new(serverPath), chroot.Strip(serverPath))
                {
                    Change = new WatchRemoval(Table, serverPath),
                };
                return session.Send(request, cancellationToken);
            }

            return Task.CompletedTask;
        }
    }
}
