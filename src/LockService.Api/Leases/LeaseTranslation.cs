using System.Text.Json;
using LockService.Api.Locks;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Leases;

/// <summary>Leases, from the terms of the recipes to those of the contract and back.</summary>
internal static class LeaseTranslation
{
    internal static RenewLeasesReply ToReply(this RenewedLeases leases) =>
        new(
            [.. leases.Renewed.Select(lease => new RenewedLeaseReply(lease.LeaseId, lease.Ttl.ToMilliseconds(), lease.ExpiresAt))],
            leases.Lost
        );

    internal static EventStream ToStream(this Subscription<BrokenLease> events) =>
        new(events, async (most, cancellation) => [.. (await events.ReadAsync(most, cancellation)).Select(ToSent)]);

    internal static LeaseStateReply ToReply(this LeaseState lease) =>
        new(
            lease.Kind,
            [.. lease.Names],
            lease.Holder.Owner,
            lease.Locks is null && lease.Permits is null ? lease.Holder.Mode.ToReply() : null,
            lease.Holder.FencingToken,
            lease.Holder.Remaining!.Value.ToMilliseconds(),
            lease.Ttl.ToMilliseconds(),
            lease.Holder.AcquiredAt,
            lease.Holder.Metadata,
            lease.Locks is null
                ? null
                : [.. lease.Locks.Select(one => new LeasedLock(one.Name, one.Mode.ToReply(), lease.Holder.FencingToken))],
            lease.Permits,
            lease.PoolMembers
        );

    private static SentEvent ToSent(BrokenLease one) =>
        new(
            one.IsResync ? "resync" : "broken",
            one.Id,
            JsonSerializer.SerializeToUtf8Bytes(new BrokenLeaseReply(one.FencingToken), ContractJson.Of<BrokenLeaseReply>())
        );
}
