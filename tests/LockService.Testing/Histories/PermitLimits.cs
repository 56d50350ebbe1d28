namespace LockService.Testing.Histories;

/// <summary>A change to a semaphore's limit. Times are those of <see cref="LockHistory.Now"/>.</summary>
/// <param name="Semaphore">The semaphore's name.</param>
/// <param name="Invoked">When the request was sent.</param>
/// <param name="Limit">The new number of permits.</param>
/// <param name="Version">The zxid of the change, or null if its outcome is unknown.</param>
public sealed record PermitChange(string Semaphore, TimeSpan Invoked, int Limit, long? Version);

/// <summary>Looks up which semaphore limits may have applied to a grant.</summary>
internal sealed class PermitLimits(IEnumerable<PermitChange> changes)
{
    private readonly ILookup<string, PermitChange> _changes = changes
        .OrderBy(change => change.Version)
        .ToLookup(change => change.Semaphore);

    /// <summary>
    /// Returns the limits that may have applied to the grant with zxid <paramref name="token"/>: the last earlier change, any change in the
    /// same transaction, and every change with an unknown outcome.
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
