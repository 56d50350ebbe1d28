namespace LockService.EmbeddedStore;

/// <summary>Describes the data that was backed up or restored.</summary>
/// <param name="Path">The file or directory that was written.</param>
/// <param name="Bytes">
/// The approximate memory that an embedded store needs for them. See <see cref="EmbeddedStoreOptions.MaxBytes"/>.
/// </param>
public sealed record BackupSummary(string Path, int Nodes, long Bytes)
{
    /// <summary>The time of the latest change in the data, by the clock of the original server.</summary>
    public DateTimeOffset ChangedAt { get; init; }

    /// <summary>
    /// Whether there are TTL znodes. ZooKeeper deletes them at start-up unless <c>zookeeper.extendedTypesEnabled</c> is set.
    /// </summary>
    public bool HasTtl { get; init; }

    /// <summary>The number of znodes that a restore gave the open ACL, because the embedded store does not support their ACL's scheme.</summary>
    public int OpenedNodes { get; init; }

    /// <summary>Whether an ACL names a digest user, as whom a client must log in.</summary>
    public bool HasDigestAcls { get; init; }

    /// <summary>
    /// The path of the token file if this restore found it missing or empty; otherwise null. Each restore records its first fencing token
    /// in that file, next to the backup, so that later restores start at a higher token. A missing file is normal for a first restore. But
    /// if there was an earlier restore whose record is lost, the new store may issue the same tokens as that earlier store.
    /// </summary>
    public string? MissingTokenFile { get; init; }
}
