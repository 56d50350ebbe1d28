using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using LockService.Store.Batching.Writes;
using LockService.Store.Commit;
using LockService.Store.Idempotency;

namespace LockService.Store.Documents;

/// <summary>
/// One request's change to a document, as its <see cref="DocumentWriter{T, TOutcome}"/> sees it. The request completes with the commit that
/// included the change, or with null if nothing was written.
/// </summary>
internal abstract class DocumentChange<T>(Deadline deadline, IdempotencyRecord? record) : WriteRequest<CommitResult?>(deadline, record)
{
    /// <summary>
    /// If true, no quota rejects the change. This is for undoing the change of a cancelled request, which must work in a full store, even
    /// if it has to create the document's znode.
    /// </summary>
    internal bool IsExempt { get; init; }

    /// <summary>Whether no later change may share the write.</summary>
    internal abstract bool EndsWrite { get; }

    /// <summary>
    /// If true, the write may be delayed by up to 50 ms so that it is batched with a release instead of conflicting with it.
    /// </summary>
    internal bool MayBeDelayed { get; init; }

    /// <summary>Whether the latest decision changed the document.</summary>
    internal abstract bool IsEffective { get; }

    /// <summary>Decides the change against the given state, and remembers the decision.</summary>
    /// <returns>The document as the next change in the same write sees it.</returns>
    internal abstract DocumentNode<T> ApplyTo(DocumentNode<T> document);

    /// <summary>Adds the idempotency record and the extra operations of an effective decision to the write.</summary>
    internal abstract void AddExtraOperationsTo(AtomicWrite write);
}

/// <summary>A change whose decision has an outcome for the caller.</summary>
/// <param name="apply">Decides the change. It runs again after every conflict, so it must have no lasting side effects.</param>
/// <param name="endsWrite">
/// If true, this is the last change in its write, and later changes go into the next write. Set it if the result includes the zxid as the
/// version of the new state. Otherwise a later change in the same write would give a different state the same zxid.
/// </param>
/// <param name="record">The idempotency record to create in the same transaction; null for none.</param>
internal sealed class DocumentChange<T, TOutcome>(
    Func<DocumentNode<T>, Decision<T, TOutcome>> apply,
    bool endsWrite,
    Deadline deadline,
    IdempotencyRecord? record
) : DocumentChange<T>(deadline, record)
{
    private Decision<T, TOutcome> _applied;

    /// <summary>How the idempotency record stores the outcome. If null, the record only says that the change was applied.</summary>
    internal JsonTypeInfo<TOutcome>? RecordedAs { get; init; }

    internal override bool EndsWrite => endsWrite;

    internal override bool IsEffective => _applied.IsEffective;

    internal override DocumentNode<T> ApplyTo(DocumentNode<T> document)
    {
        _applied = apply(document);
        return IsEffective ? document with { Content = _applied.Content, Zxid = null } : document;
    }

    /// <summary>Combines the last decision with the commit that the request has completed with.</summary>
    internal DocumentResult<TOutcome> ResultOf(CommitResult? written) =>
        new(IsEffective, _applied.Outcome, written?.Zxid ?? 0, written?.CommittedAtMs ?? 0);

    internal override void AddExtraOperationsTo(AtomicWrite write)
    {
        Record?.AddTo(write, RecordedAs is null ? "true"u8 : JsonSerializer.SerializeToUtf8Bytes(_applied.Outcome, RecordedAs));
        _applied.ExtraOperations?.Invoke(write);
    }
}
