using LockService.Recipes.Leases;

namespace LockService.Recipes.Semaphores;

/// <summary>A lease on permits.</summary>
/// <param name="LeaseId">The secret that renews and releases it.</param>
/// <param name="FencingToken">The zxid of the grant. Leases that are granted together share a token.</param>
/// <param name="Owner">The owner from the request.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">
/// The time from the request's arrival until the granting write was sent to ZooKeeper, including any wait in the queue; zero for a renewal.
/// </param>
/// <param name="AcquiredAt">The time of the grant on the granting instance's wall clock. Informational only.</param>
/// <param name="ExpiresAt">The time of expiry on this instance's wall clock. Informational only.</param>
public sealed record PermitGrant(
    string Name,
    int Permits,
    string LeaseId,
    long FencingToken,
    string Owner,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset AcquiredAt,
    DateTimeOffset ExpiresAt
)
{
    internal static PermitGrant Of(LeaseGrant grant) =>
        new(
            grant.Name,
            grant.Permits,
            grant.LeaseId,
            grant.FencingToken,
            grant.Owner,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
