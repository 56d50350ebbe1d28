namespace LockService.Recipes.Leases;

/// <summary>The holder of a lease.</summary>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="Remaining">The approximate remaining TTL; null for a Curator or kazoo holder.</param>
public sealed record HolderSummary(
    string Owner,
    LockMode Mode,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan? Remaining,
    IReadOnlyDictionary<string, string> Metadata
)
{
    /// <summary>The id by which a revocation names this holder; null for a Curator or kazoo holder.</summary>
    public string? Id { get; init; }

    /// <summary>The authenticated identity that sent the request; null without authentication.</summary>
    public string? Principal { get; init; }

    /// <summary>The lock delay that follows if the lease expires or is revoked.</summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>
    /// The remaining TTL by this instance's countdown; null for a Curator or kazoo holder. Unlike <see cref="Remaining"/>, it does not stay
    /// at zero for a lease that expires late, so a client can pace its retries by it.
    /// </summary>
    internal TimeSpan? Countdown { get; init; }

    /// <summary>The holder's published JSON value; null for none.</summary>
    internal string? Value { get; init; }

    /// <summary>The number of semaphore permits held; 0 for other leases.</summary>
    internal int Permits { get; init; }
}

/// <summary>A delay that keeps a lock, permits or a leadership unavailable after a lease has ended.</summary>
/// <param name="Id">The id by which a revocation names this delay.</param>
/// <param name="Owner">The display name of the former holder.</param>
/// <param name="Token">The token by which a revocation can name it too. Delays that began together share it.</param>
/// <param name="Remaining">The approximate remaining time.</param>
/// <param name="Mode">Shared if the delay blocks only writers.</param>
public sealed record DelaySummary(string Id, string Owner, long Token, TimeSpan Remaining, LockMode Mode);
