namespace LockService.ZooKeeper;

internal abstract record TransactionPart(string Path)
{
    internal sealed record Create(string Path, ReadOnlyMemory<byte> Data, CreateMode Mode, IReadOnlyList<Acl> Acl, long TtlMs)
        : TransactionPart(Path);

    internal sealed record Delete(string Path, int Version) : TransactionPart(Path);

    internal sealed record SetData(string Path, ReadOnlyMemory<byte> Data, int Version) : TransactionPart(Path);

    internal sealed record Check(string Path, int Version) : TransactionPart(Path);
}
