namespace LockService.Recipes;

/// <summary>What a schedule enqueues, where, and when.</summary>
/// <param name="Queue">The queue; it is created if it does not exist.</param>
/// <param name="Message">The message, the same each time.</param>
/// <param name="Times">When.</param>
/// <param name="SkipsMissed">Whether times are left out that came while no instance was there. Otherwise one message makes up for all of them.</param>
public sealed record ScheduleSettings(string Queue, NewMessage Message, ScheduleTimes Times, bool SkipsMissed);

/// <summary>A schedule.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Settings">What it does.</param>
/// <param name="NextAt">The next time.</param>
/// <param name="LastAt">The time for which it enqueued the last message; null if it has not enqueued any.</param>
/// <param name="LastMessageId">That message; null if there is none.</param>
public sealed record ScheduleState(
    string Name,
    ScheduleSettings Settings,
    DateTimeOffset NextAt,
    DateTimeOffset? LastAt,
    string? LastMessageId
);
