using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Operations that belong together: all of them happen, in order, or none does. They may share a transaction with other units, and each operation
/// sees what earlier ones did. May be submitted again once it was answered.
/// </summary>
/// <param name="resource">What the unit is about, such as the path of a lock; decides in which lanes it travels.</param>
internal sealed class AtomicWrite(string resource)
{
    /// <summary>Room for an operation's headers, ACL and the encoding's lengths.</summary>
    private const int OverheadBytes = 64;

    /// <summary>Data up to here is small: that of counters, of most leases and messages.</summary>
    private const int SmallBytes = 1024;

    private readonly List<UnitOperation> _operations = [];
    private List<(int Operation, UnitPart Part)>? _parts;
    private int _nodes;
    private int _partNodes;
    private int _createdBytes;

    internal string Resource { get; } = resource;

    internal IReadOnlyList<UnitOperation> Operations => _operations;

    /// <summary>About what the unit adds to a request.</summary>
    internal int Bytes { get; private set; }

    /// <summary>Bytes of data beyond the first 1,024 of each operation.</summary>
    internal int LargeBytes { get; private set; }

    /// <summary>
    /// By how much there is more when the unit is committed. What it only replaces is not more, since a unit that creates no more nodes than it deletes keeps
    /// or ends something that exists.
    /// </summary>
    internal StoredAmount Added
    {
        get
        {
            int nodes = _nodes + _partNodes;
            return new(nodes, nodes > 0 ? _createdBytes + GrowsBy : GrowsBy);
        }
    }

    /// <summary>By how much data the unit lets nodes grow that exist already. Zero if they stay about as large as they are.</summary>
    internal int GrowsBy { get; set; }

    /// <summary>What happens to the unit if it adds something and there is too much already.</summary>
    internal UnitNeed Need => _nodes > 0 || GrowsBy > 0 ? IfAdding : UnitNeed.InUse;

    /// <summary>The <see cref="Need"/> of a unit that adds something by its own operations. What only its parts add is in use.</summary>
    internal UnitNeed IfAdding { get; init; }

    /// <summary>
    /// Called, at most once, when the unit is known to be committed, before its caller is answered, and for units of one lane in the order
    /// of their commitment. Runs on the lane; must neither block nor throw.
    /// </summary>
    internal Action<CommitResult>? Committed { get; init; }

    /// <summary>
    /// Called, at most once, when the unit turns out to be committed after its caller had left or had been told that its outcome is unknown: the
    /// moment to give back what no caller will use. Runs on the lane; must neither block nor throw.
    /// </summary>
    internal Action<CommitResult>? Unclaimed { get; init; }

    /// <summary>Adds the creation of a node. No sequential one: its name would be lost with the reply.</summary>
    internal AtomicWrite Create(string path, ReadOnlyMemory<byte> data, CreateMode mode) => Add(new UnitOperation.Create(path, data, mode));

    /// <summary>
    /// Adds the creation of a node that every listing of its directory must show, although that directory may have been removed and made again a
    /// moment ago. The node is created, deleted and created; only watchers see that. The reason: from 3.8.5 and 3.9.4 on (ZOOKEEPER-4846) a server
    /// that comes back from a snapshot repeats the transactions of which the snapshot has a part. It removes the directory with the node in it, makes
    /// the directory, and leaves out the creation of the node, since it has that already. The node exists then, and is in no list. The deletion makes
    /// the repetition create it.
    /// </summary>
    internal AtomicWrite CreateListed(string path, ReadOnlyMemory<byte> data) =>
        Create(path, default, CreateMode.Persistent).Delete(path, -1).Create(path, data, CreateMode.Persistent);

    /// <summary>Adds the deletion of a node; -1 for any version is for paths that are never used twice.</summary>
    internal AtomicWrite Delete(string path, int version) => Add(new UnitOperation.Delete(path, version));

    /// <summary>
    /// Adds setting a node's data on condition of its version. ZooKeeper takes -1 for any version, although versions get there after 2^32
    /// changes; the check that is added then makes it the condition it looks like: only behind -1 is the next version 0, and a check that
    /// fails undoes all.
    /// </summary>
    internal AtomicWrite SetData(string path, ReadOnlyMemory<byte> data, int version)
    {
        Add(new UnitOperation.SetData(path, data, version));
        return version == -1 ? Check(path, 0) : this;
    }

