using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Queues;

namespace LockService.Cli.Commands;

/// <summary>The verbs of <c>lockctl queue</c> with which operators list messages and change single ones.</summary>
internal static class MessageCommands
{
    private static readonly Argument<string> s_queue = CommonOptions.Name("queue");
    private static readonly Argument<string> s_message = new("message-id") { Description = "The id that 'queue messages' shows." };

    private static readonly Option<string?> s_ifVersion = new("--if-version")
    {
        Description = "Change nothing, and exit with 125, unless the message has this version, as 'queue messages' shows it.",
        HelpName = "version",
    };

    internal static Command[] Create() => [Messages(), Revoke(), Reschedule(), DeleteMessage()];

    private static CliCommand Messages()
    {
        var state = new Option<string?>("--state")
        {
            Description = "ready, delayed, leased or dead; with --group-id also all. Default: ready, or all with --group-id.",
        };
        state.AcceptOnlyFromAmong("ready", "delayed", "leased", "dead", "all");
        var command = new CliCommand(
            "messages",
            "List messages without leasing them. With --group-id, it lists every state, and shows the dead letter behind which they wait.",
            "lockctl queue messages emails --state leased",
            "lockctl queue messages emails --state dead",
            "lockctl queue messages emails --group-id customer-7"
        )
        {
            s_queue,
            state,
            CommonOptions.GroupId,
        };
        return command.Reads(context =>
        {
            string? group = context.Get(CommonOptions.GroupId);
            string listed = context.Get(state) ?? (group is null ? "ready" : "all");
            Column[] columns = ColumnsFor(listed, isOneGroup: group is not null);
            ResourceList<QueueMessageReply> messages = context.Client.Queues.Messages.List(context.Get(s_queue), listed, group);
            return Row.PrintPagesAsync(
                messages.Pages.Select(page => page.Items.Select(RowOf)),
                columns.Select(column => column.Title),
                context.IsJson
            );

            Row RowOf(QueueMessageReply message) => Row.Of(message, [.. columns.Select(column => column.Cell(message))]);
        });
    }

    private static Column[] ColumnsFor(string state, bool isOneGroup)
    {
        List<Column> columns =
        [
            new("message", message => message.MessageId),
            new("state", message => message.Revoked == true ? "revoked" : message.State),
            new("deliveries", message => $"{message.DeliveryCount}"),
            new("last outcome", message => $"{LastDeliveryOf(message)?.Ended}".ToLowerInvariant()),
            new("last reason", message => message.Deliveries.LastOrDefault(delivery => delivery.Reason is not null)?.Reason ?? ""),
            new("version", message => message.Version ?? ""),
            new("age", message => ResourceKind.TimeSince(message.EnqueuedAt)),
            new("group", message => message.GroupId ?? ""),
        ];
        if (state is "leased" or "all")
        {
            columns.Add(new("held by", message => message.Owner ?? ""));
            columns.Add(new("held for", message => ResourceKind.Time(message.HeldMs)));
        }

        if (state is "dead" or "all")
        {
            columns.Add(new("blocks group", message => message.BlocksGroup == true ? "yes" : ""));
        }

        if (isOneGroup && state is "ready" or "delayed" or "all")
        {
            columns.Add(new("blocked by dead letter", message => message.BlockedBy ?? ""));
        }

        return [.. columns, new("body", message => message.Body.ToString())];
    }

