using System.Text.Json;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Engine;

/// <summary>One caller's change of a document; completes with the answer to that caller.</summary>
/// <param name="apply">Makes the change. May be called again, when the document turns out to have another content.</param>
/// <param name="endsWrite">
/// Whether nothing may follow it in the same write: its answer tells the version, and a second change of that version would be taken for the
/// first one.
/// </param>
/// <param name="deadline">By when its caller is answered.</param>
/// <param name="record">What is created along with it; null for nothing.</param>
internal sealed class DocumentChange<T, TOutcome>(
    Func<DocumentNode<T>, Applied<T, TOutcome>> apply,
    bool endsWrite,
    Deadline deadline,
    OutcomeRecord? record
) : SharedCall<DocumentAnswer<TOutcome>>
{
    private Applied<T, TOutcome> _applied;

    /// <summary>To whom it is charged if it makes the document.</summary>
    internal string? Account { get; } = StoreAccount.Current;

    /// <summary>Whether nothing may follow it in the same write; that may depend on what it made of the document when it was applied last.</summary>
    internal bool EndsWrite => endsWrite || _applied.EndsWrite;

    internal Deadline Deadline => deadline;

    internal OutcomeRecord? Record => record;

    /// <summary>Whether it can wait a moment for one that cannot, to travel with that.</summary>
    internal bool IsPatient { get; init; }

    /// <summary>Whether it changed the document when it was applied last.</summary>
    internal bool IsEffective => _applied.IsEffective;

    /// <returns>The document as the next change of the same write finds it.</returns>
    internal DocumentNode<T> ApplyTo(DocumentNode<T> document)
    {
        _applied = apply(document);
        return IsEffective ? document with { Content = _applied.Content, Zxid = null } : document;
    }

    /// <summary>What was applied last is done.</summary>
    /// <param name="written">The write that it was part of; null if that changed nothing.</param>
    internal void Settle(CommitResult? written) =>
        TrySetResult(new DocumentAnswer<TOutcome>(IsEffective, _applied.Outcome, written?.Zxid ?? 0, written?.CommittedAtMs ?? 0));

    /// <summary>Whether it has more to it than the document's new content.</summary>
    internal bool HasCompanions => IsEffective && (record is not null || _applied.Besides is not null);

    /// <summary>Adds what happens in the transaction of the write.</summary>
    internal void AddCompanionsTo(AtomicWrite unit, DocumentKind<T, TOutcome> kind)
    {
        record?.AddTo(unit, JsonSerializer.SerializeToUtf8Bytes(_applied.Outcome, kind.Outcomes));
        if (record is not null && _applied.IsProvisional)
        {
            unit.Delete(record.Path, -1);
        }

        _applied.Besides?.Invoke(unit);
    }
}

/// <summary>What a change makes of a document.</summary>
/// <param name="IsEffective">False if it is refused, and the document stays as it is.</param>
/// <param name="Content">The content after it.</param>
/// <param name="Outcome">What the caller is told.</param>
internal readonly record struct Applied<T, TOutcome>(bool IsEffective, T Content, TOutcome Outcome)
{
    /// <summary>Whether no other change may follow in the same write.</summary>
    internal bool EndsWrite { get; init; }

    /// <summary>
    /// Whether the change is not yet what its caller asked for, so that a repetition must not be answered from it. Its record is made and removed in the
    /// same transaction: that proves that there was none.
    /// </summary>
    internal bool IsProvisional { get; init; }

    /// <summary>Adds what else is to happen in the same transaction; null for nothing. No operation may fail for long.</summary>
    internal Action<AtomicWrite>? Besides { get; init; }
}

/// <summary>The answer to a change.</summary>
/// <param name="IsEffective">False if it was refused.</param>
/// <param name="Outcome">What the change tells.</param>
/// <param name="Zxid">The transaction of the write that it was part of.</param>
/// <param name="WrittenAtMs">When that was, by the leader's wall clock, milliseconds since 1970; for people to read.</param>
internal readonly record struct DocumentAnswer<TOutcome>(bool IsEffective, TOutcome Outcome, long Zxid, long WrittenAtMs);
