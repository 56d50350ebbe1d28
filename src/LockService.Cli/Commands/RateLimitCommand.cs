using System.CommandLine;
using LockService.Cli.Output;
using LockService.Contracts.Preview.RateLimits;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl rate-limit</c></summary>
internal static class RateLimitCommand
{
    private static readonly Argument<string> s_name = CommonOptions.Name("rate-limit");

    private static readonly Option<long> s_cost = new("--cost") { Description = "The number of tokens.", DefaultValueFactory = _ => 1 };

    internal static Command Create() =>
        new("rate-limit", "Take tokens from rate limits that all machines share.")
        {
            Take(),
            GiveBack(),
            Reset(),
            ReadCommands.Get(ResourceKind.RateLimits, "sms"),
            ReadCommands.List(ResourceKind.RateLimits, "List rate limits that were used recently."),
        };

    private static CliCommand Take()
    {
        var limit = new Option<long>("--limit") { Description = "The number of tokens per window.", Required = true };
        Option<Duration> window = Duration.CreateOption("--window", "The length of the window.", "1m");
        Option<Duration> wait = Duration.CreateOption("--wait", "How long to wait for tokens, at most 100s.", "0");
        var command = new CliCommand(
            "take",
            "Take tokens. Exits with 75 if there are not enough.",
            "lockctl rate-limit take sms --limit 10 --window 1m && ./send.sh"
        )
        {
            s_name,
            limit,
            window,
            s_cost,
            wait,
        };
        return command.Writes(async context =>
        {
            var request = new TakeRateLimitRequest
            {
                Limit = context.Get(limit),
                WindowMs = context.Get(window).Milliseconds,
                Cost = context.Get(s_cost),
                WaitMs = context.Get(wait).Milliseconds,
            };
            TakeRateLimitReply taken = await context.Client.RateLimits.TakeAsync(context.Get(s_name), request);
            context.Print(taken);
            if (!taken.Allowed)
            {
                ErrorOutput.Write(
                    $"{taken.Name} has {taken.Remaining} tokens left. Retry in {Math.Ceiling(taken.RetryAfterMs / 1000.0)} s."
                );
            }

            return taken.Allowed ? 0 : ExitCodes.TryAgain;
        });
    }

    private static CliCommand GiveBack() =>
        new CliCommand("give-back", "Refund tokens that were taken but not used.", "lockctl rate-limit give-back sms")
        {
            s_name,
            s_cost,
        }.Writes(context => context.Client.RateLimits.GiveBackAsync(context.Get(s_name), context.Get(s_cost)));

    private static CliCommand Reset() =>
        new CliCommand("reset", "Refill a rate limit.", "lockctl rate-limit reset sms") { s_name, CommonOptions.Reason }.Writes(context =>
            context.Client.RateLimits.ResetAsync(context.Get(s_name), context.Get(CommonOptions.Reason))
        );
}
