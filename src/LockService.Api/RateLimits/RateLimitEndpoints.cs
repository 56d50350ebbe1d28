using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.RateLimits;

/// <summary>Rate limits that hold over all instances.</summary>
internal static class RateLimitEndpoints
{
    public static void MapRateLimits(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder limits = routes
            .MapGroup("/v1/rate-limits")
            .WithTag("Rate limits", "How often something may happen, over all instances.")
            .WithMetadata(RateLimitExamples.All)
            .WithStoreProblems()
            .WithPermission("rate-limits");
        limits
            .MapPost("/{name}/take", TakeAsync)
            .WithName("takeRateLimit")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys()
            .WithMetadata(RateLimitHeaders.All);
        limits
            .MapPost("/take", TakeAllAsync)
            .WithName("takeRateLimits")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys()
            .WithMetadata(RateLimitHeaders.All);
        limits.MapPost("/{name}/give-back", GiveBackAsync).WithName("giveBackRateLimit").WithCommandProblems().TakingIdempotencyKeys();
        limits.MapRead("/{name}", GetAsync).WithName("getRateLimit");
        limits.MapRead("", ListAsync).WithName("listRateLimits");
        limits
            .MapDelete("/{name}", RemoveAsync)
            .WithName("resetRateLimit")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>Take from a rate limit</summary>
    /// <remarks>
    /// No window of `windowMs` has more than `limit`, wherever it begins, over all instances. With `period` the windows are the days or months of `timeZone`. With
    /// `burst` the limit refills steadily, `limit` each `windowMs`, up to `burst`: any window then has at most `limit` + `burst`. The figures of each request count, so
    /// a raised limit helps at once; what was taken stays when they change. Nothing has to be set up. `cost: 0` only looks. Disconnecting while waiting gives back what was taken, unless the request has a key, or others wait behind it.
    /// </remarks>
    private static async Task<Results<Answer<TakeRateLimitReply>, RateLimited>> TakeAsync(
        Command<TakeRateLimitRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        TakeOptions options = command.Body.ToOptions();
        TakeResult taken = await coordination.RateLimits.TakeAsync(command.Name, options, command.Key, cancellation);
        RateLimitHeaders.Set(context.Response, [(taken, options)]);
        return taken.IsAllowed ? JsonAnswer.Ok(taken.ToReply()) : new RateLimited(taken);
    }

    /// <summary>Take from several rate limits</summary>
    /// <remarks>From all of them, or from none. The problem of a refusal names the first one that has not enough.</remarks>
    private static async Task<Results<Answer<TakeRateLimitsReply>, RateLimited>> TakeAllAsync(
        NamelessCommand<TakeRateLimitsRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        (string Name, TakeOptions Options)[] limits = [.. command.Body.Limits.Select(one => (one.Name, one.WithoutName.ToOptions()))];
        IReadOnlyList<TakeResult> taken = await coordination.RateLimits.TakeAllAsync(limits, command.Key, cancellation);
        RateLimitHeaders.Set(context.Response, taken.Zip(limits, (result, one) => (result, one.Options)));
        return taken.FirstOrDefault(one => !one.IsAllowed) is { } refused
            ? new RateLimited(refused)
            : JsonAnswer.Ok(new TakeRateLimitsReply([.. taken.Select(one => one.ToReply())]));
    }

    /// <summary>Give back to a rate limit</summary>
    /// <remarks>What was taken and not used can be taken again, at once, by those who wait first. More than what was taken does no harm.</remarks>
    private static async Task<NoContent> GiveBackAsync(
        Command<GiveBackRateLimitRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        await coordination.RateLimits.GiveBackAsync(command.Name, command.Body.Cost, command.Key, cancellation);
        return TypedResults.NoContent();
    }

    /// <summary>Read a rate limit</summary>
    /// <remarks>Linearizable; under the figures of the last request. A limit that is full is forgotten after a while, and is 404 then.</remarks>
    private static async Task<Results<Answer<RateLimitReply>, RateLimitNotFound>> GetAsync(
        NameInPath path,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.RateLimits.GetAsync(path.Name, cancellation) is { } limit
            ? JsonAnswer.Ok(limit.ToReply())
            : new RateLimitNotFound(path.Name);

    /// <summary>List rate limits</summary>
    /// <remarks>
    /// Those from which something was taken lately, sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for
    /// the next page, null on the last one.
    /// </remarks>
    private static async Task<Answer<RateLimitListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<RateLimitState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.RateLimits.ListAsync(prefix, after, limit, cancellation),
            limit => limit.Name
        );
        return JsonAnswer.Ok(new RateLimitListReply([.. page.Items.Select(limit => limit.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Forget what was taken from a rate limit</summary>
    /// <remarks>It is full then. Those who wait have their turns sooner, in the same order, and get it first. Also answered with 204 if it was full before.</remarks>
    private static async Task<NoContent> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        await coordination.RateLimits.RemoveAsync(path.Name, key.Request, cancellation);
        return TypedResults.NoContent();
    }
}
