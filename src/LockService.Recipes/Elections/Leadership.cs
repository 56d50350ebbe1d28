using System.Text;
using LockService.Recipes.Leases;

namespace LockService.Recipes.Elections;

/// <summary>A leader's lease.</summary>
/// <param name="Candidate">The leader's name.</param>
/// <param name="Value">The leader's published JSON value.</param>
/// <param name="Term">Increases with every new leader, and serves as its fencing token.</param>
/// <param name="LeaseId">The secret that renews and releases the lease.</param>
/// <param name="Ttl">The lease lasts this long plus <paramref name="Waited"/>, counted from when the campaign or renewal was sent.</param>
/// <param name="Waited">
/// The time from the campaign's arrival until the granting write was sent to ZooKeeper, including any wait in the queue; zero for other
/// requests.
/// </param>
/// <param name="ElectedAt">The time of the grant on the granting instance's wall clock. Informational only.</param>
/// <param name="ExpiresAt">The time of expiry on this instance's wall clock. Informational only.</param>
public sealed record Leadership(
    string Name,
    string Candidate,
    ReadOnlyMemory<byte> Value,
    long Term,
    string LeaseId,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset ElectedAt,
    DateTimeOffset ExpiresAt
)
{
    internal static Leadership Of(LeaseGrant grant, string? value) =>
        new(
            grant.Name,
            grant.Owner,
            Encoding.UTF8.GetBytes(value ?? "null"),
            grant.FencingToken,
            grant.LeaseId,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