    private static CliCommand Revoke()
    {
        var force = new Option<bool>("--force")
        {
            Description = "Fail the delivery at once. Only for a consumer that is dead: a live one would overlap the next delivery.",
        };
        return new CliCommand(
            "revoke",
            "Take a message from a consumer that hangs. The lease runs out while the consumer stops, and the delivery then counts as failed.",
            "lockctl queue revoke emails \"$id\" --if-version \"$version\""
        )
        {
            s_queue,
            s_message,
            s_ifVersion,
            force,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            string? owner = null;
            CallResult result = await ConditionalChange.SendAsync(context, () => ReadAsync(context), CreateCall, Describe);
            result.ThrowIfFailed();
            ErrorOutput.Write($"revoked message {context.Get(s_message)} from {owner}. {await DescribeReturnAsync(context)}");

            Call? CreateCall(QueueMessageReply message)
            {
                owner = message.Owner;
                bool isExpected = message.State == "leased" && message.Version == (context.Get(s_ifVersion) ?? message.Version);
                string path = ResourcePath.WithQuery(
                    PathOf(context, "/revoke", message.Version),
                    ("force", context.Get(force) ? "true" : null)
                );
                return isExpected ? Call.Change(HttpMethod.Post, path) : null;
            }
        });
    }

    /// <summary>Says when a revoked message returns.</summary>
    private static async Task<string> DescribeReturnAsync(CommandContext context)
    {
        QueueReply queue = await QueueAdminCommands.ReadAsync(context, context.Get(s_queue));
        QueueMessageReply? message = await context.Client.Queues.Messages.GetAsync(queue.Name, context.Get(s_message));
        bool wasLast = queue.Settings.MaxDeliveries > 0 && message?.DeliveryCount >= queue.Settings.MaxDeliveries;
        string unlessExpired = message?.ExpiresInMs is { } ttl ? $" Its TTL ends in {ResourceKind.Time(ttl)}, which deletes it." : "";
        return message switch
        {
            null => "It has left the queue.",
            { Revoked: true } when message.ExpiresInMs <= message.RemainingMs =>
                $"It is deleted in {ResourceKind.Time(message.RemainingMs)}, because its TTL ends before its lease does.",
            { Revoked: true } when wasLast =>
                $"It becomes a dead letter in {ResourceKind.Time(message.RemainingMs)}, when its lease has run out.",
            { Revoked: true } =>
                $"It returns in {ResourceKind.Time(message.RemainingMs)}, when its lease has run out, plus the queue's backoff.{unlessExpired}",
            { State: "delayed", AvailableAt: { } at } => $"It returns at {ResourceKind.Timestamp(at)}.{unlessExpired}",
            _ => Describe(message),
        };
    }

    private static CliCommand Reschedule()
    {
        Option<Duration> delay = Duration.CreateOption("--delay", "The delay before the delivery, such as 5m.", "0");
        var force = new Option<bool>("--force") { Description = "Delay the message even if the rest of its group can then overtake it." };
        return new CliCommand(
            "reschedule",
            "Change when a message or dead letter is delivered.",
            "lockctl queue reschedule emails \"$id\" --delay 5m"
        )
        {
            s_queue,
            s_message,
            delay,
            force,
            s_ifVersion,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            var change = new ChangeMessageRequest { DelayMs = context.Get(delay).Milliseconds };
            if (change.DelayMs > 0 && !context.Get(force))
            {
                ThrowIfOvertakable(await ReadAsync(context));
            }

            Call call = Call.Post(PathOf(context, "", context.Get(s_ifVersion)), change) with { Method = HttpMethod.Patch };
            CallResult result = await ChangeAsync(context, call);

            // There is no body if a consumer has already acknowledged the message.
            if (result.Body.Length > 0)
            {
                context.Print(result.Read<QueueMessageReply>());
            }
        });
    }

    /// <summary>A message blocks its group only from its first delivery on. Before that, a delay changes the group's order.</summary>
    private static void ThrowIfOvertakable(QueueMessageReply message)
    {
        if (message is { State: "ready", GroupId: { } group, Deliveries: [] })
        {
            throw CommandContext.Changed(
                $"The message has never been delivered, so later messages of the group '{group}' would overtake it. To delay it anyway, pass --force."
            );
        }
    }

    private static CliCommand DeleteMessage()
    {
        var force = new Option<bool>("--force")
        {
            Description = "Delete the message even if a consumer has leased it. Its group's next message can then overlap that handler.",
        };
        return new CliCommand(
            "delete-message",
            "Delete one message.",
            "lockctl queue delete-message emails \"$id\" --if-version \"$version\""
        )
        {
            s_queue,
            s_message,
            force,
            s_ifVersion,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            string path = ResourcePath.WithQuery(
                PathOf(context, "", context.Get(s_ifVersion)),
                ("force", context.Get(force) ? "true" : null)
            );
            await ChangeAsync(context, Call.Change(HttpMethod.Delete, path));
        });
    }

    /// <exception cref="LockServiceException">The message has another version, or the request failed.</exception>
    private static async Task<CallResult> ChangeAsync(CommandContext context, Call call)
    {
        CallResult result = await context.Client.Calls.SendAsync(call, CancellationToken.None);
        if (!result.SucceededUnless(ErrorCodes.PreconditionFailed))
        {
            throw CommandContext.Changed(Describe(await ReadAsync(context)));
        }

        return result;
    }

    private static async Task<QueueMessageReply> ReadAsync(CommandContext context) =>
        await context.Client.Calls.ReadAsync<QueueMessageReply>(
            QueueMessageClient.PathOf(context.Get(s_queue), context.Get(s_message)),
            CancellationToken.None
        );

    private static string PathOf(CommandContext context, string action, string? version) =>
        ResourcePath.WithQuery(
            QueueMessageClient.PathOf(context.Get(s_queue), context.Get(s_message)) + action,
            ("version", version),
            ("reason", context.Get(CommonOptions.Reason))
        );

    private static string Describe(QueueMessageReply message)
    {
        string state = message.State == "leased" ? $"leased to {message.Owner}" : message.State;
        return $"The message {message.MessageId} is now {state}, with version {message.Version}.";
    }

    private static DeliveryReply? LastDeliveryOf(QueueMessageReply message) => message.Deliveries is [.., var last] ? last : null;

    private sealed record Column(string Title, Func<QueueMessageReply, string> Cell);
}
