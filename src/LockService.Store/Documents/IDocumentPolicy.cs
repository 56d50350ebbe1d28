using LockService.Store.Commit;

namespace LockService.Store.Documents;

/// <summary>
/// Everything about writing a document that a pure decision cannot know: which znodes store it, how a stale write is made to fail even if the
/// document was deleted and re-created (the ABA problem), and when to write. Documents with leases have their own policy, and all others
/// use <see cref="ChildlessDocumentPolicy{T}"/>.
/// </summary>
internal interface IDocumentPolicy<T>
{
    /// <summary>
    /// Updates stored content with what only this instance knows, before a change is decided. For a lock, for example, it removes the
    /// waiters of instances that are known to be dead. It turns an expired counter into a missing one.
    /// </summary>
    T ApplyLocalState(T content);

    /// <summary>Completes the decided content just before it is written.</summary>
    T PrepareWrite(T content);

    /// <summary>
    /// Fills in the values that depend on the zxid of the document's last write, such as fencing tokens. Called after a write or a read.
    /// </summary>
    T ApplyZxid(T content, long zxid);

    /// <summary>
    /// Whether the write of this content is latency-sensitive. If so, the writer requests a turn (see <see cref="Turns.TurnTaking"/>) after
    /// its first conflict already.
    /// </summary>
    bool RequestsTurnEarly(T content);

    /// <summary>
    /// Whether this instance expects to write the document again soon, for example to release a lease. If so, a change that may be delayed
    /// (<see cref="DocumentChange{T}.MayBeDelayed"/>) waits briefly to be batched with that write.
    /// </summary>
    bool IsAboutToChange(string path, T content);

    /// <summary>
    /// Whether another instance would notify this one before it made <see cref="IsAboutToChange"/> untrue. If not, cached content may be
    /// long out of date, and the writer checks it while it delays a change.
    /// </summary>
    bool IsWatched(T content);

    /// <summary>Whether the document's znode may have children. If not, a znode with children belongs to another program.</summary>
    bool AllowsChildren { get; }

    /// <summary>
    /// Whether a document usually does not exist, as with a free lock. A writer then caches its absence, and tries to create an uncached
    /// document without reading first (<see cref="OptimisticCreate"/>).
    /// </summary>
    bool IsUsuallyAbsent { get; }

    /// <summary>The maximum number of changes in one write, which bounds the time to apply them and the size of the write.</summary>
    int MaxChangesPerWrite { get; }

    /// <summary>The znodes to read before a change: the document, and then its directory if the write must check that too.</summary>
    string[] NodesOf(string path);

    /// <summary>Whether the content describes an existing document, as opposed to a missing or removed one.</summary>
    bool HasNode(T content);

    /// <summary>Adds the operations that create, replace or remove a document, conditional on the state that was read.</summary>
    void AddChangeTo(AtomicWrite write, string path, DocumentNode<T> before, T after, Func<T, ReadOnlyMemory<byte>> serialize);

    /// <summary>Adds a check that an existing document is unchanged.</summary>
    void AddCheckTo(AtomicWrite write, string path, DocumentNode<T> document);

    /// <summary>The state of the document after the write from <see cref="AddChangeTo"/> has committed.</summary>
    DocumentNode<T> After(DocumentNode<T> before, T after, CommitResult written);

    /// <summary>Reads or repairs what the next attempt needs, after an operation on another znode than the document's has failed.</summary>
    /// <returns>False if reading the document again is enough.</returns>
    Task<bool> TryResolveConflictAsync(string path, AtomicWrite write, CommitResult rejection, T before, T after, Deadline deadline);

    /// <summary>Called after the write has committed, on any thread. Must not block or throw.</summary>
    void OnCommitted(string path, T before, T after, CommitResult written);
}