    /// <summary>
    /// Adds setting a node, empty by default, whatever its version is, so that the instances which watch it look again. It is no condition.
    /// </summary>
    internal AtomicWrite Touch(string path, ReadOnlyMemory<byte> data = default) => Add(new UnitOperation.SetData(path, data, -1));

    /// <summary>Adds the condition that a node exists and has the version; -1 for any.</summary>
    internal AtomicWrite Check(string path, int version) => Add(new UnitOperation.Check(path, version));

    /// <summary>Adds an operation of a part.</summary>
    internal AtomicWrite Add(UnitPart part, UnitOperation operation)
    {
        (_parts ??= []).Add((_operations.Count, part));
        int nodes = _nodes;
        Add(operation);
        _partNodes += _nodes - nodes;
        _nodes = nodes;
        return this;
    }

    /// <summary>The part to which an operation belongs; null if it is one of the unit's own.</summary>
    internal UnitPart? PartOf(int operation) => _parts?.Find(one => one.Operation == operation).Part;

    /// <summary>
    /// Tells its parts what became of them. If one part was refused, only that one is told: the others were neither done nor refused.
    /// </summary>
    internal void SettleParts(CommitResult result)
    {
        foreach ((int operation, UnitPart part) in _parts ?? [])
        {
            if (result.Committed || operation == result.FailedIndex)
            {
                part.Settle(result);
            }
        }
    }

    private AtomicWrite Add(UnitOperation operation)
    {
        _operations.Add(operation);
        Bytes += OverheadBytes + Encoding.UTF8.GetByteCount(operation.Path) + operation.DataBytes;
        LargeBytes += Math.Max(0, operation.DataBytes - SmallBytes);
        if (operation is UnitOperation.Create)
        {
            _nodes++;
            _createdBytes += operation.DataBytes;
        }
        else if (operation is UnitOperation.Delete)
        {
            _nodes--;
        }

        return this;
    }
}

/// <summary>How many nodes, and how much data in them.</summary>
internal readonly record struct StoredAmount(int Nodes, int Bytes);

/// <summary>What happens to a unit that adds something while there is too much already.</summary>
internal enum UnitNeed
{
    /// <summary>It stores something new, and is refused.</summary>
    New,

    /// <summary>It uses something that is stored already, and is refused only when the reserve for that is used up, too.</summary>
    InUse,

    /// <summary>It ends something, and passes.</summary>
    Always,

    /// <summary>It is a part of what was let in as a whole, and was counted with that.</summary>
    Admitted,
}

/// <summary>One operation of a unit, and how much data it sends along.</summary>
internal abstract record UnitOperation(string Path, int DataBytes)
{
    internal abstract void AddTo(Transaction transaction);

    internal sealed record Create(string Path, ReadOnlyMemory<byte> Data, CreateMode Mode) : UnitOperation(Path, Data.Length)
    {
        internal override void AddTo(Transaction transaction) => transaction.Create(Path, Data, Mode);
    }

    internal sealed record Delete(string Path, int Version) : UnitOperation(Path, 0)
    {
        internal override void AddTo(Transaction transaction) => transaction.Delete(Path, Version);
    }

    internal sealed record SetData(string Path, ReadOnlyMemory<byte> Data, int Version) : UnitOperation(Path, Data.Length)
    {
        internal override void AddTo(Transaction transaction) => transaction.SetData(Path, Data, Version);
    }

    internal sealed record Check(string Path, int Version) : UnitOperation(Path, 0)
    {
        internal override void AddTo(Transaction transaction) => transaction.Check(Path, Version);
    }
}

/// <summary>What became of a unit: committed as a whole, or refused as a whole.</summary>
/// <param name="Error">The error of the operation that failed; <see cref="ErrorCode.Ok"/> if committed.</param>
/// <param name="FailedIndex">The index of the operation that failed; -1 if committed.</param>
/// <param name="Zxid">The transaction: czxid of what it created, mzxid of what it set. 0 if refused.</param>
internal sealed record CommitResult(ErrorCode Error, int FailedIndex, long Zxid)
{
    /// <summary>The transaction's time by the leader's wall clock, milliseconds since 1970; for people to read. 0 if refused.</summary>
    internal long CommittedAtMs { get; init; }

    /// <summary>The part that was refused, and the unit with it; null if it was one of the unit's own operations.</summary>
    internal UnitPart? Part { get; init; }

    internal bool Committed => Error == ErrorCode.Ok;

    internal static CommitResult Refused(AtomicWrite unit, ErrorCode error, int failedIndex) =>
        new(error, failedIndex, 0) { Part = unit.PartOf(failedIndex) };
}
