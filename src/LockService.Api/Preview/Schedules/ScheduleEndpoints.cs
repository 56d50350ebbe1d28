using LockService.Api.Access;
using LockService.Api.Http;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts.Preview.Schedules;
using LockService.Recipes.Preview.Schedules;
using LockService.Store;
using LockService.Store.Requests;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Preview.Schedules;

/// <summary>The routes of schedules.</summary>
internal static class ScheduleEndpoints
{
    public static void MapSchedules(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder schedules = routes
            .MapGroup("/v1/schedules")
            .WithPreviewTag(PreviewFeatures.Schedules, "Schedules", "Enqueue a message on a cron schedule or at an interval.")
            .WithMetadata(ScheduleExamples.All)
            .WithStoreProblems()
            .WithPermission("schedules");
        schedules.MapMethods("", Methods.GetAndHead, ListAsync).WithName("listSchedules").AllowStaleReads();
        schedules.MapMethods("/{name}", Methods.GetAndHead, GetAsync).WithName("getSchedule").AllowStaleReads();
        schedules.MapPut("/{name}", SetAsync).WithName("setSchedule").WithCommandProblems().TakingIdempotencyKeys().TakingReasons();
        schedules
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeSchedule")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        schedules
            .MapPost("/{name}/pause", PauseAsync)
            .WithName("pauseSchedule")
            .WithPermission("schedules", Verb.Admin)
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
        schedules
            .MapPost("/{name}/resume", ResumeAsync)
            .WithName("resumeSchedule")
            .WithPermission("schedules", Verb.Admin)
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>List schedules</summary>
    /// <remarks>
    /// Returns up to `limit` schedules whose names start with `prefix`, sorted by name. Pass `next` as `after` for the next page.
    /// </remarks>
    private static async Task<Ok<ScheduleListReply>> ListAsync(
        PageQuery query,
        ScheduleRecipe schedules,
        CancellationToken cancellationToken
    )
    {
        Page<ScheduleState> page = await query.ReadAsync(
            (prefix, after, limit) => schedules.ListAsync(prefix, after, limit, cancellationToken),
            state => state.Name
        );
        return TypedResults.Ok(
            new ScheduleListReply(
                [.. page.Items.Select(schedule => schedule.ToReply())],
                page.Next,
                page.Prefixes,
                page.UnreadableReplies()
            )
        );
    }

    /// <summary>Get a schedule</summary>
    /// <remarks>Returns the settings, the state, the next run and any skipped runs. The read is linearizable.</remarks>
    private static async Task<Results<Ok<ScheduleReply>, ScheduleNotFound>> GetAsync(
        NameInPath path,
        ScheduleRecipe schedules,
        CancellationToken cancellationToken
    ) => OkOrNotFound(path.Name, await schedules.GetAsync(path.Name, cancellationToken));

    /// <summary>Create or replace a schedule</summary>
    /// <remarks>
    /// Creates or replaces the schedule. If the timing is unchanged, `nextAt` is kept, and a paused schedule stays paused, so a client can
    /// safely set its schedule at every start. The caller needs the `use` permission on the queue (and on the previous queue when
    /// replacing), and becomes the schedule's principal. The service allows 1,000 schedules, and one principal may use only its quota share
    /// of them.
    /// </remarks>
    private static async Task<Ok<ScheduleReply>> SetAsync(
        Command<SetScheduleRequest> command,
        ScheduleRecipe schedules,
        HttpContext context,
        CancellationToken cancellationToken
    )
    {
        ScheduleSettings settings = command.Body.ToRecipe(SchedulePermissions.OwnerOf(context));
        ScheduleState schedule = await schedules.SetAsync(
            command.Name,
            settings,
            SchedulePermissions.RequireQueue(context),
            command.Key,
            cancellationToken
        );
        return TypedResults.Ok(schedule.ToReply());
    }

    /// <summary>Delete a schedule</summary>
    /// <remarks>Messages that it has enqueued stay in their queue. The caller needs `use` on that queue.</remarks>
    private static async Task<Results<NoContent, ScheduleNotFound>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        ScheduleRecipe schedules,
        HttpContext context
    ) =>
        await schedules.RemoveAsync(path.Name, SchedulePermissions.RequireQueue(context), key.Request)
            ? TypedResults.NoContent()
            : new ScheduleNotFound(path.Name);

    /// <summary>Pause a schedule</summary>
    /// <remarks>The schedule enqueues nothing until it is resumed. The caller needs `use` on the schedule's queue.</remarks>
    private static async Task<Results<Ok<ScheduleReply>, ScheduleNotFound>> PauseAsync(
        NameInPath path,
        KeyInHeader key,
        ScheduleRecipe schedules,
        HttpContext context,
        CancellationToken cancellationToken
    ) =>
        OkOrNotFound(
            path.Name,
            await schedules.PauseAsync(path.Name, SchedulePermissions.RequireQueue(context), key.Request, cancellationToken)
        );

    /// <summary>Resume a schedule</summary>
    /// <remarks>
    /// Continues with the next future run; runs during the pause are dropped. The caller needs `use` on the schedule's queue.
    /// </remarks>
    private static async Task<Results<Ok<ScheduleReply>, ScheduleNotFound>> ResumeAsync(
        NameInPath path,
        KeyInHeader key,
        ScheduleRecipe schedules,
        HttpContext context,
        CancellationToken cancellationToken
    ) =>
        OkOrNotFound(
            path.Name,
            await schedules.ResumeAsync(path.Name, SchedulePermissions.RequireQueue(context), key.Request, cancellationToken)
        );

    private static Results<Ok<ScheduleReply>, ScheduleNotFound> OkOrNotFound(string name, ScheduleState? schedule) =>
        schedule is null ? new ScheduleNotFound(name) : TypedResults.Ok(schedule.ToReply());
}
