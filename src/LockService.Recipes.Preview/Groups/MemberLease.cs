using LockService.Recipes.Leases;

namespace LockService.Recipes.Preview.Groups;

/// <summary>A member's lease.</summary>
/// <param name="Generation">The group's membership generation; see <see cref="GroupState.Generation"/>.</param>
/// <param name="LeaseId">The secret that renews and releases the lease.</param>
/// <param name="FencingToken">Increases with every join of the group.</param>
/// <param name="Ttl">
/// The lease is valid for this long plus <paramref name="Waited"/>, counted from when the client sent the join or renewal.
/// </param>
/// <param name="Waited">The time from the arrival of the join until its write was sent to ZooKeeper; zero for a renewal.</param>
/// <param name="JoinedAt">The time of the join, on the wall clock of the instance that served it. For display only.</param>
/// <param name="ExpiresAt">The expiry time, on this instance's wall clock. For display only.</param>
public sealed record MemberLease(
    string Name,
    string Member,
    long Generation,
    string LeaseId,
    long FencingToken,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset JoinedAt,
    DateTimeOffset ExpiresAt
)
{
    internal static MemberLease Of(LeaseGrant grant, long generation) =>
        new(
            grant.Name,
            grant.Owner,
            generation,
            grant.LeaseId,
            grant.FencingToken,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
