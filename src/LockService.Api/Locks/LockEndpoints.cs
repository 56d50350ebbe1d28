using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Locks;

/// <summary>Leased locks with fencing tokens.</summary>
internal static class LockEndpoints
{
    public static void MapLocks(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder locks = routes
            .MapGroup("/v1/locks")
            .WithTag("Locks", "Leased locks with fencing tokens, single ones and several at once.")
            .WithMetadata(LockExamples.All)
            .WithStoreProblems()
            .WithPermission("locks");
        locks.MapRead("", ListAsync).WithName("listLocks");
        locks
            .MapPost("/{name}/acquire", AcquireAsync)
            .WithName("acquireLock")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        locks.MapPost("/{name}/renew", RenewAsync).WithName("renewLock").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        locks
            .MapPost("/{name}/convert", ConvertAsync)
            .WithName("convertLock")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        locks
            .MapPost("/{name}/release", ReleaseAsync)
            .WithName("releaseLock")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        locks
            .MapPost("/{name}/verify", VerifyAsync)
            .WithName("verifyLock")
            .WithPermission("locks", Verb.Read)
            .WithProblems(ProblemKind.TooLarge, ProblemKind.UnsupportedMediaType);
        locks.MapRead("/{name}", GetAsync).WithName("getLock");
        locks
            .MapDelete("/{name}", ForceReleaseAsync)
            .WithName("forceReleaseLock")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys();
        locks.MapGet("/{name}/events", ListenAsync).WithName("listenToLock").WithProblems(ProblemKind.TooManyWaiters);
        routes
            .MapGroup("/v1/waits")
            .WithTags("Locks")
            .WithMetadata(LockExamples.All)
            .WithStoreProblems()
            .WithPermission("locks")
            .MapRead("", GetWaitsAsync)
            .WithName("getWaits");
    }

    /// <summary>List held locks</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix` and are held. `next` is what to give as `after` for the next page, null on
    /// the last one. A lock held throughout the request is listed; one that comes or goes meanwhile may be missing.
    /// </remarks>
    private static async Task<Answer<LockListReply>> ListAsync(PageQuery query, Coordination coordination, CancellationToken cancellation)
    {
        Page<LockState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Locks.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(page.ToReply());
    }

    /// <summary>See who waits for whom</summary>
    /// <remarks>
    /// Over all locks that you may read, and all instances. Owners who wait for each other are in `deadlocks`; they go on when one of them gives up, or its lease
    /// ends. Owners are told apart by their names.
    /// </remarks>
    private static async Task<Answer<WaitsReply>> GetWaitsAsync(
        HttpContext context,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        WaitGraph graph = await coordination.Locks.GetWaitsAsync(AccessCheck.Readable(context, "locks"), cancellation);
        return JsonAnswer.Ok(graph.ToReply());
    }

    /// <summary>Acquire a lock</summary>
    /// <remarks>
    /// Grants a lease on the lock, at once if it is free, or in its turn within `waitMs`: the highest `priority` first, and first come, first served within each. The lease is yours until `ttlMs` after you sent
    /// this request, plus `waitedMs` of the answer; renew it before. Hand `fencingToken` to whatever the lock protects, so that it can refuse
    /// a holder that overslept. Disconnecting ends the wait.
    /// </remarks>
    private static async Task<Results<Answer<LeaseReply>, LockHeld, LeaseLost>> AcquireAsync(
        Command<AcquireRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        AcquireResult result = await coordination.Locks.AcquireAsync(command.Name, ToOptions(command, context), cancellation);
        return result switch
        {
            AcquireResult.Granted(var grant) => JsonAnswer.Ok(grant.ToReply()),
            AcquireResult.Held held => new LockHeld(held),
            AcquireResult.Ended => new LeaseLost(),
            AcquireResult.OtherMode(var mode) => throw new ProblemException(OtherMode(mode)),
            _ => throw new InvalidOperationException($"Unknown result {result}."),
        };
    }

    /// <summary>Renew a lease</summary>
    /// <remarks>The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.</remarks>
    private static async Task<Results<Answer<LeaseReply>, LeaseLost>> RenewAsync(
        Command<RenewRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? ttl = command.Body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        LockGrant? grant = await coordination.Locks.RenewAsync(command.Name, command.Body.LeaseId, ttl, command.Key, cancellation);
        return grant is null ? new LeaseLost() : JsonAnswer.Ok(grant.ToReply());
    }

