using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl rate-limit take sms --limit 10 --window 1m</c></summary>
internal static class RateLimitCommand
{
    internal static Command New()
    {
        var name = Shared.Name("rate limit");
        var limit = new Option<long>("--limit") { Description = "How much may be taken in each window.", Required = true };
        Option<Duration> window = Duration.NewOption("--window", "The window.", "1m");
        var period = new Option<string?>("--period") { Description = "day or month, instead of a window." };
        var zone = new Option<string?>("--time-zone") { Description = "The time zone of the period, such as Europe/Berlin. Default: UTC." };
        var cost = new Option<long>("--cost") { Description = "How much to take.", DefaultValueFactory = _ => 1 };
        Option<Duration> wait = Duration.NewOption("--wait", "How long to wait for it, 10m at most.", "0");
        var take = new Command("take", "Take from a rate limit. The exit code is 75 if it is used up.")
        {
            name,
            limit,
            window,
            period,
            zone,
            cost,
            wait,
        };
        take.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                var request = new TakeRateLimitRequest
                {
                    Limit = parsed.GetValue(limit),
                    WindowMs = parsed.GetValue(period) is null ? (long)parsed.GetValue(window).Time.TotalMilliseconds : null,
                    Period = parsed.GetValue(period),
                    TimeZone = parsed.GetValue(zone),
                    Cost = parsed.GetValue(cost),
                    WaitMs = (long)parsed.GetValue(wait).Time.TotalMilliseconds,
                };
                TakeRateLimitReply taken = await client.RateLimits.TakeAsync(parsed.GetValue(name)!, request, cancellation);
                Shared.Tell(parsed, taken);
                if (!taken.Allowed)
                {
                    ErrorOutput.Write(
                        FormattableString.Invariant(
                            $"{taken.Name} has {taken.Remaining} left. Come again in {Math.Ceiling(taken.RetryAfterMs / 1000.0)} s."
                        )
                    );
                }

                return taken.Allowed ? 0 : ExitCodes.NotFree;
            }
        );

        var back = new Argument<long>("cost") { Description = "How much of it was not used.", DefaultValueFactory = _ => 1 };
        var giveBack = new Command("give-back", "Give back what was taken and not used.") { name, back };
        giveBack.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                await client.RateLimits.GiveBackAsync(parsed.GetValue(name)!, parsed.GetValue(back), cancellation);
                return 0;
            }
        );
        return new Command("rate-limit", "How often something may happen, for all machines together; `lockctl ls rate-limits` lists them.")
        {
            take,
            giveBack,
        };
    }
}
