namespace LockService.ZooKeeper;

/// <summary>
/// Builds a <c>multi</c>: a list of operations that are applied atomically, in order, with one zxid. Each operation sees the effects of the
/// earlier ones. A transaction is not thread-safe. It can be committed more than once, and each commit is a separate <c>multi</c>.
/// </summary>
public sealed class Transaction
{
    internal List<TransactionPart> Parts { get; } = [];

    /// <summary>The total size of the znode data in all operations, in bytes.</summary>
    internal long DataLength { get; private set; }

    /// <summary>
    /// Returns the operations, with <paramref name="newNodeAcl"/> substituted in every create that specified no ACL. Such creates are
    /// recognized by reference equality with <see cref="Acl.Open"/>; an explicit ACL is always a copy.
    /// </summary>
    internal TransactionPart[] PartsWith(IReadOnlyList<Acl> newNodeAcl) =>
        ReferenceEquals(newNodeAcl, Acl.Open)
            ? [.. Parts]
            :
            [
                .. Parts.Select(part =>
                    part is TransactionPart.Create create && ReferenceEquals(create.Acl, Acl.Open) ? create with { Acl = newNodeAcl } : part
                ),
            ];

    /// <summary>Adds an operation that creates a znode. See <see cref="ZooKeeperClient.CreateAsync"/> for the parameters.</summary>
    public Transaction Create(
        string path,
        ReadOnlyMemory<byte> data,
        CreateMode mode,
        IReadOnlyList<Acl>? acl = null,
        TimeSpan ttl = default
    )
    {
        NodePath.ThrowIfInvalid(path, NodePath.IsSequential(mode));
        Parts.Add(new TransactionPart.Create(path, data, mode, Acl.Copy(acl), NodePath.TtlMilliseconds(mode, ttl)));
        DataLength += data.Length;
        return this;
    }

    /// <summary>Adds an operation that deletes a znode.</summary>
    /// <param name="path">An absolute path.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    public Transaction Delete(string path, int version = -1)
    {
        NodePath.ThrowIfInvalid(path);
        Parts.Add(new TransactionPart.Delete(path, version));
        return this;
    }

    /// <summary>Adds an operation that sets a znode's data.</summary>
    /// <param name="path">An absolute path.</param>
    /// <param name="data">The new data.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    public Transaction SetData(string path, ReadOnlyMemory<byte> data, int version)
    {
        NodePath.ThrowIfInvalid(path);
        Parts.Add(new TransactionPart.SetData(path, data, version));
        DataLength += data.Length;
        return this;
    }

    /// <summary>Adds a check that a znode exists and has the expected version.</summary>
    /// <param name="path">An absolute path.</param>
    /// <param name="version">The expected version; -1 for any.</param>
    public Transaction Check(string path, int version)
    {
        NodePath.ThrowIfInvalid(path);
        Parts.Add(new TransactionPart.Check(path, version));
        return this;
    }
}
