namespace LockService.Testing.Histories;

/// <summary>A change of how many permits a semaphore has, or which. Times are those of <see cref="LockHistory.Now"/>.</summary>
/// <param name="Semaphore">Its name.</param>
/// <param name="Invoked">When it was asked for.</param>
/// <param name="Limit">How many.</param>
/// <param name="Members">Of a pool, which.</param>
/// <param name="Version">The transaction that did it; null if nobody knows whether it was done.</param>
public sealed record PermitChange(string Semaphore, TimeSpan Invoked, int Limit, IReadOnlyList<string>? Members, long? Version);

/// <summary>What was in force when.</summary>
internal sealed class PermitLimits(IEnumerable<PermitChange> changes)
{
    private readonly ILookup<string, PermitChange> _changes = changes
        .OrderBy(change => change.Version)
        .ToLookup(change => change.Semaphore);

    /// <summary>
    /// What a grant of a transaction may rest on: the last change before it; one in the same transaction, which may come behind it; and those of which nobody
    /// knows whether they were done.
    /// </summary>
    internal IReadOnlyList<PermitChange> At(string semaphore, long token)
    {
        PermitChange[] all = [.. _changes[semaphore]];
        return
        [
            .. all.Where(change => change.Version < token).TakeLast(1),
            .. all.Where(change => change.Version == token || change.Version is null),
        ];
    }
}
