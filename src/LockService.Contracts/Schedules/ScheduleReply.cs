using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>A schedule.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Queue">The queue that gets the messages.</param>
/// <param name="Message">The message, the same each time.</param>
/// <param name="Cron">The cron expression, unless there is an interval.</param>
/// <param name="TimeZone">The time zone of the cron expression.</param>
/// <param name="EveryMs">The interval, unless there is a cron expression.</param>
/// <param name="Missed">`once` or `skip`.</param>
/// <param name="NextAt">When the next message comes. A time that has passed: it is late, since its queue is full, or no instance could do it.</param>
/// <param name="LastAt">The time for which the last message was enqueued; null if there was none.</param>
/// <param name="LastMessageId">The last message; null if there was none.</param>
public sealed record ScheduleReply(
    [property: Required] string Name,
    [property: Required] string Queue,
    [property: Required] NewMessage Message,
    string? Cron,
    string? TimeZone,
    long? EveryMs,
    [property: Required] string Missed,
    [property: Required] DateTimeOffset NextAt,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] DateTimeOffset? LastAt,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? LastMessageId
);

/// <summary>A page of schedules.</summary>
/// <param name="Items">The schedules in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record ScheduleListReply(
    [property: Required] IReadOnlyList<ScheduleReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);
