using LockService.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Store.Documents;

/// <summary>A document's content together with the znode version at which it was read or written.</summary>
/// <param name="Content">
/// Null if the znode is missing or empty. An empty znode is either a removed document (see <see cref="TombstoneSweep"/>), or a counter that
/// the Python library kazoo has created but not yet set.
/// </param>
/// <param name="Version">The znode's version; null if the znode does not exist.</param>
/// <param name="Zxid">
/// The zxid of the last change. Null if the znode does not exist. Also null if an earlier change in the same write has modified the
/// content: that state has no zxid yet, and a change that is conditional on the old zxid must be rejected.
/// </param>
/// <param name="ModifiedAtMs">
/// The time of the last change in Unix milliseconds, on the wall clock of ZooKeeper's leader. Informational only.
/// </param>
internal readonly record struct DocumentNode<T>(T Content, int? Version, long? Zxid, long ModifiedAtMs)
{
    /// <summary>
    /// A znode's 32-bit version wraps around to negative numbers and then counts up towards 0. This is the last usable version, because
    /// ZooKeeper treats the next one, -1, as "any version".
    /// </summary>
    private const int LastVersion = -2;

    /// <summary>
    /// The version that disables ZooKeeper's version check. Only a client that bypasses the service can leave a znode at it.
    /// </summary>
    private const int AnyVersion = -1;

    /// <summary>
    /// The version of the parent directory at the time of the read; null for a kind whose documents have children
    /// (<see cref="IDocumentPolicy{T}"/>). A deleted and re-created znode restarts at version 0, so a stale write could pass its version
    /// check (the ABA problem). To prevent that, every deletion increments the directory's version (<see cref="ObsoleteZnodeDeleter"/>),
    /// and every write to an existing document checks it.
    /// </summary>
    internal int? DirectoryVersion { get; init; }

    /// <summary>
    /// Whether the state may be cached. That requires an existing znode whose version is not -1, so that the version check of the next
    /// write detects a stale cache.
    /// </summary>
    internal bool CanBeTrusted => Version is not (null or AnyVersion);

    /// <summary>Adds a write of new data, conditional on the version that was read. Empty data marks the document as removed.</summary>
    internal AtomicWrite AddChangeTo(AtomicWrite write, ReadOnlyMemory<byte> data, string path, int previousBytes = 0)
    {
        switch (Version)
        {
            case null:
                return write.Create(path, data, CreateMode.Persistent);

            // The versions are used up, so delete the znode and, unless the data is empty, re-create it at version 0. This cannot cause the
            // ABA problem, because no instance still holds a version from 4 billion changes ago.
            case LastVersion when data.IsEmpty:
                return write.Delete(path, LastVersion);
            case LastVersion:
                return AddRecreationTo(write, data, path);
            case { } version:
                return AddConditionTo(write, path).SetData(path, data, version, previousBytes);
        }
    }

    /// <summary>Adds the deletion of the znode, conditional on the version that was read.</summary>
    internal void AddRemovalTo(AtomicWrite write, string path)
    {
        if (Version == AnyVersion)
        {
            write.SetData(path, default, AnyVersion).Delete(path, 0);
        }
        else
        {
            write.Delete(path, Version!.Value);
        }
    }

    /// <summary>Adds a check that the document is unchanged.</summary>
    internal AtomicWrite AddCheckTo(AtomicWrite write, string path) => AddConditionTo(write, path).Check(path, Version!.Value);

    /// <summary>The state after the write from <see cref="AddChangeTo"/> has committed.</summary>
    internal DocumentNode<T> After(T content, CommitResult written) =>
        Version switch
        {
            null or LastVersion when content is null => default,
            null or LastVersion => new(content, 0, written.Zxid, written.CommittedAtMs) { DirectoryVersion = DirectoryVersion },
            { } version => new(content, version + 1, written.Zxid, written.CommittedAtMs) { DirectoryVersion = DirectoryVersion },
        };

    /// <summary>
    /// Adds the deletion and re-creation of the znode, which restarts its version at 0. The operations are exempt from the quotas, because
    /// they only replace an existing znode.
    /// </summary>
    private static AtomicWrite AddRecreationTo(AtomicWrite write, ReadOnlyMemory<byte> data, string path)
    {
        using AtomicWrite.ChargeScope charge = write.ChargeAs(QuotaClass.Exempt);
        return write.Delete(path, LastVersion).Create(path, data, CreateMode.Persistent);
    }

    private AtomicWrite AddConditionTo(AtomicWrite write, string path)
    {
        if (DirectoryVersion is not { } directoryVersion)
        {
            return write;
        }

        return write.Check(path[..path.LastIndexOf('/')], directoryVersion);
    }
}
