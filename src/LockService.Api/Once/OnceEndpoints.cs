using LockService.Api.Access;
using LockService.Api.Locks;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Once;

/// <summary>Values that one computes while all others wait.</summary>
internal static class OnceEndpoints
{
    public static void MapOnce(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder once = routes
            .MapGroup("/v1/once")
            .WithTag("Once", "One computes a value, the others get it: a cache's guard against a stampede.")
            .WithMetadata(OnceExamples.All)
            .WithStoreProblems()
            .WithPermission("once");
        once.MapPost("/{name}", GetAsync)
            .WithName("getOnce")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        once.MapPut("/{name}", PublishAsync)
            .WithName("publishOnce")
            .WithPermission("once", Verb.Use)
            .WithCommandProblems()
            .TakingIdempotencyKeys();
        once.MapPost("/{name}/renew", RenewAsync).WithName("renewOnce").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        once.MapPost("/{name}/release", ReleaseAsync)
            .WithName("releaseOnce")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        once.MapDelete("/{name}", RemoveAsync).WithName("removeOnce").WithProblems(ProblemKind.OutcomeUnknown).TakingIdempotencyKeys();
    }

    /// <summary>Get a value, or the task to compute it</summary>
    /// <remarks>
    /// Answers with the value if there is one that is still good. If not, exactly one caller becomes the loader, and all others get the value as soon as it
    /// publishes one. A loader whose lease ends, or who gives it back, is followed by the next who waits.
    /// </remarks>
    private static async Task<Results<Answer<OnceReply>, NotLoaded, LeaseLost>> GetAsync(
        Command<LoadRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new AcquireOptions
        {
            Ttl = TimeSpan.FromMilliseconds(command.Body.TtlMs),
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Owner = command.Body.Owner ?? CallerAddress.Of(context),
            Principal = context.Principal,
            Metadata = command.Body.Metadata,
            Key = command.Key,
            Liveness = context.Features.Get<CallerLiveness>(),
        };
        return await coordination.Once.GetAsync(command.Name, options, cancellation) switch
        {
            OnceResult.Reader reader => JsonAnswer.Ok(
                new OnceReply(command.Name, OnceRole.Reader, new JsonText(reader.Json), reader.Age.ToMilliseconds())
            ),
            OnceResult.Loader(var grant) => JsonAnswer.Ok(ToReply(command.Name, grant)),
            OnceResult.NotLoaded => new NotLoaded(command.Name),
            _ => new LeaseLost(),
        };
    }

    /// <summary>Publish a value</summary>
    /// <remarks>Everybody who waits gets it, and the loader's lease is over. A loader whose lease has ended is refused, and nothing changes.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> PublishAsync(
        Command<PublishRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        PublishRequest body = command.Body;
        TimeSpan ttl = TimeSpan.FromMilliseconds(body.TtlMs);
        return await coordination.Once.PublishAsync(command.Name, body.LeaseId, body.Value.Utf8, ttl, command.Key, cancellation)
            ? TypedResults.NoContent()
            : new LeaseLost();
    }

    /// <summary>Renew the loader's lease</summary>
    /// <remarks>The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request.</remarks>
    private static async Task<Results<Answer<LeaseReply>, LeaseLost>> RenewAsync(
        Command<RenewRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? ttl = command.Body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        LockGrant? grant = await coordination.Once.RenewAsync(command.Name, command.Body.LeaseId, ttl, command.Key, cancellation);
        return grant is null ? new LeaseLost() : JsonAnswer.Ok(grant.ToReply());
    }

    /// <summary>Give up computing a value</summary>
    /// <remarks>The next who waits becomes the loader.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> ReleaseAsync(Command<ReleaseRequest> command, Coordination coordination) =>
        await coordination.Once.ReleaseAsync(command.Name, command.Body.LeaseId, command.Key) ? TypedResults.NoContent() : new LeaseLost();

    /// <summary>Make a value stale</summary>
    /// <remarks>Who asks next computes it anew. A loader under way has lost its lease: it may have read what is old now.</remarks>
    private static async Task<NoContent> RemoveAsync(
        NameInPath path,
        ReasonInQuery reason,
        KeyInHeader key,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new ForceReleaseOptions
        {
            Caller = CallerAddress.NameOf(context),
            Reason = reason.Reason,
            Key = key.Request,
        };
        await coordination.Once.RemoveAsync(path.Name, options, cancellation);
        return TypedResults.NoContent();
    }

    private static OnceReply ToReply(string key, LockGrant grant) =>
        new(
            key,
            OnceRole.Loader,
            LeaseId: grant.LeaseId,
            FencingToken: grant.FencingToken,
            Owner: grant.Owner,
            TtlMs: grant.Ttl.ToMilliseconds(),
            WaitedMs: grant.Waited.ToMilliseconds(),
            AcquiredAt: grant.AcquiredAt,
            ExpiresAt: grant.ExpiresAt
        );
}
