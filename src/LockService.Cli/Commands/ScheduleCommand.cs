using System.CommandLine;
using System.Text;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl schedule set nightly reports '{"report":"sales"}' --cron '30 2 * * *'</c></summary>
internal static class ScheduleCommand
{
    internal static Command New()
    {
        var name = Shared.Name("schedule");
        var queue = Shared.Name("queue");
        var body = new Argument<string>("body") { Description = "The message, as JSON." };
        var cron = new Option<string?>("--cron") { Description = "When, as a cron expression, such as '30 2 * * *'." };
        var zone = new Option<string?>("--time-zone") { Description = "Its time zone, such as Europe/Berlin. Default: UTC." };
        Option<Duration> every = Duration.NewOption(
            "--every",
            "The time from one message to the next, instead of a cron expression.",
            "forever"
        );
        var skip = new Option<bool>("--skip-missed")
        {
            Description = "Leave out what was missed while the service was away. Default: one message makes up for it.",
        };

        var set = new Command("set", "Put a message into a queue again and again.") { name, queue, body, cron, zone, every, skip };
        set.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                TimeSpan interval = parsed.GetValue(every).Time;
                ScheduleReply schedule = await client.Schedules.SetAsync(
                    parsed.GetValue(name)!,
                    new SetScheduleRequest
                    {
                        Queue = parsed.GetValue(queue)!,
                        Message = new NewMessage { Body = new JsonText(Encoding.UTF8.GetBytes(parsed.GetValue(body)!)) },
                        Cron = parsed.GetValue(cron),
                        TimeZone = parsed.GetValue(zone),
                        EveryMs = interval == Timeout.InfiniteTimeSpan ? null : (long)interval.TotalMilliseconds,
                        Missed = parsed.GetValue(skip) ? "skip" : "once",
                    },
                    cancellation
                );
                await Row.PrintAsync(
                    new[] { ResourceKind.RowOf(schedule) }.ToAsyncEnumerable(),
                    ResourceKind.ScheduleColumns,
                    parsed.GetValue(Shared.Json)
                );
                return 0;
            }
        );

        var remove = new Command("rm", "Remove a schedule.") { name };
        remove.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                if (await client.Schedules.RemoveAsync(parsed.GetValue(name)!, cancellation))
                {
                    return 0;
                }

                ErrorOutput.Write("there is no such schedule.");
                return ExitCodes.NotFree;
            }
        );
        return new Command("schedule", "Recurring messages; `lockctl ls schedules` lists them.") { set, remove };
    }
}
