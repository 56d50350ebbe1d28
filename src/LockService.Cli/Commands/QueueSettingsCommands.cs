using System.CommandLine;
using LockService.Cli.Output;
using LockService.Contracts.Queues;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl queue get</c> and <c>lockctl queue set</c></summary>
internal static class QueueSettingsCommands
{
    private static readonly Argument<string> s_queue = CommonOptions.Name("queue");

    private static readonly Option<long?> s_maxLength = new("--max-length")
    {
        Description = "The maximum number of messages, not counting dead letters.",
        HelpName = "number",
    };

    private static readonly Option<long?> s_maxDeliveries = new("--max-deliveries")
    {
        Description = "The failed deliveries after which a message becomes a dead letter. 0 means no limit.",
        HelpName = "number",
    };

    private static readonly Option<Duration> s_backoff = Duration.CreateOption(
        "--backoff",
        "The delay after the first failed delivery. It doubles with each further one."
    );

    private static readonly Option<Duration> s_maxBackoff = Duration.CreateOption("--max-backoff", "The upper limit of that delay.");

    private static readonly Option<Duration> s_maxHold = Duration.CreateOption(
        "--max-hold",
        "The time limit for a handler. Its consumer stops it at the next extension of the lease, and the delivery fails. 0 means no limit."
    );

    private static readonly Option<string?> s_onDeadLetter = new Option<string?>("--on-dead-letter")
    {
        Description = "stop blocks a dead letter's group, and continue delivers its next message.",
        HelpName = "effect",
    }.AcceptOnlyFromAmong("stop", "continue");

    private static readonly Option<string?> s_deduplicate = new Option<string?>("--deduplicate")
    {
        Description = "How long a deduplication key is remembered: window or until-acked.",
        HelpName = "scope",
    }.AcceptOnlyFromAmong("window", "until-acked");

    private static readonly Option<Duration> s_window = Duration.CreateOption("--deduplication-window", "The length of that window.");

    internal static CliCommand Get() =>
        new CliCommand("get", "Show a queue's counts, settings and blocked groups.", "lockctl queue get emails") { s_queue }.Reads(
            async context => await PrintAsync(context, await QueueAdminCommands.ReadAsync(context, context.Get(s_queue)))
        );

    internal static CliCommand Set() =>
        new CliCommand(
            "set",
            "Change a queue's settings. The others keep their values. The queue is created if it does not exist.",
            "lockctl queue set emails --max-deliveries 5 --backoff 10s"
        )
        {
            s_queue,
            s_maxLength,
            s_maxDeliveries,
            s_backoff,
            s_maxBackoff,
            s_maxHold,
            s_onDeadLetter,
            s_deduplicate,
            s_window,
        }.Writes(SetAsync);

    private static async Task SetAsync(CommandContext context)
    {
        string name = context.Get(s_queue);
        bool isNew = await context.Client.Queues.GetAsync(name) is null;
        await PrintAsync(context, await context.Client.Queues.SetAsync(name, GivenSettings(context)));
        if (isNew)
        {
            ErrorOutput.Write($"created the queue {name}.");
        }
    }

    private static SetQueueRequest GivenSettings(CommandContext context) =>
        new()
        {
            MaxLength = context.Get(s_maxLength),
            MaxDeliveries = context.Get(s_maxDeliveries),
            BackoffMs = (long?)context.Get(s_backoff).IfGiven?.TotalMilliseconds,
            MaxBackoffMs = (long?)context.Get(s_maxBackoff).IfGiven?.TotalMilliseconds,
            MaxHoldMs = (long?)context.Get(s_maxHold).IfGiven?.TotalMilliseconds,
            OnDeadLetter = context.Get(s_onDeadLetter) switch
            {
                "stop" => DeadLetterEffect.Stop,
                "continue" => DeadLetterEffect.Continue,
                _ => null,
            },
            Deduplicate = context.Get(s_deduplicate) switch
            {
                "window" => DeduplicationScope.Window,
                "until-acked" => DeduplicationScope.UntilAcked,
                _ => null,
            },
            DeduplicationWindowMs = (long?)context.Get(s_window).IfGiven?.TotalMilliseconds,
        };

    private static async Task PrintAsync(CommandContext context, QueueReply queue)
    {
        await context.PrintTableAsync([ResourceKind.RowOf(queue)], ResourceKind.Queues.Columns);
        QueueSettingsReply settings = queue.Settings;
        context.PrintDetails(
            ["setting", "value"],
            [
                ["max-length", $"{settings.MaxLength}"],
                ["max-deliveries", $"{settings.MaxDeliveries}"],
                ["backoff", Duration.Format(settings.BackoffMs)],
                ["max-backoff", Duration.Format(settings.MaxBackoffMs)],
                ["on-dead-letter", settings.OnDeadLetter == DeadLetterEffect.Stop ? "stop" : "continue"],
                ["deduplicate", settings.Deduplicate == DeduplicationScope.Window ? "window" : "until-acked"],
                ["deduplication-window", Duration.Format(settings.DeduplicationWindowMs)],
                ["max-hold", Duration.Format(settings.MaxHoldMs)],
            ]
        );
        context.PrintDetails(
            ["blocked group", "by dead letter"],
            (queue.BlockedGroups ?? []).Select(group => new[] { group.GroupId, group.MessageId })
        );
        if (queue.BlockedGroups is [_, ..] && !context.IsJson)
        {
            ErrorOutput.Write(
                "'queue messages --state dead' shows every blocked group, and why. Redrive or delete the dead letter to unblock its group, "
                    + "or cancel the group with 'queue purge --state all --group-id GROUP'."
            );
        }
    }
}
