using System.CommandLine;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Queues;

namespace LockService.Cli.Commands;

/// <summary>The verbs of <c>lockctl queue</c> with which operators change a whole queue.</summary>
internal static class QueueAdminCommands
{
    private static readonly Argument<string> s_queue = CommonOptions.Name("queue");

    private static readonly Option<long?> s_ifCount = new("--if-count")
    {
        Description =
            "Change nothing, and exit with 125, unless this many messages are affected, as 'queue get' or 'queue messages' shows them.",
        HelpName = "number",
    };

    internal static Command[] Create() => [Pause(), Resume(), Redrive(), Purge(), Delete()];

    internal static async Task<QueueReply> ReadAsync(CommandContext context, string queue) =>
        await context.Client.Queues.GetAsync(queue) ?? throw CommandContext.NotFound($"The queue '{queue}' does not exist.");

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

    private static CliCommand Redrive()
    {
        var ids = new Argument<string[]>("message-id")
        {
            Description = "The dead letters to move. Without ids, pass --all or --if-count.",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var all = new Option<bool>("--all") { Description = "Move all dead letters." };
        var command = new CliCommand(
            "redrive",
            "Move dead letters back into the queue. Exits with 66 if a given message is not a dead letter.",
            "lockctl queue redrive emails --all",
            "lockctl queue redrive emails \"$id\""
        )
        {
            s_queue,
            ids,
            all,
            s_ifCount,
            CommonOptions.Reason,
        };
        return command.Writes(async context =>
        {
            string[] named = [.. context.Get(ids).Distinct()];
            bool meansAll = context.Get(all) || context.Get(s_ifCount) is not null;
            if (named.Length > 0 && meansAll)
            {
                throw new ArgumentException("--all and --if-count cannot be combined with message ids.");
            }

            // The ids often come from a filter, and a filter that selects nothing must not select everything.
            if (named.Length == 0 && !meansAll)
            {
                throw new ArgumentException("no message id was given. To redrive all dead letters, pass --all or --if-count.");
            }

            RedriveRequest request = meansAll ? new() : new() { MessageIds = named };
            CallResult result = await ChangeAsync(
                context,
                queue => queue.DeadLettered,
                asOf => Call.Post(PathOf(context, "/redrive"), asOf is null ? request : request with { AsOf = asOf })
            );
            RedriveReply reply = result.Read<RedriveReply>();
            context.Print(reply, $"{reply.Redriven} redriven");
            if (reply.Redriven < named.Length)
            {
                throw CommandContext.NotFound($"The queue has no dead letter for {named.Length - reply.Redriven} of the given ids.");
            }
        });
    }

    private static CliCommand Purge()
    {
        var state = new Option<PurgedState>("--state") { Description = "ready, delayed, dead or all.", Required = true };
        state.AcceptOnlyFromAmong("ready", "delayed", "dead", "all");
        return new CliCommand(
            "purge",
            "Delete all messages in one state. Leased messages stay. To cancel a group, use --state all, because deleting only its dead "
                + "letter lets the rest run. That exits with 125 if a message of the group is still leased.",
            "lockctl queue purge emails --state dead --if-count 3",
            "lockctl queue purge emails --state all --group-id customer-7"
        )
        {
            s_queue,
            state,
            CommonOptions.GroupId,
            s_ifCount,
            CommonOptions.Reason,
        }.Writes(context =>
            context.Get(CommonOptions.GroupId) is { } group
                ? PurgeGroupAsync(context, group, context.Get(state))
                : PurgeAsync(context, context.Get(state))
        );
    }

    private static async Task PurgeAsync(CommandContext context, PurgedState state)
    {
        var request = new PurgeRequest { State = state };
        CallResult result = await ChangeAsync(
            context,
            queue => CountOf(queue, state),
            asOf => Call.Post(PathOf(context, "/purge"), asOf is null ? request : request with { AsOf = asOf })
        );
        PurgeReply reply = result.Read<PurgeReply>();
        context.Print(reply, $"{reply.Purged} purged");
    }

    private static async Task PurgeGroupAsync(CommandContext context, string group, PurgedState state)
    {
        var request = new PurgeGroupRequest { GroupId = group, State = state };
        CallResult result = await ChangeAsync(
            context,
            queue => CountOf(queue, state),
            asOf => Call.Post(PathOf(context, "/purge-group"), asOf is null ? request : request with { AsOf = asOf })
        );
        PurgeGroupReply reply = result.Read<PurgeGroupReply>();
        context.Print(reply, $"{reply.Purged} purged");
        if (state == PurgedState.All && reply.Leased > 0)
        {
            string queue = UsageError.Quote(context.Get(s_queue));
            throw new InvalidOperationException(
                $"the group is not cancelled: {reply.Leased} leased, and a message whose delivery fails is retried. Find and delete it:\n"
                    + $"  lockctl queue messages {queue} --group-id {UsageError.Quote(group)}\n"
                    + $"  lockctl queue delete-message --force {queue} MESSAGE-ID"
            );
        }
    }

    private static CliCommand Delete() =>
        new CliCommand("delete", "Delete a queue and all its messages.", "lockctl queue delete emails --if-count 0")
        {
            s_queue,
            s_ifCount,
            CommonOptions.Reason,
        }.Writes(async context =>
        {
            CallResult result = await ChangeAsync(
                context,
                queue => CountOf(queue, PurgedState.All) + queue.Leased,
                asOf => Call.Change(HttpMethod.Delete, ResourcePath.WithQuery(PathOf(context, ""), ("asOf", asOf)))
            );
            if (!result.SucceededUnless(ErrorCodes.NotFound))
            {
                throw CommandContext.NotFound($"The queue '{context.Get(s_queue)}' does not exist.");
            }
        });

    /// <summary>With <c>--if-count</c>, the request names the state that was counted, so that it spares every later message.</summary>
    private static Task<CallResult> ChangeAsync(CommandContext context, Func<QueueReply, long> count, Func<string?, Call> createCall)
    {
        if (context.Get(s_ifCount) is not { } expected)
        {
            return context.Client.Calls.SendAsync(createCall(null), CancellationToken.None);
        }

        string subject = context.Get(CommonOptions.GroupId) is { } group ? $"The group '{group}'" : $"The queue '{context.Get(s_queue)}'";
        return ConditionalChange.SendAsync(
            context,
            () => CountAsync(context),
            queue => count(queue) == expected ? createCall(queue.AsOf ?? "") : null,
            queue =>
                $"{subject} now has {queue.Ready} ready, {queue.Delayed} delayed, {queue.Leased} leased and "
                + $"{queue.DeadLettered} dead messages."
        );
    }

    /// <summary>Reads the queue. With <c>--group-id</c>, the counts are that group's, from a list of its messages.</summary>
    private static async Task<QueueReply> CountAsync(CommandContext context)
    {
        QueueReply queue = await ReadAsync(context, context.Get(s_queue));
        if (context.Get(CommonOptions.GroupId) is not { } group)
        {
            return queue;
        }

        Dictionary<string, int> counts = await context
            .Client.Queues.Messages.ListGroupAsync(queue.Name, group, "all")
            .CountBy(message => message.State)
            .ToDictionaryAsync();
        return queue with
        {
            Ready = counts.GetValueOrDefault("ready"),
            Delayed = counts.GetValueOrDefault("delayed"),
            Leased = counts.GetValueOrDefault("leased"),
            DeadLettered = counts.GetValueOrDefault("dead"),
        };
    }

    private static long CountOf(QueueReply queue, PurgedState state) =>
        state switch
        {
            PurgedState.Ready => queue.Ready,
            PurgedState.Delayed => queue.Delayed,
            PurgedState.Dead => queue.DeadLettered,
            _ => queue.Ready + queue.Delayed + queue.DeadLettered,
        };

    private static string PathOf(CommandContext context, string action) =>
        ResourcePath.WithQuery(ResourcePath.Of("queues", context.Get(s_queue)) + action, ("reason", context.Get(CommonOptions.Reason)));
}
