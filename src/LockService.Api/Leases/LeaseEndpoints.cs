using LockService.Api.Access;
using LockService.Api.Locks;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Leases;

/// <summary>Leases of all kinds, for their holders: many renewed or released at once, or one looked up.</summary>
internal static class LeaseEndpoints
{
    public static void MapLeases(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder leases = routes
            .MapGroup("/v1/leases")
            .WithTag("Leases", "Leases of all kinds, for their holders.")
            .WithMetadata(LeaseExamples.All)
            .WithStoreProblems()
            .WithPermission(kind: null);
        leases.MapPost("/renew", RenewAsync).WithName("renewLeases").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        leases.MapPost("/release", ReleaseAsync).WithName("releaseLeases").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        leases.MapGet("/broken", ListenToBrokenAsync).WithName("listenToBrokenLeases").WithProblems(ProblemKind.TooManyWaiters);
        leases.MapRead($"/{{{LeaseIdInPath.Parameter}}}", GetAsync).WithName("getLease");
        leases
            .MapGet($"/{{{LeaseIdInPath.Parameter}}}/events", ListenAsync)
            .WithName("listenToLease")
            .WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Renew many leases at once</summary>
    /// <remarks>
    /// The heartbeat of a process: up to 1,000 leases of any kinds in one request, and few transactions. Each now lasts its TTL, or `ttlMs` from now on,
    /// counted from the sending of this request. Those that have ended are returned as `lost`, and the answer is 200 all the same. They are renewed in parts:
    /// 503 if none was, 504 if some may have been; just send the request again.
    /// </remarks>
    private static async Task<Answer<RenewLeasesReply>> RenewAsync(
        NamelessCommand<RenewLeasesRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? ttl = command.Body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        RenewedLeases leases = await coordination.Leases.RenewAsync(command.Body.LeaseIds, ttl, command.Key, cancellation);
        return JsonAnswer.Ok(leases.ToReply());
    }

    /// <summary>Release many leases at once</summary>
    /// <remarks>
    /// Up to 1,000 leases of any kinds. Those that had ended before are returned as `lost`. They are released in parts: 503 if none was, 504 if some may have
    /// been. Sending the request again is safe; `lost` then has what the first one released.
    /// </remarks>
    private static async Task<Answer<ReleaseLeasesReply>> ReleaseAsync(
        NamelessCommand<ReleaseLeasesRequest> command,
        Coordination coordination
    )
    {
        ReleasedLeases leases = await coordination.Leases.ReleaseAsync(command.Body.LeaseIds, command.Key);
        return JsonAnswer.Ok(new ReleaseLeasesReply(leases.Released, leases.Lost));
    }

    /// <summary>Follow the leases that are force-released</summary>
    /// <remarks>
    /// Server-sent events: `broken`, with the fencing token of the lease, whoever has it. One stream is enough for all that a program holds: when one of its own
    /// tokens comes, it renews that lease, and is told whether it is lost. The first event is `resync`, and so is whichever comes where some may be missing: renew all.
    /// </remarks>
    private static async Task<EventStream> ListenToBrokenAsync(
        LastEventId last,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        // A token tells nothing of what it was for. So it is for everybody who can hold something.
        AccessCheck.Readable(context, HotResource.Kinds);
        Subscription<BrokenLease> events = await coordination.Leases.ListenToBrokenAsync(last.Value, cancellation);
        return events.ToStream();
    }

    /// <summary>Look up a lease</summary>
    /// <remarks>
    /// Linearizable. What is left of the lease is about right; to be sure of it, renew. The lease id is a secret: a proxy that logs paths logs it. Leases on
    /// messages of queues are not known here: to `extend` one tells whether it lasts.
    /// </remarks>
    private static async Task<Results<Answer<LeaseStateReply>, LeaseLost>> GetAsync(
        LeaseIdInPath path,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        LeaseState? lease = await coordination.Locks.GetLeaseAsync(path.LeaseId, cancellation);
        return lease is null ? new LeaseLost() : JsonAnswer.Ok(lease.ToReply());
    }

    /// <summary>Follow a lease to its end</summary>
    /// <remarks>
    /// Server-sent events for the holder: `expiring-soon`, again after every renewal, and then `released`, `expired` or `broken`, which ends the
    /// stream; it does not end before the lease does. A holder that hears nothing must still count its lease itself.
    /// </remarks>
    private static async Task<Results<EventStream, LeaseLost>> ListenAsync(
        LeaseIdInPath path,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<LockEvent>? events = await coordination.Locks.ListenToLeaseAsync(path.LeaseId, cancellation);
        return events is null ? new LeaseLost() : events.ToStream();
    }
}
