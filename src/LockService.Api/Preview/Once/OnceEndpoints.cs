using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Http;
using LockService.Api.Limits;
using LockService.Api.Locks;
using LockService.Api.OpenApi;
using LockService.Api.Principals;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Api.Settings;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Once;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Once;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Once;

/// <summary>The endpoints for single-flight values, which one client computes while the others wait.</summary>
internal static class OnceEndpoints
{
    public static void MapOnce(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder once = routes
            .MapGroup("/v1/once")
            .WithPreviewTag(
                PreviewFeatures.Once,
                "Once",
                "Single-flight values that prevent cache stampedes: one client computes a value while the others wait for it."
            )
            .WithMetadata(OnceExamples.All)
            .WithStoreProblems()
            .WithPermission("once");
        once.MapPost("/{name}", GetAsync).WithName("getOnce").WithCommandProblems().WithWaiting().WithIdempotencyKey(grantsLease: true);
        once.MapPut("/{name}", PublishAsync)
            .WithName("publishOnce")
            .WithPermission("once", Verb.Use)
            .WithCommandProblems()
            .WithIdempotencyKey()
            .WithHolderPriority();
        once.MapPost("/{name}/renew", RenewAsync).WithName("renewOnce").AsRenewalOrRelease();
        once.MapPost("/{name}/release", ReleaseAsync).WithName("releaseOnce").AsRenewalOrRelease();
        once.MapDelete("/{name}", RemoveAsync).WithName("removeOnce").WithIdempotencyKey();
    }

    /// <summary>Get a value, or a lease to compute it</summary>
    /// <remarks>
    /// Returns the cached value if it has not expired. Otherwise exactly one client becomes the loader, and the others wait up to `waitMs`
    /// for it to publish the value. If the loader's lease expires or is released, the next waiter becomes the loader.
    /// </remarks>
    private static async Task<Results<Ok<OnceReply>, NotLoaded, LeaseLost>> GetAsync(
        ResourceRequest<LoadRequest> request,
        OnceRecipe once,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        var options = new AcquireOptions
        {
            Ttl = TimeSpan.FromMilliseconds(request.Body.TtlMs),
            Wait = TimeSpan.FromMilliseconds(request.Body.WaitMs),
            Owner = request.Body.Owner ?? CallerAddress.Of(context),
            Principal = context.Principal,
            Metadata = request.Body.Metadata,
            Key = request.Key,
            Liveness = context.Features.Get<CallerLiveness>(),
        };
        OnceResult result = await once.GetAsync(request.Name, options, cancellationToken);
        return result switch
        {
            OnceResult.Reader reader => TypedResults.Ok(
                new OnceReply(request.Name, OnceRole.Reader, new JsonText(reader.Json), reader.Age.ToMilliseconds())
            ),
            OnceResult.Loader(var grant) => TypedResults.Ok(ToReply(request.Name, grant)),
            OnceResult.NotLoaded => new NotLoaded(request.Name),
            OnceResult.Ended => new LeaseLost(),
        };
    }

    /// <summary>Publish a value</summary>
    /// <remarks>
    /// Stores the value, returns it to all waiters and releases the loader's lease. If the lease has already ended, the request fails with
    /// `lease-lost` and nothing is stored.
    /// </remarks>
    private static async Task<Results<NoContent, LeaseLost>> PublishAsync(
        ResourceRequest<PublishRequest> request,
        OnceRecipe once,
        CancellationToken cancellationToken
    )
    {
        PublishRequest body = request.Body;
        TimeSpan ttl = TimeSpan.FromMilliseconds(body.TtlMs);
        bool wasPublished = await once.PublishAsync(request.Name, body.LeaseId, body.Value.Utf8, ttl, request.Key, cancellationToken);
        return wasPublished ? TypedResults.NoContent() : new LeaseLost();
    }

    /// <summary>Renew the loader's lease</summary>
    /// <remarks>
    /// Restarts the lease's TTL, counted from when you sent this request. Send `ttlMs` to raise the TTL. Any instance can renew any lease.
    /// Fails with `lease-lost` if the lease has already ended.
    /// </remarks>
    private static async Task<Results<Ok<LeaseReply>, LeaseLost>> RenewAsync(
        ResourceRequest<RenewRequest> request,
        OnceRecipe once,
        CancellationToken cancellationToken
    )
    {
        TimeSpan? ttl = Durations.FromMilliseconds(request.Body.TtlMs);
        LeaseGrant? grant = await once.RenewAsync(request.Name, request.Body.LeaseId, ttl, cancellationToken);
        return grant is null ? new LeaseLost() : TypedResults.Ok(grant.ToReply());
    }

    /// <summary>Release the loader's lease</summary>
    /// <remarks>Gives up without publishing a value. The next waiter becomes the loader.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> ReleaseAsync(ResourceRequest<ReleaseRequest> request, OnceRecipe once)
    {
        bool wasReleased = await once.ReleaseAsync(request.Name, request.Body.LeaseId);
        return wasReleased ? TypedResults.NoContent() : new LeaseLost();
    }

    /// <summary>Invalidate a value</summary>
    /// <remarks>
    /// Deletes the cached value, so that the next client computes it again. A current loader loses its lease, because it may have read
    /// outdated data. With `fencingToken`, the request acts only while that loader holds its lease.
    /// </remarks>
    private static async Task<Results<NoContent, PreconditionFailed>> RemoveAsync(
        NameInPath path,
        FencingTokensInQuery loader,
        ReasonInQuery reason,
        IdempotencyKeyInHeader key,
        OnceRecipe once,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        bool isDone = await once.RemoveAsync(path.Name, reason.ToOptions(context, key, loader.Tokens), cancellationToken);
        return isDone ? TypedResults.NoContent() : PreconditionFailed.NoSuchLease("value", path.Name);
    }

    private static OnceReply ToReply(string key, LeaseGrant grant) =>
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
