using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Semaphores;

/// <summary>Leases on a limited number of permits, or on the members of a pool.</summary>
internal static class SemaphoreEndpoints
{
    public static void MapSemaphores(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder semaphores = routes
            .MapGroup("/v1/semaphores")
            .WithTag("Semaphores", "Leases on a limited number of permits, or on the members of a pool.")
            .WithMetadata(SemaphoreExamples.All)
            .WithStoreProblems()
            .WithPermission("semaphores");
        semaphores.MapPut("/{name}", SetAsync).WithName("setSemaphore").WithCommandProblems().TakingIdempotencyKeys().TakingReasons();
        semaphores
            .MapPost("/{name}/acquire", AcquireAsync)
            .WithName("acquirePermits")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        semaphores
            .MapPost("/{name}/renew", RenewAsync)
            .WithName("renewPermits")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        semaphores
            .MapPost("/{name}/release", ReleaseAsync)
            .WithName("releasePermits")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        semaphores.MapRead("/{name}", GetAsync).WithName("getSemaphore");
        semaphores.MapRead("", ListAsync).WithName("listSemaphores");
        semaphores
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeSemaphore")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        semaphores.MapGet("/{name}/events", ListenAsync).WithName("listenToSemaphore").WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Set how many permits there are</summary>
    /// <remarks>
    /// Or, with `members`, which: then it is a pool. Takes effect at once. Who holds permits keeps them; if there are fewer now, none is granted until enough came
    /// back, and who waits for more than there are is told `limit-mismatch`. A member taken out of a pool is not granted again. Stays until it is removed.
    /// </remarks>
    private static async Task<Results<TaggedAnswer<SemaphoreReply>, SemaphoreChanged>> SetAsync(
        Command<SetSemaphoreRequest> command,
        Preconditions conditions,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        SemaphoreState? state = await coordination.Semaphores.SetAsync(
            command.Name,
            command.Body.ToRecipe(),
            conditions.ToCondition(),
            command.Key,
            cancellation
        );
        return state is null ? new SemaphoreChanged(command.Name) : Tagged(state);
    }

    /// <summary>Acquire permits</summary>
    /// <remarks>
    /// Grants a lease on `permits` of them, all or none, at once if they are free, or in arrival order within `waitMs`: a large request is not overtaken by small
    /// ones. Of a pool the answer says which `members` are yours. The lease is yours until `ttlMs` after you sent this request, plus `waitedMs` of the answer;
    /// renew it before. With `limit` the semaphore need not have been set before. Disconnecting ends the wait.
    /// </remarks>
    private static async Task<Results<Answer<PermitLeaseReply>, NoPermits, LimitMismatch, SemaphoreNotFound, LeaseLost>> AcquireAsync(
        Command<AcquirePermitsRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        PermitOptions options = command.Body.ToRecipe(CallerAddress.Of(context), context.Principal, command.Key) with
        {
            Liveness = context.Features.Get<CallerLiveness>(),
        };
        return await coordination.Semaphores.AcquireAsync(command.Name, options, cancellation) switch
        {
            PermitResult.Granted(var grant) => JsonAnswer.Ok(grant.ToReply()),
            PermitResult.NoPermits refusal => new NoPermits(refusal),
            PermitResult.Misfit { IsTooMany: true, Limit: var limit } => throw new ProblemException(
                SemaphoreProblems.TooMany(command.Body.Permits, limit)
            ),
            PermitResult.Misfit { Limit: var limit } => new LimitMismatch(limit, $"The semaphore '{command.Name}' has {limit} permits."),
            PermitResult.NotFound => new SemaphoreNotFound(command.Name),
            _ => new LeaseLost(),
        };
    }

    /// <summary>Renew a lease on permits</summary>
    /// <remarks>The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.</remarks>
    private static async Task<Results<Answer<PermitLeaseReply>, LeaseLost>> RenewAsync(
        Command<RenewRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? ttl = command.Body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        PermitGrant? grant = await coordination.Semaphores.RenewAsync(command.Name, command.Body.LeaseId, ttl, command.Key, cancellation);
        return grant is null ? new LeaseLost() : JsonAnswer.Ok(grant.ToReply());
    }

    /// <summary>Give permits back</summary>
    /// <remarks>Ends the lease; those who wait get the permits at once.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> ReleaseAsync(Command<ReleaseRequest> command, Coordination coordination) =>
        await coordination.Semaphores.ReleaseAsync(command.Name, command.Body.LeaseId, command.Key)
            ? TypedResults.NoContent()
            : new LeaseLost();

    /// <summary>See who holds permits and who waits</summary>
    /// <remarks>Linearizable. The ETag is that of the settings, so that `If-None-Match` tells whether these have changed; one that nobody has set has none.</remarks>
    private static async Task<Results<TaggedAnswer<SemaphoreReply>, NotModified, SemaphoreNotFound>> GetAsync(
        NameInPath path,
        KnownTags known,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        SemaphoreState? state = await coordination.Semaphores.GetAsync(path.Name, cancellation);
        return state is null ? new SemaphoreNotFound(path.Name)
            : NotModified.IfKnown(known, state.Version) is { } unchanged ? unchanged
            : Tagged(state);
    }

    /// <summary>List semaphores</summary>
    /// <remarks>
    /// Those that somebody has set, and those in use. Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the
    /// next page, null on the last one.
    /// </remarks>
    private static async Task<Answer<SemaphoreListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<SemaphoreState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Semaphores.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(new SemaphoreListReply([.. page.Items.Select(state => state.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Remove a semaphore</summary>
    /// <remarks>
    /// Refused as `in-use` while somebody holds permits or waits. With `force=true` all leases on its permits end instead, who waits is told that there is no such
    /// semaphore any more, and who did it is logged. One that nobody has set is gone by itself when nobody uses it.
    /// </remarks>
    private static async Task<Results<NoContent, SemaphoreNotFound, SemaphoreInUse, SemaphoreChanged>> RemoveAsync(
        NameInPath path,
        ForceInQuery force,
        Preconditions conditions,
        KeyInHeader key,
        Coordination coordination,
        HttpContext context
    )
    {
        ForceReleaseOptions? forced = force.IsForced
            ? new ForceReleaseOptions { Caller = CallerAddress.NameOf(context), Reason = "the semaphore is removed" }
            : null;
        return await coordination.Semaphores.RemoveAsync(path.Name, forced, conditions.ToCondition(), key.Request) switch
        {
            RemoveResult.Removed => TypedResults.NoContent(),
            RemoveResult.NotFound => new SemaphoreNotFound(path.Name),
            RemoveResult.InUse => new SemaphoreInUse(path.Name),
            _ => new SemaphoreChanged(path.Name),
        };
    }

    /// <summary>Follow a semaphore</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `queued`, `acquired`, `renewed`, `expiring-soon`, `released`, `expired`, `broken`. The first event is `resync` with the
    /// state of the semaphore, and so is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the
    /// instance still knows it. New settings and callers who give up waiting are no events. The stream does not end.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<SemaphoreEvent> events = await coordination.Semaphores.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }

    private static TaggedAnswer<SemaphoreReply> Tagged(SemaphoreState state) => new(state.ToReply(), state.Version);
}
