using System.CommandLine;
using System.Globalization;
using System.Text;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl queue pause mail</c></summary>
internal static class QueueCommand
{
    private static readonly string[] s_columns = ["message", "state", "deliveries", "last reason", "body"];

    private static readonly Argument<string> s_queue = Shared.Name("queue");
    private static readonly Argument<string> s_message = new("message") { Description = "The message's id, as messages shows it." };
    private static readonly Option<string?> s_reason = new("--reason") { Description = "Why, for the service's log." };

    internal static Command New()
    {
        var state = new Option<string>("--state") { Description = "In which state.", DefaultValueFactory = _ => "ready" };
        state.AcceptOnlyFromAmong("ready", "delayed", "leased", "dead");
        var purged = new Option<PurgedState>("--state") { Description = "In which state: ready, delayed, dead or all.", Required = true };
        Option<Duration> delay = Duration.NewOption("--in", "When, such as 5m.", "0");
        var force = new Option<bool>("--force") { Description = "Also while a consumer has it." };

        async Task DeliverAsync(LockServiceClient client, ParseResult parsed, CancellationToken stop)
        {
            var change = new ChangeMessageRequest { DelayMs = (long)parsed.GetValue(delay).Time.TotalMilliseconds };
            if (
                await client.Queues.Messages.ChangeAsync(
                    parsed.GetValue(s_queue)!,
                    parsed.GetValue(s_message)!,
                    change,
                    parsed.GetValue(s_reason),
                    stop
                ) is
                { } message
            )
            {
                Shared.Tell(parsed, message);
            }
        }

        return new Command("queue", "Pause a queue, and mend what is in it.")
        {
            NewCommand("pause", "Hand out no more messages.", [], async (client, parsed, stop) =>
                TellReady(
                    parsed,
                    await client.Queues.PauseAsync(parsed.GetValue(s_queue)!, parsed.GetValue(s_reason), stop),
                    "ready until it is resumed"
                )
            ),
            NewCommand("resume", "Hand out messages again.", [], async (client, parsed, stop) =>
                TellReady(parsed, await client.Queues.ResumeAsync(parsed.GetValue(s_queue)!, parsed.GetValue(s_reason), stop), "ready")
            ),
            NewCommand("messages", "Look at messages, without taking them.", [state], async (client, parsed, stop) =>
                await Row.PrintAsync(
                    client.Queues.Messages.ListAsync(parsed.GetValue(s_queue)!, parsed.GetValue(state)!, stop).Select(RowOf),
                    s_columns,
                    parsed.GetValue(Shared.Json)
                )
            ),
            NewCommand("deliver", "Deliver a message now or later, also a dead letter.", [s_message, delay], DeliverAsync),
            NewCommand("remove", "Remove a message.", [s_message, force], (client, parsed, stop) =>
                client.Queues.Messages.RemoveAsync(
                    parsed.GetValue(s_queue)!,
                    parsed.GetValue(s_message)!,
                    parsed.GetValue(force),
                    parsed.GetValue(s_reason),
                    stop
                )
            ),
            NewCommand("redrive", "Put all dead letters back.", [], async (client, parsed, stop) =>
            {
                long redriven = await client.Queues.Messages.RedriveAsync(
                    parsed.GetValue(s_queue)!,
                    reason: parsed.GetValue(s_reason),
                    cancellation: stop
                );
                Shared.Tell(parsed, new RedriveReply(redriven), Count(redriven, "put back"));
            }),
            NewCommand("purge", "Remove all messages in a state.", [purged], async (client, parsed, stop) =>
            {
                long gone = await client.Queues.Messages.PurgeAsync(
                    parsed.GetValue(s_queue)!,
                    parsed.GetValue(purged),
                    parsed.GetValue(s_reason),
                    stop
                );
                Shared.Tell(parsed, new PurgeReply(gone), Count(gone, "removed"));
            }),
        };
    }

    private static Command NewCommand(
        string name,
        string description,
        Symbol[] symbols,
        Func<LockServiceClient, ParseResult, CancellationToken, Task> run
    )
    {
        var command = new Command(name, description) { s_queue };
        foreach (Symbol symbol in symbols)
        {
            if (symbol is Argument argument)
            {
                command.Add(argument);
            }
            else
            {
                command.Add((Option)symbol);
            }
        }

        command.Add(s_reason);
        command.SetAction(
            async (parsed, stop) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                await run(client, parsed, stop);
                return 0;
            }
        );
        return command;
    }

    private static void TellReady(ParseResult parsed, QueueReply queue, string what) =>
        Shared.Tell(parsed, queue, Count(queue.Ready, what));

    private static string Count(long messages, string what) => string.Create(CultureInfo.InvariantCulture, $"{messages} {what}");

    private static Row RowOf(QueueMessageReply one) =>
        Row.Of(
            one,
            one.MessageId,
            one.State,
            one.DeliveryCount.ToString(CultureInfo.InvariantCulture),
            one.Deliveries.LastOrDefault(delivery => delivery.Reason is not null)?.Reason ?? "",
            Encoding.UTF8.GetString(one.Body.Utf8.Span)
        );
}
