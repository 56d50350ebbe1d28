using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.Locks;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts.Leases;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Locks;
using LockService.Store.Feeds;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Leases;

/// <summary>The endpoints that work on leases of any kind: batch renewal, batch release, lookup and events.</summary>
internal static class LeaseEndpoints
{
    public static void MapLeases(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder leases = routes
            .MapGroup("/v1/leases")
            .WithTag("Leases", "Renew, release, inspect and watch leases of any kind.")
            .WithMetadata(LeaseExamples.All)
            .WithStoreProblems()
            .WithPermission(kind: null);
        leases.MapPost("/renew", RenewAsync).WithName("renewLeases").AsRenewalOrRelease();
        leases.MapPost("/release", ReleaseAsync).WithName("releaseLeases").AsRenewalOrRelease();
        // A token does not reveal its resource, so a client that may read some resource of these kinds may see every token.
        leases
            .MapGet("/revoked", ListenToRevokedAsync)
            .WithName("listenToRevokedLeases")
            .WithMetadata(new RouteAccess(Kind: null, Verb: null, Area: null) { AnyKindOf = LeaseKind.RevocableFolders })
            .WithProblems(ProblemKind.TooManyWaiters);
        leases.MapMethods($"/{{{LeaseIdInPath.Parameter}}}", Methods.GetAndHead, GetAsync).WithName("getLease").AllowStaleReads();
        leases
            .MapGet($"/{{{LeaseIdInPath.Parameter}}}/events", ListenAsync)
            .WithName("listenToLease")
            .WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Renew several leases</summary>
    /// <remarks>
    /// Renews up to 1,000 leases of any kind except message leases, so that a process needs only one heartbeat. Each TTL restarts from when
    /// you sent this request; send `ttlMs` to change it. Leases that have ended are listed in `lost`, and the status is still 200. The
    /// request is not atomic: 503 means that no lease was renewed, and 504 that some may have been. It is safe to retry.
    /// </remarks>
    private static async Task<Ok<RenewLeasesReply>> RenewAsync(
        BodyOnlyRequest<RenewLeasesRequest> request,
        BulkLeaseRecipe bulkLeases,
        CancellationToken cancellationToken
    )
    {
        TimeSpan? ttl = Durations.FromMilliseconds(request.Body.TtlMs);
        RenewedLeases leases = await bulkLeases.RenewAsync(request.Body.LeaseIds, ttl, cancellationToken);
        return TypedResults.Ok(leases.ToReply());
    }

    /// <summary>Release several leases</summary>
    /// <remarks>
    /// Releases up to 1,000 leases of any kind except message leases. Leases that had already ended are listed in `lost`. The request is
    /// not atomic: 503 means that no lease was released, and 504 that some may have been. It is safe to retry; leases that the first
    /// attempt released are then listed in `lost`.
    /// </remarks>
    private static async Task<Ok<ReleaseLeasesReply>> ReleaseAsync(
        BodyOnlyRequest<ReleaseLeasesRequest> request,
        BulkLeaseRecipe bulkLeases
    )
    {
        ReleasedLeases leases = await bulkLeases.ReleaseAsync(request.Body.LeaseIds);
        return TypedResults.Ok(new ReleaseLeasesReply(leases.Released, leases.Lost));
    }

    /// <summary>Watch for revoked leases</summary>
    /// <remarks>
    /// Streams a `revoked` server-sent event with the fencing token of each lease that is force-released, or whose group member is removed
    /// or replaced, for all clients. One stream covers all the leases of a process: if an event has one of your tokens, renew that lease to
    /// check whether you lost it. A `resync` event is sent first, and again whenever events may have been missed; renew all your leases
    /// when you receive it.
    /// </remarks>
    private static async Task<EventStream> ListenToRevokedAsync(
        LastEventId last,
        BulkLeaseRecipe bulkLeases,
        CancellationToken cancellationToken
    )
    {
        Subscription<RevokedLease> events = await bulkLeases.ListenToRevokedAsync(last.Value, cancellationToken);
        return EventStream.Of(events, LeaseTranslation.ToSent, hasLargeSnapshots: false);
    }

    /// <summary>Get a lease</summary>
    /// <remarks>
    /// The read is linearizable, but `remainingMs` is approximate; renew the lease to be sure how long it lasts. The lease id is a secret,
    /// and a proxy that logs paths will log it. Leases on queue messages cannot be looked up here; use `extend` to check them.
    /// </remarks>
    private static async Task<Results<Ok<LeaseStateReply>, LeaseLost>> GetAsync(
        LeaseIdInPath path,
        LockRecipe locks,
        CancellationToken cancellationToken
    )
    {
        LeaseState? lease = await locks.GetLeaseAsync(path.LeaseId, cancellationToken);
        return lease is null ? new LeaseLost() : TypedResults.Ok(lease.ToReply());
    }

    /// <summary>Watch a lease</summary>
    /// <remarks>
    /// Streams one server-sent event that says how the lease ended: `released`, `expired` or `revoked`, which ends the stream. Events can
    /// be delayed or lost with the connection, so the holder must still track the TTL itself.
    /// </remarks>
    private static async Task<Results<EventStream, LeaseLost>> ListenAsync(
        LeaseIdInPath path,
        LockRecipe locks,
        CancellationToken cancellationToken
    )
    {
        Subscription<LeaseEvent>? events = await locks.ListenToLeaseAsync(path.LeaseId, cancellationToken);
        return events is null ? new LeaseLost() : EventStream.Of(events, LockEventStream.ToSent, hasLargeSnapshots: false);
    }
}
