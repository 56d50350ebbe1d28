using LockService.EmbeddedStore.Sessions;
using LockService.EmbeddedStore.Storage;
using LockService.EmbeddedStore.Tree;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Reads and writes the data directory of an <see cref="EmbeddedServer"/>.</summary>
internal static class EmbeddedFiles
{
    /// <summary>A restore commits the tree in batches of about this size.</summary>
    private const long BatchBytes = 4 * 1024 * 1024;

    /// <summary>Reads a consistent copy of a store, with the same checks as at start-up.</summary>
    /// <param name="source">The data directory. The store may be running.</param>
    /// <param name="scratchPath">A new directory for the copy. It is deleted afterwards.</param>
    /// <param name="salvage">Whether to ignore the control file, and so accept a database that has lost its latest commits.</param>
    /// <exception cref="StoreDamagedException">A file in <paramref name="source"/> is damaged.</exception>
    internal static ServerState Read(DataDirectory source, string scratchPath, bool salvage)
    {
        source.ThrowIfRestoreIncomplete();

        // Read the control file, which records how far the database has been committed, before copying the database. In the other order, a
        // running store could commit in between. The copy would then be behind the control file, and would wrongly be reported as having
        // lost commits.
        ControlRecord? control = salvage ? null : ControlFile.Read(source.Control);
        if (!File.Exists(source.Database))
        {
            throw new StoreDamagedException(source.Database, "is missing");
        }

        var scratch = new DataDirectory(scratchPath);
        PrivateFiles.CreateDirectory(scratchPath);
        try
        {
            LiveCopy.Create(source.Database, scratch.Database);
            return Load(scratch, control);
        }
        catch (StoreDamagedException e)
        {
            // Report the path of the original database, not that of the temporary copy.
            throw new StoreDamagedException(source.Database, e.Problem);
        }
        finally
        {
            Directory.Delete(scratchPath, recursive: true);
        }
    }

    /// <summary>
    /// Creates a store in an empty directory. If the restore is interrupted, the file <see cref="DataDirectory.RestoreMarker"/> remains and
    /// keeps a server from starting on the partial store.
    /// </summary>
    internal static void Write(ServerState state, string path)
    {
        var directory = new DataDirectory(path);
        PrivateFiles.CreateDirectory(path);
        PrivateFiles.Create(directory.RestoreMarker).Dispose();
        PrivateFiles.FlushParentDirectory(directory.RestoreMarker);
        using (var store = new TreeStore(DurableMap.Open(directory)))
        {
            store.Load(new DataTree(), out _, out _);
            Write(state, store);
        }

        File.Delete(directory.RestoreMarker);
        PrivateFiles.FlushParentDirectory(directory.RestoreMarker);
    }

    private static ServerState Load(DataDirectory directory, ControlRecord? control)
    {
        var state = new ServerState();
        using var database = new MapDatabase(directory, control);
        using var store = new ReadOnlyTreeStore(database);
        state.Zxid = store.Load(state.Tree, out _, out IReadOnlyList<StoredSession> sessions);

        // Leave out the sessions of in-process clients, because no client could resume them after a restore.
        foreach (StoredSession session in sessions.Where(session => !session.IsLocal))
        {
            state.Sessions.Add(session.Id, session.Timeout);
        }

        state.DeleteOrphans();
        return state;
    }

    private static void Write(ServerState state, TreeStore store)
    {
        var sessions = new SessionTracker(new EmbeddedStoreOptions(), [], TimeProvider.System);
        foreach ((long session, TimeSpan timeout) in state.Sessions)
        {
            sessions.Open(session, (int)timeout.TotalMilliseconds, isLocal: false);
        }

        long bytes = 0;
        foreach (TreeNode node in state.Tree.ParentsFirst)
        {
            state.Tree.MarkDirty(node);
            bytes += node.Bytes;
            if (bytes > BatchBytes)
            {
                store.Commit(state.Tree, sessions, state.NextZxid);
                bytes = 0;
            }
        }

        store.Commit(state.Tree, sessions, state.NextZxid);
    }

    /// <summary>Loads from a database without the lock file, control file and disk reserve of a <see cref="DurableMap"/>.</summary>
    private sealed class ReadOnlyTreeStore(MapDatabase database) : TreeStore(map: null)
    {
        protected override void ReadAll(RecordVisitor visitor) => database.Load(visitor);
    }
}
