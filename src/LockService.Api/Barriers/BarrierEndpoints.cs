using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Barriers;

/// <summary>Participants wait for one another, and go on together.</summary>
internal static class BarrierEndpoints
{
    public static void MapBarriers(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder barriers = routes
            .MapGroup("/v1/barriers")
            .WithTag("Barriers", "Participants wait for one another, and go on together.")
            .WithMetadata(BarrierExamples.All)
            .WithStoreProblems()
            .WithPermission("barriers");
        barriers
            .MapPost("/{name}/arrive", ArriveAsync)
            .WithName("arrive")
            .WithCommandProblems()
            .WithProblem<NameTakenException>(ProblemKind.NameTaken)
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        barriers.MapRead("/{name}", GetAsync).WithName("getBarrier");
        barriers.MapRead("", ListAsync).WithName("listBarriers");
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

    /// <summary>Wait for the other participants</summary>
    /// <remarks>
    /// Answered for all at once when the last of `parties` participants comes; the next generation begins by itself. A generation lets all of its participants
    /// through or none. A participant that comes twice in one generation counts once, and is there as long as one of its requests waits. Disconnecting withdraws it.
    /// While another principal is there under your name, you are told `name-taken`.
    /// Whoever may have lost the answer repeats the request with the same `Idempotency-Key`; without it they wait for the next generation.
    /// </remarks>
    private static async Task<Results<Answer<GenerationReply>, BarrierIncomplete, LimitMismatch>> ArriveAsync(
        Command<ArriveRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new ArriveOptions
        {
            Participant = command.Body.Participant,
            Principal = context.Principal,
            MayReplace = ReadableProof.CountsFor(context, "barriers", command.Name),
            Parties = (int)command.Body.Parties!.Value,
            Data = command.Body.Data.IsMissing ? "null"u8.ToArray() : command.Body.Data.Utf8,
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Key = command.Key,
        };
        return await coordination.Barriers.ArriveAsync(command.Name, options, cancellation) switch
        {
            ArriveResult.Through(var generation) => JsonAnswer.Ok(generation.ToReply()),
            ArriveResult.Incomplete refusal => new BarrierIncomplete(command.Name, refusal),
            ArriveResult.OtherParties(var parties) => new LimitMismatch(
                parties,
                $"Those at the barrier '{command.Name}' wait for {parties} participants."
            ),
            var result => throw new InvalidOperationException($"Unknown result {result}."),
        };
    }

    /// <summary>See who is at a barrier</summary>
    /// <remarks>Linearizable. A barrier where nobody is is answered as well: barriers need no creation.</remarks>
    private static async Task<Answer<BarrierReply>> GetAsync(NameInPath path, Coordination coordination, CancellationToken cancellation)
    {
        BarrierState state = await coordination.Barriers.GetAsync(path.Name, cancellation);
        return JsonAnswer.Ok(state.ToReply());
    }

    /// <summary>List barriers at which somebody waits</summary>
    /// <remarks>Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.</remarks>
    private static async Task<Answer<BarrierListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<BarrierState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Barriers.ListAsync(prefix, after, limit, cancellation),
            barrier => barrier.Name
        );
        return JsonAnswer.Ok(page.ToReply());
    }

    /// <summary>Send all away who wait at a barrier</summary>
    /// <remarks>They are told `barrier-incomplete`, and the next generation begins. Also answered with 204 if nobody waited.</remarks>
    private static async Task<NoContent> BreakAsync(NameInPath path, KeyInHeader key, Coordination coordination)
    {
        await coordination.Barriers.BreakAsync(path.Name, key.Request);
        return TypedResults.NoContent();
    }

    /// <summary>Let all go on who wait at a barrier</summary>
    /// <remarks>
    /// They go on as if the others had come: `parties` of their answer is how many they are. The next generation begins. Also answered with 204 if nobody waited.
    /// </remarks>
    private static async Task<NoContent> OpenAsync(NameInPath path, KeyInHeader key, Coordination coordination)
    {
        await coordination.Barriers.OpenAsync(path.Name, key.Request);
        return TypedResults.NoContent();
    }

    /// <summary>Follow a barrier</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `arrived`, `left`, `opened`, `broken`. The first event is `resync` with the state of the barrier, and so is whichever
    /// comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it. The stream does
    /// not end.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<BarrierEvent> events = await coordination.Barriers.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }
}
