using System.CommandLine;
using LockService.Cli.Output;
using LockService.Contracts.Queues;

namespace LockService.Cli.Commands;

/// <summary>The verbs of <c>lockctl queue</c> for operators.</summary>
internal static class QueueAdminCommands
{
    private static readonly Argument<string> s_queue = CommonOptions.Name("queue");
    private static readonly Argument<string> s_message = new("message-id") { Description = "The id that 'queue messages' shows." };

    internal static Command[] Create() => [Messages(), Pause(), Resume(), Reschedule(), DeleteMessage(), Redrive(), Purge(), Delete()];

    private static CliCommand Messages()
    {
        var state = new Option<string>("--state") { Description = "ready, delayed, leased or dead.", DefaultValueFactory = _ => "ready" };
        state.AcceptOnlyFromAmong("ready", "delayed", "leased", "dead");
        return new CliCommand("messages", "List messages without leasing them.", "lockctl queue messages emails --state dead")
        {
            s_queue,
            state,
        }.Reads(context =>
            context.PrintTableAsync(
                context.Client.Queues.Messages.ListAsync(context.Get(s_queue), context.Get(state)).Select(RowOf),
                ["message", "state", "deliveries", "last outcome", "last reason", "body"]
            )
        );
    }

    private static CliCommand Pause() =>
        new CliCommand("pause", "Stop deliveries. The queue still accepts messages.", "lockctl queue pause emails")
        {
            s_queue,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            QueueReply queue = await context.Client.Queues.PauseAsync(context.Get(s_queue), context.Get(CommonOptions.Reason));
            context.Print(queue, $"paused, {queue.Ready} ready");
        });

    private static CliCommand Resume() =>
        new CliCommand("resume", "Resume deliveries.", "lockctl queue resume emails") { s_queue, CommonOptions.Reason }.Writes(
            async context =>
            {
                QueueReply queue = await context.Client.Queues.ResumeAsync(context.Get(s_queue), context.Get(CommonOptions.Reason));
                context.Print(queue, $"resumed, {queue.Ready} ready");
            }
        );

    private static CliCommand Reschedule()
    {
        Option<Duration> delay = Duration.CreateOption("--delay", "The delay before the delivery, such as 5m.", "0");
        return new CliCommand(
            "reschedule",
            "Change when a message or dead letter is delivered.",
            "lockctl queue reschedule emails \"$id\" --delay 5m"
        )
        {
            s_queue,
            s_message,
            delay,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            QueueMessageReply? message = await context.Client.Queues.Messages.ChangeAsync(
                context.Get(s_queue),
                context.Get(s_message),
                new ChangeMessageRequest { DelayMs = context.Get(delay).Milliseconds },
                context.Get(CommonOptions.Reason)
            );
            if (message is not null)
            {
                context.Print(message);
            }
        });
    }

    private static CliCommand DeleteMessage()
    {
        var force = new Option<bool>("--force") { Description = "Delete the message even if a consumer has leased it." };
        return new CliCommand("delete-message", "Delete one message.", "lockctl queue delete-message emails \"$id\"")
        {
            s_queue,
            s_message,
            force,
            CommonOptions.Reason,
        }.Writes(context =>
            context.Client.Queues.Messages.RemoveAsync(
                context.Get(s_queue),
                context.Get(s_message),
                context.Get(force),
                context.Get(CommonOptions.Reason)
            )
        );
    }

    private static CliCommand Redrive() =>
        new CliCommand("redrive", "Move all dead letters back into the queue.", "lockctl queue redrive emails")
        {
            s_queue,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            long count = await context.Client.Queues.Messages.RedriveAsync(context.Get(s_queue), reason: context.Get(CommonOptions.Reason));
            context.Print(new RedriveReply(count), $"{count} redriven");
        });

    private static CliCommand Purge()
    {
        var state = new Option<PurgedState>("--state") { Description = "ready, delayed, dead or all.", Required = true };
        state.AcceptOnlyFromAmong("ready", "delayed", "dead", "all");
        return new CliCommand("purge", "Delete all messages in one state.", "lockctl queue purge emails --state dead")
        {
            s_queue,
            state,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            long count = await context.Client.Queues.Messages.PurgeAsync(
                context.Get(s_queue),
                context.Get(state),
                context.Get(CommonOptions.Reason)
            );
            context.Print(new PurgeReply(count), $"{count} purged");
        });
    }

    private static CliCommand Delete() =>
        new CliCommand("delete", "Delete a queue and all its messages.", "lockctl queue delete emails")
        {
            s_queue,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            bool existed = await context.Client.Queues.RemoveAsync(context.Get(s_queue), context.Get(CommonOptions.Reason));
            if (!existed)
            {
                throw CommandContext.NotFound($"The queue '{context.Get(s_queue)}' does not exist.");
            }
        });

    private static Row RowOf(QueueMessageReply message) =>
        Row.Of(
            message,
            message.MessageId,
            message.State,
            $"{message.DeliveryCount}",
            message.Deliveries is [.., var last] ? last.Ended.ToString().ToLowerInvariant() : "",
            message.Deliveries.LastOrDefault(delivery => delivery.Reason is not null)?.Reason ?? "",
            message.Body.ToString()
        );
}
