using System.Text.Json;
using LockService.Api.Http;
using LockService.Api.Locks;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Leases;
using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Store.Feeds;

namespace LockService.Api.Leases;

/// <summary>Maps the recipes' lease types to the API's response types.</summary>
internal static class LeaseTranslation
{
    internal static RenewLeasesReply ToReply(this RenewedLeases leases) =>
        new(
            [.. leases.Renewed.Select(lease => new RenewedLeaseReply(lease.LeaseId, lease.Ttl.ToMilliseconds(), lease.ExpiresAt))],
            leases.Lost
        );

    internal static EventStream ToStream(this Subscription<RevokedLease> events) =>
        new(events, async (most, cancellationToken) => [.. (await events.ReadAsync(most, cancellationToken)).Select(ToSent)]);

    internal static LeaseStateReply ToReply(this LeaseState lease) =>
        new(
            lease.Kind,
            lease.Name,
            lease.Holder.Owner,
            lease.Permits is null ? lease.Holder.Mode.ToReply() : null,
            lease.Holder.FencingToken,
            lease.Holder.Remaining!.Value.ToMilliseconds(),
            lease.Ttl.ToMilliseconds(),
            lease.Holder.AcquiredAt,
            lease.Holder.Metadata,
            lease.Permits
        );

    private static SentEvent ToSent(RevokedLease change) =>
        new(
            change.IsResync ? "resync" : "revoked",
            change.Id,
            JsonSerializer.SerializeToUtf8Bytes(new RevokedLeaseReply(change.FencingToken), ContractJson.Of<RevokedLeaseReply>())
        );
}