    /// <summary>Share a lock that you hold, or have it alone</summary>
    /// <remarks>
    /// From exclusive to shared it is done at once, and nobody has the lock in between; who waits right behind to share it gets it, too. From shared to exclusive
    /// you wait for the other holders, before all others who wait. If the time is over, or another holder wants the same, you go on sharing the lock. The lease stays
    /// the same and is renewed, counted from the sending of this request, plus `waitedMs`. `fencingToken` is a new one. A lock that has this mode already keeps its token.
    /// </remarks>
    private static async Task<Results<Answer<LeaseReply>, LockHeld, ConversionConflict, LeaseLost>> ConvertAsync(
        Command<ConvertRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new AcquireOptions
        {
            LeaseId = command.Body.LeaseId,
            Mode = command.Body.Mode!.Value.ToRecipe(),
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Owner = CallerAddress.Of(context),
            Key = command.Key,
            Liveness = context.Features.Get<CallerLiveness>(),
            MayRead = AccessCheck.Readable(context, "locks"),
        };
        return await coordination.Locks.ConvertAsync(command.Name, options, cancellation) switch
        {
            AcquireResult.Granted(var grant) => JsonAnswer.Ok(grant.ToReply()),
            AcquireResult.Held held => new LockHeld(held),
            AcquireResult.ConversionConflict => new ConversionConflict(),
            _ => new LeaseLost(),
        };
    }

    /// <summary>Release a lock</summary>
    /// <remarks>Ends the lease; the next waiter gets the lock at once, or when `minHoldMs` is over.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> ReleaseAsync(Command<ReleaseLockRequest> command, Coordination coordination) =>
        await coordination.Locks.ReleaseAsync(command.Name, command.Body.LeaseId, command.Key, command.Body.Reopen)
            ? TypedResults.NoContent()
            : new LeaseLost();

    /// <summary>Verify a holder</summary>
    /// <remarks>
    /// Linearizable: whether the token, or the lease, is that of a holder of this lock now. For resources that cannot remember the highest
    /// token themselves; what was valid a moment ago need not be any more. Holders that share a lock and were granted it in one transaction have the
    /// same token, which is valid for as long as one of them holds the lock: to tell them apart, verify the lease.
    /// </remarks>
    private static async Task<Answer<VerifyReply>> VerifyAsync(
        Command<VerifyRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        bool valid = command.Body.LeaseId is { } leaseId
            ? await coordination.Locks.VerifyAsync(command.Name, leaseId, cancellation)
            : await coordination.Locks.VerifyAsync(command.Name, command.Body.FencingToken!.Value, cancellation);
        return JsonAnswer.Ok(new VerifyReply(valid));
    }

    /// <summary>See who holds a lock and who waits</summary>
    /// <remarks>Linearizable. A lock that nobody holds is answered as well, with `held: false`: locks need no creation.</remarks>
    private static async Task<Answer<LockReply>> GetAsync(NameInPath path, Coordination coordination, CancellationToken cancellation)
    {
        LockState state = await coordination.Locks.GetAsync(path.Name, cancellation);
        return JsonAnswer.Ok(state.ToReply());
    }

    /// <summary>Force-release a lock</summary>
    /// <remarks>
    /// Ends the leases of all present holders at once, whoever they are, and opens a lock that is closed; they learn it as `lease-lost`. Waiters
    /// stay, and the next one gets the lock, after the lease's own `lockDelayMs` if it has one. Also answered with 204 if nobody held it. Who
    /// did it, and why, is logged.
    /// </remarks>
    private static async Task<NoContent> ForceReleaseAsync(
        NameInPath path,
        ReasonInQuery reason,
        KeyInHeader key,
        Coordination coordination,
        HttpContext context
    )
    {
        var options = new ForceReleaseOptions
        {
            Caller = CallerAddress.NameOf(context),
            Reason = reason.Reason,
            Key = key.Request,
        };
        await coordination.Locks.ForceReleaseAsync(path.Name, options);
        return TypedResults.NoContent();
    }

    /// <summary>Follow a lock</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `queued`, `acquired`, `renewed`, `expiring-soon`, `released`, `expired`, `broken`. The first event is `resync`
    /// with the state of the lock, and so is whichever comes where some may be missing. The stream does not end before its reader disconnects. With the
    /// `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. For information: an event comes a moment after
    /// what it tells.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<LockEvent> events = await coordination.Locks.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }

    private static AcquireOptions ToOptions(Command<AcquireRequest> command, HttpContext context) =>
        new()
        {
            Mode = command.Body.Mode.ToRecipe(),
            Ttl = TimeSpan.FromMilliseconds(command.Body.TtlMs),
            MaxHold = command.Body.MaxHoldMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null,
            LeaseId = command.Body.LeaseId,
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Priority = (int)command.Body.Priority,
            LockDelay = TimeSpan.FromMilliseconds(command.Body.LockDelayMs),
            MinHold = TimeSpan.FromMilliseconds(command.Body.MinHoldMs),
            Owner = command.Body.Owner ?? CallerAddress.Of(context),
            Principal = context.Principal,
            Metadata = command.Body.Metadata,
            Key = command.Key,
            Liveness = context.Features.Get<CallerLiveness>(),
            MayRead = AccessCheck.Readable(context, "locks"),
        };

    private static InvalidRequest OtherMode(Recipes.LockMode mode)
    {
        var errors = new RequestErrors();
        errors.Add("mode", $"must be \"{mode.ToString().ToLowerInvariant()}\", as that of the lease that leaseId names.");
        return new InvalidRequest(errors);
    }
}
