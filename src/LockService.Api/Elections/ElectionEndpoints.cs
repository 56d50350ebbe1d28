using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Elections;

/// <summary>One of many candidates leads, and everybody sees who.</summary>
internal static class ElectionEndpoints
{
    public static void MapElections(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder elections = routes
            .MapGroup("/v1/elections")
            .WithTag("Elections", "One of many candidates leads, and everybody sees who.")
            .WithMetadata(ElectionExamples.All)
            .WithStoreProblems()
            .WithPermission("elections");
        elections
            .MapPost("/{name}/campaign", CampaignAsync)
            .WithName("campaign")
            .WithCommandProblems()
            .WithProblems(ProblemKind.TooManyWaiters)
            .TakingIdempotencyKeys();
        elections
            .MapPost("/{name}/renew", RenewAsync)
            .WithName("renewLeadership")
            .WithCommandProblems()
            .TakingIdempotencyKeys()
            .KeepingOrEnding();
        elections.MapPost("/{name}/proclaim", ProclaimAsync).WithName("proclaim").WithCommandProblems().TakingIdempotencyKeys();
        elections.MapPost("/{name}/resign", ResignAsync).WithName("resign").WithCommandProblems().TakingIdempotencyKeys().KeepingOrEnding();
        elections
            .MapDelete("/{name}", DeposeAsync)
            .WithName("deposeLeader")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys();
        elections.MapRead("/{name}", GetAsync).WithName("getElection").WithProblems(ProblemKind.TooManyWaiters);
        elections.MapRead("", ListAsync).WithName("listElections");
        elections.MapGet("/{name}/events", ListenAsync).WithName("listenToElection").WithProblems(ProblemKind.TooManyWaiters);
    }

    /// <summary>Stand as a candidate</summary>
    /// <remarks>
    /// Grants leadership, at once if nobody leads, or in arrival order within `waitMs`. It is yours until `ttlMs` after you sent this request, plus
    /// `waitedMs` of the answer; renew it before. Hand `term` to everybody who takes your commands, so that they can refuse those of older leaders. A
    /// candidate that is told `not-elected` never led. Disconnecting ends the candidacy.
    /// </remarks>
    private static async Task<Results<Answer<LeadershipReply>, NotElected, LeaseLost>> CampaignAsync(
        Command<CampaignRequest> command,
        Coordination coordination,
        HttpContext context,
        CancellationToken cancellation
    )
    {
        var options = new CampaignOptions
        {
            Candidate = command.Body.Candidate,
            Principal = context.Principal,
            Value = command.Body.Value.ToRecipe(),
            LeaseId = command.Body.LeaseId,
            Ttl = TimeSpan.FromMilliseconds(command.Body.TtlMs),
            Wait = TimeSpan.FromMilliseconds(command.Body.WaitMs),
            Priority = (int)command.Body.Priority,
            Key = command.Key,
            Liveness = context.Features.Get<CallerLiveness>(),
        };
        return await coordination.Elections.CampaignAsync(command.Name, options, cancellation) switch
        {
            CampaignResult.Elected(var leadership) => JsonAnswer.Ok(leadership.ToReply()),
            CampaignResult.NotElected refusal => new NotElected(command.Name, refusal),
            _ => new LeaseLost(),
        };
    }

    /// <summary>Renew leadership</summary>
    /// <remarks>The lease now lasts its TTL, or `ttlMs` from now on, counted from the sending of this request. Any instance can do it.</remarks>
    private static async Task<Results<Answer<LeadershipReply>, LeaseLost>> RenewAsync(
        Command<RenewRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        TimeSpan? ttl = command.Body.TtlMs is { } ms ? TimeSpan.FromMilliseconds(ms) : null;
        return Answer(await coordination.Elections.RenewAsync(command.Name, command.Body.LeaseId, ttl, command.Key, cancellation));
    }

    /// <summary>Change the leader's value</summary>
    /// <remarks>Only while it leads. Does not renew the lease: go on counting it from where you did.</remarks>
    private static async Task<Results<Answer<LeadershipReply>, LeaseLost>> ProclaimAsync(
        Command<ProclaimRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        Answer(
            await coordination.Elections.ProclaimAsync(
                command.Name,
                command.Body.LeaseId,
                command.Body.Value.ToRecipe(),
                command.Key,
                cancellation
            )
        );

    /// <summary>Resign leadership</summary>
    /// <remarks>The first in the queue leads next, or the candidate named as `successor`, if it stands. If several have that name, one of your own principal comes first.</remarks>
    private static async Task<Results<NoContent, LeaseLost>> ResignAsync(
        Command<ResignRequest> command,
        Coordination coordination,
        HttpContext context
    ) =>
        await coordination.Elections.ResignAsync(command.Name, command.Body.LeaseId, command.Body.Successor, command.Key, context.Principal)
            ? TypedResults.NoContent()
            : new LeaseLost();

    /// <summary>Depose the leader</summary>
    /// <remarks>
    /// Ends the present leader's lease at once, whoever it is; it learns that as `lease-lost`. The next candidate leads. Also answered with 204 if nobody led. Who did it, and
    /// why, is logged.
    /// </remarks>
    private static async Task<NoContent> DeposeAsync(
        NameInPath path,
        ReasonInQuery reason,
        KeyInHeader key,
        Coordination coordination,
        HttpContext context
    )
    {
        await coordination.Elections.DeposeAsync(
            path.Name,
            new ForceReleaseOptions
            {
                Caller = CallerAddress.NameOf(context),
                Reason = reason.Reason,
                Key = key.Request,
            }
        );
        return TypedResults.NoContent();
    }

    /// <summary>See who leads and who stands</summary>
    /// <remarks>
    /// Linearizable. With `waitMs` it is answered once there is a leader whose term is above `after`, or when the time is over. An election that nobody
    /// stands in is answered as well, with `leader: null`: elections need no creation.
    /// </remarks>
    private static async Task<Answer<ElectionReply>> GetAsync(
        NameInPath path,
        LeaderQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        ElectionState state = await coordination.Elections.WaitForLeaderAsync(path.Name, query.After, query.Wait, cancellation);
        return JsonAnswer.Ok(state.ToReply());
    }

    /// <summary>List elections that have a leader</summary>
    /// <remarks>Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.</remarks>
    private static async Task<Answer<ElectionListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<ElectionState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Elections.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(new ElectionListReply([.. page.Items.Select(state => state.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Follow an election</summary>
    /// <remarks>
    /// Server-sent events, as they happen: `elected`, `proclaimed`, `resigned`, `lost`. The first event is `resync` with the state of the election, and so
    /// is whichever comes where some may be missing. With the `Last-Event-ID` of an earlier stream it goes on behind that, if the instance still knows it.
    /// The stream does not end.
    /// </remarks>
    private static async Task<EventStream> ListenAsync(
        NameInPath path,
        LastEventId last,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Subscription<ElectionEvent> events = await coordination.Elections.ListenAsync(path.Name, last.Value, cancellation);
        return events.ToStream();
    }

    private static Results<Answer<LeadershipReply>, LeaseLost> Answer(Leadership? leadership) =>
        leadership is null ? new LeaseLost() : JsonAnswer.Ok(leadership.ToReply());
}
