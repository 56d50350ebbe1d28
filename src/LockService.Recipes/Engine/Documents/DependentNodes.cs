using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes.Engine.Documents;

/// <summary>Manages child znodes that are created and deleted in the same writes as their document, such as the leases of a lock.</summary>
/// <remarks>
/// The children also solve the ABA problem. A re-created znode restarts at version 0, so a stale write could pass its version check. But
/// child names are never reused, and every write requires a child from the state that it read, which a re-created znode cannot have.
/// </remarks>
internal abstract class DependentNodes<T>
{
    /// <summary>Prepares content for a decision by removing the entries that this instance knows to have ended.</summary>
    internal abstract T Refresh(T content);

    /// <summary>
    /// Whether the write of this content is latency-sensitive. If so, the writer asks the other instances to pause (see
    /// <see cref="TurnTaking"/>) after every conflict, instead of only after several.
    /// </summary>
    internal abstract bool IsUrgent(T content);

    /// <summary>
    /// Whether this instance expects to change the document soon, so that a change that may be delayed can share that write.
    /// </summary>
    internal abstract bool IsAboutToChange(string path, T content);

    /// <summary>Prepares content for writing. Non-null content must have at least one child znode afterwards.</summary>
    internal abstract T PrepareWrite(T content);

    /// <summary>The account that pays for the document, even when a background task rewrites it; null if there is none.</summary>
    internal abstract string? AccountOf(T content);

    /// <summary>
    /// Fills in the values that depend on the zxid of the document's last write, such as fencing tokens. Called after a write or a read.
    /// </summary>
    internal abstract T ApplyZxid(T content, long zxid);

    /// <summary>
    /// Adds the creation and deletion of children to a write. Unless the document is new, at least one operation must require a child of
    /// the previous content.
    /// </summary>
    internal abstract void AddTo(AtomicWrite write, string path, T before, T after);

    /// <summary>Called after the write has committed, on any thread. Must not block or throw.</summary>
    internal abstract void OnCommitted(string path, T before, T after, CommitResult written);

    /// <summary>
    /// Adds a request that other instances pause their writes (see <see cref="TurnTaking"/>). A pause of zero ends the turn.
    /// </summary>
    internal abstract void AddTurnNotice(AtomicWrite write, string path, TimeSpan pause);

    /// <summary>Called when an operation on a child has failed. Reads or repairs what the next attempt needs.</summary>
    internal abstract Task ResolveConflictAsync(string path, AtomicWrite write, CommitResult rejection, T after, Deadline deadline);
}
