using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Recipes.Engine;
using LockService.Recipes.Queueing.Enqueueing;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>A schedule as it is stored.</summary>
/// <param name="Settings">What it does.</param>
/// <param name="Progress">How far it has come.</param>
/// <param name="Account">To whom its messages are charged; null if to nobody.</param>
internal sealed record Schedule(ScheduleSettings Settings, ScheduleProgress Progress, string? Account)
{
    /// <summary>What is later than this was missed. Whatever ends a session or restarts an instance takes less.</summary>
    internal static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    internal static DocumentKind<Schedule?, ScheduleProgress> Kind { get; } =
        new("schedules", Read, Write, StoredScheduleJson.Default.ScheduleProgress) { ReadAtOnce = 50 };

    /// <summary>The next time of a schedule that was written at another one.</summary>
    internal DateTimeOffset NextAt(long writtenAtMs) =>
        Settings.Times.After(DateTimeOffset.FromUnixTimeMilliseconds(Progress.CountsFromMs ?? writtenAtMs));

    /// <summary>The schedule with new settings. If its times stay the same, they go on: whoever sets it at each of their starts does not put it off.</summary>
    internal static Schedule With(ScheduleSettings settings, string? account, DocumentNode<Schedule?> before) =>
        new(
            settings,
            (before.Content?.Progress ?? new()) with
            {
                CountsFromMs =
                    before.Content?.Settings.Times == settings.Times ? before.Content?.Progress.CountsFromMs ?? before.ModifiedAtMs : null,
            },
            account
        );

    /// <summary>The schedule after its next time, which has come.</summary>
    /// <param name="due">That time.</param>
    /// <param name="now">The present time.</param>
    /// <param name="message">What enqueues the message.</param>
    /// <returns>With the message; without it if the time was missed, and is to be skipped.</returns>
    internal (Schedule Schedule, bool Enqueues) After(DateTimeOffset due, DateTimeOffset now, EnqueueCall message)
    {
        bool isMissed = now - due > Tolerance;
        long countsFrom = (isMissed ? Settings.Times.Passed(due, now) : due).ToUnixTimeMilliseconds();
        return isMissed && Settings.SkipsMissed
            ? (this with { Progress = Progress with { CountsFromMs = countsFrom } }, false)
            : (
                this with
                {
                    Progress = new()
                    {
                        CountsFromMs = countsFrom,
                        LastAtMs = due.ToUnixTimeMilliseconds(),
                        Message = message,
                    },
                },
                true
            );
    }

    internal ScheduleState ToState(string name, long writtenAtMs) =>
        new(
            name,
            Settings,
            NextAt(writtenAtMs),
            Progress.LastAtMs is { } last ? DateTimeOffset.FromUnixTimeMilliseconds(last) : null,
            Progress.LastMessageId
        );

    private static Schedule? Read(ReadOnlyMemory<byte> data) =>
        StoredJson.Parse(data, StoredScheduleJson.Default.Schedule)
            is { Settings: { Queue: not null, Message: not null, Times.HaveNext: true }, Progress: not null } schedule
            ? schedule
            : null;

    private static ReadOnlyMemory<byte> Write(Schedule? schedule) =>
        JsonSerializer.SerializeToUtf8Bytes(schedule!, StoredScheduleJson.Default.Schedule);
}

/// <summary>How far a schedule has come. Times are those of ZooKeeper's leader, in milliseconds since 1970.</summary>
internal sealed record ScheduleProgress
{
    /// <summary>Behind which time the next one is; null for when this was written, which only ZooKeeper knows.</summary>
    public long? CountsFromMs { get; init; }

    /// <summary>The time for which the last message was enqueued; null if there was none.</summary>
    public long? LastAtMs { get; init; }

    /// <summary>The last message. It gets its id when its unit is made: queues come before schedules there.</summary>
    public string? LastMessageId
    {
        get => Message?.Ids[0] ?? field;
        init;
    }

    /// <summary>What enqueues the last message, in the same unit; null if that was earlier.</summary>
    [JsonIgnore]
    internal EnqueueCall? Message { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(Schedule))]
[JsonSerializable(typeof(ScheduleProgress))]
internal sealed partial class StoredScheduleJson : JsonSerializerContext;
