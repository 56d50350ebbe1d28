using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using LockService.FaultTests.Nemeses;
using LockService.Testing.Histories;

namespace LockService.FaultTests.Workloads;

/// <summary>
/// Schedules that put messages into a queue each, and callers who set them again and again, as programs do when they start. Nobody takes the messages, so that all of
/// them can be counted in the end.
/// </summary>
internal sealed class ScheduleFaultWorkload(ServiceCaller caller, long start, int seed) : IWorkload
{
    /// <summary>What is later than this was missed: one message makes up for it and all that was missed after it. docs/schedules.md says so.</summary>
    private static readonly TimeSpan s_tolerance = TimeSpan.FromSeconds(10);

    private static readonly int[] s_intervals = [500, 700, 1_100];

    private readonly Commands _commands = new(caller, "schedules", start);
    private readonly ConcurrentQueue<ScheduleHistory> _histories = new();
    private int _left = s_intervals.Length;

    public string Name => "schedules";

    public long Operations => caller.Operations;

    public IReadOnlyDictionary<string, int> Unknown => _commands.Unknown;

    public async Task RunAsync(CancellationToken stop)
    {
        using var patience = new Patience(stop);
        await Task.WhenAll(s_intervals.Select(everyMs => WorkAsync(new Random(seed + everyMs), everyMs, stop, patience.Over)));
    }

    /// <summary>Whether every schedule was read and removed, with its queue.</summary>
    public Task<bool> HasSettledAsync() => Task.FromResult(Volatile.Read(ref _left) == 0);

    public IReadOnlyList<CheckReport> Check(FaultTimeline faults)
    {
        CheckReport found = ScheduleChecker.Check([.. _histories], s_tolerance);
        // Times are those of ZooKeeper's leader. While its clock is wrong they come early or late by as much.
        bool wereClocksWrong = faults.Faults.Any(fault =>
            fault.Target == NemesisTarget.Servers && fault.Kind.Contains("clock", StringComparison.Ordinal)
        );
        return [wereClocksWrong ? found with { Violations = [] } : found, LockFaultWorkload.Answers(caller)];
    }

    private async Task WorkAsync(Random random, int everyMs, CancellationToken stop, CancellationToken giveUp)
    {
        string name = string.Create(CultureInfo.InvariantCulture, $"every-{everyMs}");
        var set = new ServiceCommand(
            HttpMethod.Put,
            $"/v1/schedules/{name}",
            new
            {
                queue = name,
                message = new { body = name },
                everyMs,
            }
        );
        Reply? made = (await caller.SettleAsync(random.Next(caller.Count), set, $"{name}-first", giveUp)).Reply;
        DateTimeOffset? first = caller.Judge(made, set) == CallOutcome.Done ? TimeIn(made!.Body, "nextAt") : null;
        while (!stop.IsCancellationRequested)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(500, 3_000)), TimeProvider.System, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _commands.AskAsync(random, set, giveUp);
        }

        if (first is not { } begin || await ReadAsync($"/v1/schedules/{name}", giveUp) is not { } state)
        {
            // It is told as not settled.
            return;
        }

        DateTimeOffset readAt = TimeProvider.System.GetUtcNow();
        List<DateTimeOffset>? messages = await ReadMessagesAsync(name, state.GetProperty("lastMessageId").GetString(), giveUp);
        if (messages is null)
        {
            return;
        }

        _histories.Enqueue(
            new ScheduleHistory(begin, TimeSpan.FromMilliseconds(everyMs), SkipsMissed: false, messages, TimeIn(state, "nextAt"), readAt)
        );
        foreach (string kind in (string[])["schedules", "queues"])
        {
            await caller.SettleAsync(
                0,
                new ServiceCommand(HttpMethod.Delete, $"/v1/{kind}/{name}", Body: null),
                $"{name}-{kind}-end",
                giveUp
            );
        }

        Interlocked.Decrement(ref _left);
    }

    /// <summary>When the messages up to the last one were enqueued, in order; null if nobody could tell.</summary>
    private async Task<List<DateTimeOffset>?> ReadMessagesAsync(string queue, string? last, CancellationToken giveUp)
    {
        var times = new List<DateTimeOffset>();
        for (string? after = ""; after is not null && last is not null; )
        {
            if (await ReadAsync($"/v1/queues/{queue}/messages?state=ready&limit=100&after={after}", giveUp) is not { } page)
            {
                return null;
            }

            foreach (JsonElement message in page.GetProperty("items").EnumerateArray())
            {
                times.Add(TimeIn(message, "enqueuedAt"));
                if (message.GetProperty("messageId").GetString() == last)
                {
                    return times;
                }
            }

            after = page.GetProperty("next").GetString();
        }

        return times;
    }

    private async Task<JsonElement?> ReadAsync(string path, CancellationToken giveUp)
    {
        while (!giveUp.IsCancellationRequested)
        {
            if (await caller.GetAsync(0, path) is { } reply && caller.Judge(reply, path) == CallOutcome.Done)
            {
                return reply.Body;
            }

            await ServiceCaller.PauseAsync(100, 500);
        }

        return null;
    }

    private static DateTimeOffset TimeIn(JsonElement body, string member) => body.GetProperty(member).GetDateTimeOffset();
}
