using LockService.Node.Sessions;
using LockService.Node.Storage;
using LockService.Node.Tree;

namespace LockService.Node.Moving;

/// <summary>The data of a <see cref="ZooKeeperNode"/>: what is in <see cref="NodeOptions.Directory"/>.</summary>
internal static class NodeFiles
{
    /// <summary>So much is written at once.</summary>
    private const long BatchBytes = 4 * 1024 * 1024;

    /// <param name="directory">That of the node, which may run.</param>
    /// <param name="scratch">A new directory, which is removed again.</param>
    internal static ServerState Read(string directory, string scratch)
    {
        PrivateFiles.CreateDirectory(scratch);
        try
        {
            LiveCopy.Make(Path.Combine(directory, DurableMap.FileName), Path.Combine(scratch, DurableMap.FileName));
            return Load(scratch);
        }
        finally
        {
            Directory.Delete(scratch, recursive: true);
        }
    }

    private static ServerState Load(string directory)
    {
        var state = new ServerState();
        using DurableMap map = DurableMap.Open(directory, long.MaxValue);
        state.Zxid = new TreeStore(map).Load(state.Tree, out _, out IReadOnlyList<StoredSession> sessions);
        // The clients within the service's process ended with it.
        foreach (StoredSession session in sessions.Where(session => !session.IsLocal))
        {
            state.Sessions.Add(session.Id, session.Timeout);
        }

        state.DeleteOrphans();
        return state;
    }

    /// <summary>Writes the data of a new node. It is there when it is complete.</summary>
    internal static void Write(ServerState state, string directory)
    {
        string unfinished = Path.Combine(directory, "unfinished");
        using (DurableMap map = DurableMap.Open(unfinished, long.MaxValue))
        {
            Write(state, new TreeStore(map));
            map.CopyTo(directory);
        }

        Directory.Delete(unfinished, recursive: true);
    }

    private static void Write(ServerState state, TreeStore store)
    {
        var sessions = new SessionBook(new NodeOptions(), [], TimeProvider.System);
        foreach ((long session, TimeSpan timeout) in state.Sessions)
        {
            sessions.Open(session, (int)timeout.TotalMilliseconds, isLocal: false);
        }

        // What a log has changed is written with everything else.
        state.Tree.TakeTouched(_ => { });
        long bytes = 0;
        foreach (TreeNode node in state.Tree.ParentsFirst)
        {
            state.Tree.Touch(node);
            bytes += node.Bytes;
            if (bytes > BatchBytes)
            {
                store.Commit(state.Tree, sessions, state.NextZxid);
                bytes = 0;
            }
        }

        store.Commit(state.Tree, sessions, state.NextZxid);
    }
}
