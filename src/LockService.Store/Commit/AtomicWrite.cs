using System.Text;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Store.Commit;

/// <summary>
/// A list of ZooKeeper operations that are applied in order, all or none. Several atomic writes may share one <c>multi</c> transaction, in
/// which each operation sees the effects of earlier ones. A write may be submitted again after it has completed.
/// </summary>
/// <param name="resource">The resource that the write changes, such as a lock's path. It selects the commit pipeline.</param>
/// <param name="account">The account that pays for the operations, unless <see cref="ChargeTo"/> names another one.</param>
internal sealed class AtomicWrite(string resource, string? account)
{
    /// <summary>An allowance for the encoded size of an operation's header, ACL and length fields.</summary>
    internal const int OverheadBytes = 64;

    /// <summary>
    /// The minimum size that the quotas assume for the data that a <c>setData</c> replaces. An update of up to this size therefore never
    /// counts as growth, and is accepted even in a full store.
    /// </summary>
    internal const int AssumedPreviousBytes = 256;

    /// <summary>Enough for a release that grants a dozen shared leases, or for the ack of about 20 messages.</summary>
    private const int MaxSmallOperations = 64;

    private const int MaxSmallBytes = 32 * 1024;

    private readonly List<WriteOperation> _operations = [];
    private List<(int Operation, WriteAttachment Attachment)>? _attachments;
    private List<EmbeddedData>? _embedded;
    private QuotaCharge _charge = new(account, QuotaClass.Data);

    /// <summary>Starts a write that is charged to the account of the current request.</summary>
    internal AtomicWrite(string resource)
        : this(resource, RequestContext.Current.AccountId) { }

    internal string Resource { get; } = resource;

    internal IReadOnlyList<WriteOperation> Operations => _operations;

    /// <summary>The approximate number of bytes that the write adds to a request.</summary>
    internal int Bytes { get; private set; }

    /// <summary>The account that pays for operations outside of any <see cref="ChargeTo"/> scope.</summary>
    internal string? Account => account;

    /// <summary>The class of the request that the write serves.</summary>
    internal RequestClass Class { get; init; } = RequestContext.Current.Class;

    /// <summary>The write's position in a backlog.</summary>
    /// <remarks>An extension is as urgent as a renewal, and cannot form a long backlog, because admission bounds its lease ids.</remarks>
    internal WriteRank Rank =>
        (Class, IsLarge: _operations.Count > MaxSmallOperations || Bytes > MaxSmallBytes) switch
        {
            (RequestClass.NewWork, IsLarge: true) => WriteRank.Large,
            (RequestClass.NewWork, _) => WriteRank.Small,
            (RequestClass.Holder or RequestClass.Ack, IsLarge: true) => WriteRank.LargeOfHolder,
            _ => WriteRank.SmallOfHolder,
        };

    /// <summary>If true, no quota rejects the write, regardless of the classes of its operations. Its usage is still counted.</summary>
    internal bool IsExempt { get; init; }

    /// <summary>
    /// The value that <see cref="CommitPipelines.Session"/> had before the reads on which the write is based; null if the write may be sent
    /// in any session. In another session, the write is not sent, and its result is <see cref="CommitResult.SessionEnded"/>.
    /// </summary>
    /// <remarks>
    /// Anything may have happened between two sessions. For example, an operator may have restored ZooKeeper's data, so that a znode has
    /// the expected version but other content.
    /// </remarks>
    internal ZooKeeperClient? Session { get; init; }

    /// <summary>
    /// The znodes that the writer would have to read again after a conflict. If the resource has had a conflict recently, they are read
    /// right behind the write, without waiting for its reply, and a rejection returns them as <see cref="CommitResult.Reread"/>. That saves
    /// a round trip. Treat the data as cached state: it is not one snapshot, and a rejection must not rest on it.
    /// </summary>
    internal IReadOnlyList<string> Reread { get; init; } = [];

    /// <summary>See <see cref="DeclareEmbedded"/>.</summary>
    internal IReadOnlyList<EmbeddedData> Embedded => _embedded ?? (IReadOnlyList<EmbeddedData>)[];

    /// <summary>
    /// Called at most once when the write has committed, before its caller is completed, and in commit order within a pipeline. Runs on the
    /// pipeline's loop; must not block or throw.
    /// </summary>
    internal Action<CommitResult>? OnCommit { get; init; }

    /// <summary>
    /// Called at most once, if the write turns out to have committed after its caller was cancelled or timed out. Use it to undo an effect
    /// that no client will learn of, such as a granted lease. Runs on the pipeline's loop; must not block or throw.
    /// </summary>
    internal Action<CommitResult>? OnLateCommit { get; init; }

    /// <summary>Sets the account and the quota class of the operations that are added until the returned scope is disposed of.</summary>
    internal ChargeScope ChargeTo(string? payer, QuotaClass quotaClass)
    {
        var scope = new ChargeScope(this, _charge);
        _charge = new QuotaCharge(payer, quotaClass);
        return scope;
    }

    /// <summary>Like <see cref="ChargeTo"/>, but keeps the current account.</summary>
    internal ChargeScope ChargeAs(QuotaClass quotaClass) => ChargeTo(_charge.Account, quotaClass);

    /// <summary>
    /// Declares new client data that is contained in an operation which is exempt from the quotas, so that the quotas check that data
    /// anyway. For example, rewriting a lock's znode is exempt because a release must always succeed, but a new waiter in that znode is
    /// declared with this method.
    /// </summary>
    internal void DeclareEmbedded(QuotaCharge charge, int bytes, int previousBytes = 0)
    {
        _embedded ??= [];
        _embedded.Add(new EmbeddedData(charge, bytes, previousBytes));
    }

