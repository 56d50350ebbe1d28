using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Api.Settings;
using LockService.Contracts.Preview.RateLimits;
using LockService.Recipes.Preview.RateLimits;
using LockService.Store.Documents;
using LockService.Store.Reads;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.RateLimits;

/// <summary>The routes of rate limits.</summary>
internal static class RateLimitEndpoints
{
    public static void MapRateLimits(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder limits = routes
            .MapGroup("/v1/rate-limits")
            .WithPreviewTag(PreviewFeatures.RateLimits, "Rate limits", "Sliding windows and token buckets across all instances.")
            .WithMetadata(RateLimitExamples.All)
            .WithStoreProblems()
            .WithPermission("rate-limits");
        limits
            .MapPost("/{name}/take", TakeAsync)
            .WithName("takeRateLimit")
            .WithCommandProblems()
            .WithWaiting()
            .WithIdempotencyKey()
            .WithMetadata(RateLimitHeaders.All);
        limits.MapPost("/{name}/give-back", GiveBackAsync).WithName("giveBackRateLimit").WithCommandProblems().WithIdempotencyKey();
        limits.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getRateLimit").AllowStaleReads();
        limits.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listRateLimits").AllowStaleReads();
        limits.MapDelete("/{name}", RemoveAsync).WithName("resetRateLimit").WithIdempotencyKey().WithReasonParameter();
    }

    /// <summary>Take tokens from a rate limit</summary>
    /// <remarks>
    /// Takes `cost` tokens, or fails with 429 `rate-limited`. By default the limit is a sliding window: at most `limit` tokens are granted
    /// in any interval of `windowMs`, across all instances. With
    /// `burst`, the limit is a token bucket that refills by `limit` per `windowMs`, so a window grants at most `limit` + `burst`. A limit
    /// needs no setup: each request carries its parameters, and changing them does not reset the tokens already taken. If a client
    /// disconnects while waiting, its tokens are returned, unless the request has an idempotency key, other clients are waiting behind
    /// it, or ZooKeeper is unavailable.
    /// </remarks>
    private static async Task<WithRateLimitHeaders<Results<Ok<TakeRateLimitReply>, RateLimited>>> TakeAsync(
        ResourceRequest<TakeRateLimitRequest> request,
        RateLimitRecipe rateLimits,
        CancellationToken cancellationToken
    )
    {
        TakeOptions options = request.Body.ToOptions();
        TakeResult taken = await rateLimits.TakeAsync(request.Name, options, request.Key, cancellationToken);
        return new(taken.IsAllowed ? TypedResults.Ok(taken.ToReply()) : new RateLimited(taken), taken, options);
    }

    /// <summary>Return tokens to a rate limit</summary>
    /// <remarks>
    /// Makes tokens that you took but did not use available again, to waiters first. Returning more tokens than currently count against the
    /// limit has no further effect.
    /// </remarks>
    private static async Task<NoContent> GiveBackAsync(
        ResourceRequest<GiveBackRateLimitRequest> request,
        RateLimitRecipe rateLimits,
        CancellationToken cancellationToken
    )
    {
        await rateLimits.GiveBackAsync(request.Name, request.Body.Cost, request.Key, cancellationToken);
        return TypedResults.NoContent();
    }

    /// <summary>Get a rate limit</summary>
    /// <remarks>
    /// Returns the limit's state under the parameters of the last successful take. The read is linearizable. An idle limit is eventually
    /// deleted and then returns 404.
    /// </remarks>
    private static async Task<Results<ETagResult<Ok<RateLimitReply>>, ResourceNotFound>> GetAsync(
        NameInPath path,
        RateLimitRecipe rateLimits,
        CancellationToken cancellationToken
    )
    {
        RateLimitState? limit = await rateLimits.GetAsync(path.Name, cancellationToken);
        if (limit is null)
        {
            return new ResourceNotFound(
                $"The rate limit '{path.Name}' does not exist. A rate limit exists only from its first use until all of its tokens "
                    + "are available again."
            );
        }

        return TypedResults.Ok(limit.ToReply()).WithETag(limit.Version);
    }

    /// <summary>List rate limits</summary>
    /// <remarks>
    /// Returns one page of the rate limits whose names start with `prefix`, sorted by name. A rate limit exists from its first take until
    /// shortly after all of its tokens are available again. For the next page, send the response's `next` as the `after` parameter.
    /// </remarks>
    private static async Task<Ok<RateLimitListReply>> ListAsync(
        PageQuery query,
        RateLimitRecipe rateLimits,
        CancellationToken cancellationToken
    )
    {
        Page<RateLimitState> page = await query.ReadAsync(
            (prefix, after, limit) => rateLimits.ListAsync(prefix, after, limit, cancellationToken),
            limit => limit.Name
        );
        return TypedResults.Ok(
            new RateLimitListReply([.. page.Items.Select(limit => limit.ToReply())], page.Next, page.Prefixes, page.UnreadableReplies())
        );
    }

    /// <summary>Reset a rate limit</summary>
    /// <remarks>
    /// Makes all tokens that were taken available again. Waiters get them first, in their original order. Returns 204 even if nothing was
    /// taken. Send `If-Match` to reset the limit only if it has not changed.
    /// </remarks>
    private static async Task<Results<NoContent, PreconditionFailed>> RemoveAsync(
        NameInPath path,
        Preconditions conditions,
        IdempotencyKeyInHeader key,
        RateLimitRecipe rateLimits,
        CancellationToken cancellationToken
    )
    {
        RemoveResult result = await rateLimits.RemoveAsync(path.Name, conditions.ToCondition(), key.Request, cancellationToken);
        return result == RemoveResult.ConditionFailed ? new PreconditionFailed("rate limit", path.Name) : TypedResults.NoContent();
    }
}
