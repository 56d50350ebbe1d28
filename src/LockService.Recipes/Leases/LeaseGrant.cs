namespace LockService.Recipes.Leases;

/// <summary>A granted or renewed lease.</summary>
/// <param name="LeaseId">The secret that renews and releases it.</param>
/// <param name="FencingToken">Higher than the token of every earlier exclusive grant of this resource.</param>
/// <param name="Mode">Exclusive or shared.</param>
/// <param name="Owner">The owner from the request.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">
/// The time from the request's arrival until the granting write was sent to ZooKeeper, including any wait for a holder; zero for a renewal.
/// </param>
/// <param name="AcquiredAt">The time of the grant on the granting instance's wall clock. Informational only.</param>
/// <param name="ExpiresAt">The time of expiry on this instance's wall clock. Informational only.</param>
public sealed record LeaseGrant(
    string Name,
    string LeaseId,
    long FencingToken,
    LockMode Mode,
    string Owner,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset AcquiredAt,
    DateTimeOffset ExpiresAt
)
{
    /// <summary>The number of semaphore permits held; 0 for other leases.</summary>
    internal int Permits { get; init; }
}
