using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Fences;

/// <summary>Fences for resources that cannot remember a fencing token.</summary>
internal static class FenceEndpoints
{
    public static void MapFences(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder fences = routes
            .MapGroup("/v1/fences")
            .WithTag("Fences", "For resources that cannot remember the highest fencing token.")
            .WithMetadata(FenceExamples.All)
            .WithStoreProblems()
            .WithPermission("fences");
        fences.MapPost("/{name}/pass", PassAsync).WithName("passFence").WithCommandProblems().TakingIdempotencyKeys();
        fences.MapRead("/{name}", GetAsync).WithName("getFence");
        fences.MapRead("", ListAsync).WithName("listFences");
        fences
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeFence")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>Pass a fence</summary>
    /// <remarks>
    /// Refused if a higher token has ever passed. Do it right before each write to the resource: this keeps out who comes late, not who pauses in between.
    /// Not for semaphores, whose holders' tokens differ. A fence is made by the first one who passes, and remembers until it is removed.
    /// </remarks>
    private static async Task<Results<Answer<FenceReply>, StaleToken>> PassAsync(
        Command<PassRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        FenceResult result = await coordination.Fences.PassAsync(command.Name, command.Body.FencingToken!.Value, command.Key, cancellation);
        return result.Passed ? JsonAnswer.Ok(new FenceReply(command.Name, result.Highest)) : new StaleToken(command.Name, result.Highest);
    }

    /// <summary>Read a fence</summary>
    /// <remarks>Linearizable.</remarks>
    private static async Task<Results<Answer<FenceReply>, FenceNotFound>> GetAsync(
        NameInPath path,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Fences.GetAsync(path.Name, cancellation) is { } highest
            ? JsonAnswer.Ok(new FenceReply(path.Name, highest))
            : new FenceNotFound(path.Name);

    /// <summary>List fences</summary>
    /// <remarks>Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.</remarks>
    private static async Task<Answer<FenceListReply>> ListAsync(PageQuery query, Coordination coordination, CancellationToken cancellation)
    {
        Page<FenceState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Fences.ListAsync(prefix, after, limit, cancellation),
            fence => fence.Resource
        );
        return JsonAnswer.Ok(
            new FenceListReply([.. page.Items.Select(fence => new FenceReply(fence.Resource, fence.Highest))], page.Next, page.Prefixes)
        );
    }

    /// <summary>Remove a fence</summary>
    /// <remarks>It forgets the highest token: any token may pass again. For resources that are gone.</remarks>
    private static async Task<Results<NoContent, FenceNotFound>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Fences.RemoveAsync(path.Name, key.Request, cancellation)
            ? TypedResults.NoContent()
            : new FenceNotFound(path.Name);
}
