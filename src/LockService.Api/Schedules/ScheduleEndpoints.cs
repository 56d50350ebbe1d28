using LockService.Api.Access;
using LockService.Api.OpenApi;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Contracts;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.HttpResults;

namespace LockService.Api.Schedules;

/// <summary>Recurring messages.</summary>
internal static class ScheduleEndpoints
{
    public static void MapSchedules(this IEndpointRouteBuilder routes)
    {
        RouteGroupBuilder schedules = routes
            .MapGroup("/v1/schedules")
            .WithTag("Schedules", "Put a message into a queue at each of their times.")
            .WithMetadata(ScheduleExamples.All)
            .WithStoreProblems()
            .WithPermission("schedules");
        schedules.MapRead("", ListAsync).WithName("listSchedules");
        schedules.MapRead("/{name}", GetAsync).WithName("getSchedule");
        schedules.MapPut("/{name}", SetAsync).WithName("setSchedule").WithCommandProblems().TakingIdempotencyKeys().TakingReasons();
        schedules
            .MapDelete("/{name}", RemoveAsync)
            .WithName("removeSchedule")
            .WithProblems(ProblemKind.OutcomeUnknown)
            .TakingIdempotencyKeys()
            .TakingReasons();
    }

    /// <summary>List schedules</summary>
    /// <remarks>
    /// Sorted by name, up to `limit` of those that begin with `prefix`. `next` is what to give as `after` for the next page, null on the last one.
    /// </remarks>
    private static async Task<Answer<ScheduleListReply>> ListAsync(
        PageQuery query,
        Coordination coordination,
        CancellationToken cancellation
    )
    {
        Page<ScheduleState> page = await query.ReadAsync(
            (prefix, after, limit) => coordination.Schedules.ListAsync(prefix, after, limit, cancellation),
            state => state.Name
        );
        return JsonAnswer.Ok(new ScheduleListReply([.. page.Items.Select(schedule => schedule.ToReply())], page.Next, page.Prefixes));
    }

    /// <summary>Read a schedule</summary>
    /// <remarks>Linearizable.</remarks>
    private static async Task<Results<Answer<ScheduleReply>, ScheduleNotFound>> GetAsync(
        NameInPath path,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Schedules.GetAsync(path.Name, cancellation) is { } schedule
            ? JsonAnswer.Ok(schedule.ToReply())
            : new ScheduleNotFound(path.Name);

    /// <summary>Set a schedule</summary>
    /// <remarks>
    /// Creates the schedule, or replaces it. If its times stay the same, `nextAt` does, too, so that a program can set it at each of its starts. Times are those of ZooKeeper's clock.
    /// The caller needs permission to use the queue.
    /// </remarks>
    private static async Task<Answer<ScheduleReply>> SetAsync(
        Command<SetScheduleRequest> command,
        Coordination coordination,
        CancellationToken cancellation
    ) => JsonAnswer.Ok((await coordination.Schedules.SetAsync(command.Name, command.Body.ToRecipe(), command.Key, cancellation)).ToReply());

    /// <summary>Remove a schedule</summary>
    /// <remarks>Messages that it has enqueued stay in their queue.</remarks>
    private static async Task<Results<NoContent, ScheduleNotFound>> RemoveAsync(
        NameInPath path,
        KeyInHeader key,
        Coordination coordination,
        CancellationToken cancellation
    ) =>
        await coordination.Schedules.RemoveAsync(path.Name, key.Request, cancellation)
            ? TypedResults.NoContent()
            : new ScheduleNotFound(path.Name);
}
