using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>One operation of an <see cref="AtomicWrite"/>, with the size of its data.</summary>
internal closed record WriteOperation(string Path, int DataBytes)
{
    /// <summary>Set when the operation is added to a write.</summary>
    internal QuotaCharge Charge { get; set; }

    internal abstract void AddTo(Transaction transaction);

    internal sealed record Create(string Path, ReadOnlyMemory<byte> Data, CreateMode Mode) : WriteOperation(Path, Data.Length)
    {
        internal override void AddTo(Transaction transaction) => transaction.Create(Path, Data, Mode);
    }

    internal sealed record Delete(string Path, int Version) : WriteOperation(Path, 0)
    {
        internal override void AddTo(Transaction transaction) => transaction.Delete(Path, Version);
    }

    internal sealed record SetData(string Path, ReadOnlyMemory<byte> Data, int Version) : WriteOperation(Path, Data.Length)
    {
        /// <summary>The size of the data that is replaced, as far as the writer knows it.</summary>
        internal int PreviousBytes { get; init; }

        internal override void AddTo(Transaction transaction) => transaction.SetData(Path, Data, Version);
    }

    internal sealed record Check(string Path, int Version) : WriteOperation(Path, 0)
    {
        internal override void AddTo(Transaction transaction) => transaction.Check(Path, Version);
    }
}
