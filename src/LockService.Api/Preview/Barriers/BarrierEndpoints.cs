using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Api.Responses;
using LockService.Contracts.Preview.Barriers;
using LockService.Recipes.Preview.Barriers;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Barriers;

/// <summary>The endpoints for barriers, at which participants wait for each other.</summary>
internal static class BarrierEndpoints
{
    public static void MapBarriers(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder barriers = routes
            .MapGroup("/v1/barriers")
            .WithPreviewTag(PreviewFeatures.Barriers, "Barriers", "Barriers at which a fixed number of participants wait for each other.")
            .WithMetadata(BarrierExamples.All)
            .WithStoreProblems()
            .WithPermission("barriers");
        barriers
            .MapPost("/{name}/arrive", ArriveAsync)
            .WithName("arrive")
            .WithCommandProblems()
            .WithProblem<NameTakenException>(ProblemKind.NameTaken)
            .WithWaiting()
            .TakingIdempotencyKeys();
        barriers.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getBarrier").AllowStaleReads();
        barriers.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listBarriers").AllowStaleReads();
        barriers
            .MapDelete("/{name}", BreakAsync)
            .WithName("breakBarrier")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        barriers
            .MapPost("/{name}/open", OpenAsync)
            .WithName("openBarrier")
            .WithPermission("barriers", Verb.Admin)
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        barriers.MapGet("/{name}/events", ListenAsync).WithName("listenToBarrier").WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Arrive at a barrier and wait</summary>
    /// <remarks>
    /// Waits until `parties` participants have arrived, and then returns to all of them together. The barrier then resets for its next
    /// generation. A generation releases all of its participants or none. A participant that arrives twice is counted once and stays while
    /// any of its requests is waiting; disconnecting withdraws it. If another principal is waiting under the same name, the request fails
    /// with `name-taken`. If a response is lost, retry with the same `Idempotency-Key`; without the key, the retry waits for the next
    /// generation.
    /// </remarks>
    private static async Task<Results<Ok<GenerationReply>, BarrierIncomplete, LimitMismatch>> ArriveAsync(
        Command<ArriveRequest> command,
        BarrierRecipe barriers,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        var options = new ArriveOptions
        {
            Participant = command.Body.Participant,
            Principal = context.Principal,
            MayReplace = LeaseOwnership.MayActOn(context, "barriers", command.Name),
            Parties = (int)command.Body.Parties!.Value,
            Data = command.Body.Data.IsMissing ? "null"u8.ToArray() : command.Body.Data.Utf8,
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Key = command.Key,
        };
        return await barriers.ArriveAsync(command.Name, options, cancellationToken) switch
        {
            ArriveResult.Passed(var generation) => TypedResults.Ok(generation.ToReply()),
            ArriveResult.Incomplete rejection => new BarrierIncomplete(command.Name, rejection),
            ArriveResult.PartiesMismatch(var parties) => new LimitMismatch(
                parties,
                $"The participants that already wait at the barrier '{command.Name}' use parties={parties}, but the request has "
                    + "a different number. All participants must send the same number."
            ),
            var result => throw new InvalidOperationException($"Unknown result {result}."),
        };
    }

    /// <summary>Get a barrier's participants</summary>
    /// <remarks>
    /// The read is linearizable. Barriers do not need to be created, so an unknown name returns an empty list rather than 404.
    /// </remarks>
    private static async Task<Ok<BarrierReply>> GetAsync(NameInPath path, BarrierRecipe barriers, CancellationToken cancellationToken)
    {
        BarrierState state = await barriers.GetAsync(path.Name, cancellationToken);
        return TypedResults.Ok(state.ToReply());
    }

    /// <summary>List barriers that have participants</summary>
    /// <remarks>
    /// Returns up to `limit` barriers whose names start with `prefix`, sorted by name. To get the next page, pass `next` as `after`.
    /// </remarks>
    private static async Task<Ok<BarrierListReply>> ListAsync(PageQuery query, BarrierRecipe barriers, CancellationToken cancellationToken)
    {
        Page<BarrierState> page = await query.ReadAsync(
            (prefix, after, limit) => barriers.ListAsync(prefix, after, limit, cancellationToken),
            barrier => barrier.Name
        );
        return TypedResults.Ok(page.ToReply());
    }

    /// <summary>Break a barrier</summary>
    /// <remarks>
    /// All waiting participants fail with `barrier-incomplete`, and the barrier resets for its next generation. Returns 204 even if no
    /// participant was waiting.
    /// </remarks>
    private static async Task<NoContent> BreakAsync(NameInPath path, KeyInHeader key, BarrierRecipe barriers)
    {
        await barriers.BreakAsync(path.Name, key.Request);
        return TypedResults.NoContent();
    }

    /// <summary>Force a barrier open</summary>
    /// <remarks>
    /// Releases the waiting participants as if all had arrived; `parties` in their response is the number actually released. The barrier
    /// then resets for its next generation. Returns 204 even if no participant was waiting.
    /// </remarks>
    private static async Task<NoContent> OpenAsync(NameInPath path, KeyInHeader key, BarrierRecipe barriers)
    {
        await barriers.OpenAsync(path.Name, key.Request);
        return TypedResults.NoContent();
    }

    /// <summary>Watch a barrier</summary>
    /// <remarks>
    /// Streams the server-sent events `arrived`, `left`, `opened` and `broken` until you disconnect. A `resync` event with the barrier's
    /// full state is sent first, and again whenever events may have been missed. Send `Last-Event-ID` to resume an earlier stream; if the
    /// instance no longer has that event, it sends `resync`.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        BarrierRecipe barriers,
        CancellationToken cancellationToken
    )
    {
        Subscription<BarrierEvent> events = await barriers.ListenAsync(path.Name, last.Value, cancellationToken);
        return events.ToStream();
    }
}
