using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts.Preview.Fences;
using LockService.Recipes.Preview.Fences;
using LockService.Store;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Fences;

/// <summary>The endpoints for fences, which track the highest fencing token on behalf of an external resource.</summary>
internal static class FenceEndpoints
{
    public static void MapFences(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder fences = routes
            .MapGroup("/v1/fences")
            .WithPreviewTag(
                PreviewFeatures.Fences,
                "Fences",
                "Fencing token checks for resources that cannot store the highest token themselves."
            )
            .WithMetadata(FenceExamples.All)
            .WithStoreProblems()
            .WithPermission("fences");
        fences.MapPost("/{name}/pass", PassAsync).WithName("passFence").WithCommandProblems().TakingIdempotencyKeys();
        fences.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getFence").AllowStaleReads();
        fences.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listFences").AllowStaleReads();
        fences
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeFence")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>Check a token against a fence</summary>
    /// <remarks>
    /// Records the fencing token, or fails with `stale-token` if a higher token has already passed. Call it immediately before each write
    /// to the protected resource. It stops a holder that has been superseded, but not one that stalls between this check and its write. Do
    /// not use it with semaphores, whose concurrent holders have different tokens. The first request creates the fence, which exists until
    /// you delete it.
    /// </remarks>
    private static async Task<Results<Ok<FenceReply>, StaleToken>> PassAsync(
        Command<PassRequest> command,
        FenceRecipe fences,
        CancellationToken cancellationToken
    )
    {
        FenceResult result = await fences.PassAsync(command.Name, command.Body.FencingToken!.Value, command.Key, cancellationToken);
        return result.Passed ? TypedResults.Ok(new FenceReply(command.Name, result.Highest)) : new StaleToken(command.Name, result.Highest);
    }

    /// <summary>Get a fence</summary>
    /// <remarks>Returns the highest token that has passed the fence. The read is linearizable.</remarks>
    private static async Task<Results<Ok<FenceReply>, FenceNotFound>> GetAsync(
        NameInPath path,
        FenceRecipe fences,
        CancellationToken cancellationToken
    ) =>
        await fences.GetAsync(path.Name, cancellationToken) is { } highest
            ? TypedResults.Ok(new FenceReply(path.Name, highest))
            : new FenceNotFound(path.Name);

    /// <summary>List fences</summary>
    /// <remarks>
    /// Returns up to `limit` fences whose names start with `prefix`, sorted by name. To get the next page, pass `next` as `after`.
    /// </remarks>
    private static async Task<Ok<FenceListReply>> ListAsync(PageQuery query, FenceRecipe fences, CancellationToken cancellationToken)
    {
        Page<FenceState> page = await query.ReadAsync(
            (prefix, after, limit) => fences.ListAsync(prefix, after, limit, cancellationToken),
            fence => fence.Resource
        );
        return TypedResults.Ok(
            new FenceListReply(
                [.. page.Items.Select(fence => new FenceReply(fence.Resource, fence.Highest))],
                page.Next,
                page.Prefixes,
                page.UnreadableReplies()
            )
        );
    }

    /// <summary>Delete a fence</summary>
    /// <remarks>
    /// Discards the highest token, so that any token can pass again. Use it when the protected resource no longer exists.
    /// </remarks>
    private static async Task<Results<NoContent, FenceNotFound>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        FenceRecipe fences,
        CancellationToken cancellationToken
    ) => await fences.RemoveAsync(path.Name, key.Request, cancellationToken) ? TypedResults.NoContent() : new FenceNotFound(path.Name);
}