    /// <summary>
    /// Whether the operation at this index leaves data in the store: true for a create or a setData, unless the next operation deletes the
    /// same znode. Such a pair serves only to check that a znode is absent or to trigger a watch.
    /// </summary>
    internal bool StoresData(int index) =>
        _operations[index] is WriteOperation.Create or WriteOperation.SetData
        && !(index + 1 < _operations.Count && _operations[index + 1] is WriteOperation.Delete next && next.Path == _operations[index].Path);

    /// <summary>
    /// Adds the creation of a znode. For a sequential znode, the result does not include the name that ZooKeeper chose: that name is only
    /// in ZooKeeper's reply, and the commit pipeline must be able to report a result even if the reply is lost.
    /// </summary>
    internal AtomicWrite Create(string path, ReadOnlyMemory<byte> data, CreateMode mode) =>
        Add(new WriteOperation.Create(path, data, mode));

    /// <summary>
    /// Adds the creation of a znode whose parent can ever be deleted and re-created. The znode is created, deleted and created again, which
    /// only watchers can observe. It is thereby a re-created znode itself, so its own children must be created in this way too.
    /// </summary>
    /// <remarks>
    /// This works around ZooKeeper's snapshot recovery since 3.8.5 and 3.9.4 (ZOOKEEPER-4846). A restarting server replays transactions
    /// that its fuzzy snapshot partly contains. It deletes and re-creates the parent, but skips creating the child because it already has
    /// that znode. The child then exists but is missing from the parent's children, so the next snapshot omits it, and the next restart
    /// loses it. The extra deletion forces the replay to create it.
    /// </remarks>
    internal AtomicWrite CreateReplaySafe(string path, ReadOnlyMemory<byte> data) =>
        Create(path, default, CreateMode.Persistent).Delete(path, -1).Create(path, data, CreateMode.Persistent);

    /// <summary>Adds the deletion of a znode. Version -1 (any version) is safe only for paths that are never reused.</summary>
    internal AtomicWrite Delete(string path, int version) => Add(new WriteOperation.Delete(path, version));

    /// <summary>
    /// Adds a write of a znode's data, conditional on its version. The quotas count data beyond <paramref name="previousBytes"/> as growth.
    /// </summary>
    /// <remarks>
    /// After 2^32 changes a znode really has version -1, which ZooKeeper treats as "any version". To keep the write conditional in that
    /// case, it is followed by a check for version 0, which succeeds only if the version was -1.
    /// </remarks>
    internal AtomicWrite SetData(string path, ReadOnlyMemory<byte> data, int version, int previousBytes = 0)
    {
        Add(new WriteOperation.SetData(path, data, version) { PreviousBytes = Math.Max(previousBytes, AssumedPreviousBytes) });
        if (version == -1)
        {
            Check(path, 0);
        }

        return this;
    }

    /// <summary>Adds an unconditional setData (with empty data by default), which triggers watches and increments the version.</summary>
    internal AtomicWrite Touch(string path, ReadOnlyMemory<byte> data = default, int previousBytes = 0) =>
        Add(new WriteOperation.SetData(path, data, -1) { PreviousBytes = Math.Max(previousBytes, AssumedPreviousBytes) });

    /// <summary>Adds a check that a znode exists and has a version; -1 for any version.</summary>
    internal AtomicWrite Check(string path, int version) => Add(new WriteOperation.Check(path, version));

    /// <summary>
    /// Adds an operation on behalf of a <see cref="WriteAttachment"/>, such as an idempotency record. The attachment later receives the
    /// result.
    /// </summary>
    internal AtomicWrite Add(WriteAttachment attachment, WriteOperation operation)
    {
        _attachments ??= [];
        _attachments.Add((_operations.Count, attachment));
        return Add(operation);
    }

    /// <summary>The <see cref="WriteAttachment"/> that added the operation at this index; null for an ordinary operation.</summary>
    internal WriteAttachment? AttachmentAt(int operation) => _attachments?.Find(entry => entry.Operation == operation).Attachment;

    /// <summary>The znodes that attachments create in the operations after this index. ZooKeeper skips these if that operation fails.</summary>
    internal (string Path, WriteAttachment Attachment)[] AttachedCreationsAfter(int operation) =>
        [
            .. (_attachments ?? [])
                .Where(entry => entry.Operation > operation && _operations[entry.Operation] is WriteOperation.Create)
                .Select(entry => (_operations[entry.Operation].Path, entry.Attachment)),
        ];

    /// <summary>
    /// Reports the result to each <see cref="WriteAttachment"/> of this write. After a failure, only the attachment whose operation failed
    /// is notified.
    /// </summary>
    internal void CompleteAttachments(CommitResult result)
    {
        foreach ((int operation, WriteAttachment attachment) in _attachments ?? [])
        {
            if (result.Committed || operation == result.FailedIndex)
            {
                attachment.Complete(result);
            }
        }
    }

    /// <summary>
    /// Whether this write was rejected because another writer has changed one of its znodes. A missing parent directory is not a conflict.
    /// </summary>
    internal bool IsConflict(CommitResult result) =>
        result.Error switch
        {
            ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NotEmpty => true,
            ErrorCode.NoNode => _operations[result.FailedIndex] is not WriteOperation.Create,
            _ => false,
        };

    internal AtomicWrite Add(WriteOperation operation)
    {
        _operations.Add(operation);
        Bytes += OverheadBytes + Encoding.UTF8.GetByteCount(operation.Path) + operation.DataBytes;
        operation.Charge = _charge;
        return this;
    }

    /// <summary>When disposed, restores the account and the quota class that applied before <see cref="ChargeTo"/>.</summary>
    internal readonly struct ChargeScope(AtomicWrite write, QuotaCharge previous) : IDisposable
    {
        public void Dispose() => write._charge = previous;
    }
}
