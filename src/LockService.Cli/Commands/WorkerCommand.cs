using System.CommandLine;
using System.Globalization;
using LockService.Cli.Jobs;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl worker mail -- ./send.sh</c></summary>
internal static class WorkerCommand
{
    internal static Command New()
    {
        var name = Shared.Name("queue");
        var concurrency = new Option<int>("--concurrency")
        {
            Description = "How many messages at once: 1 to 100.",
            DefaultValueFactory = _ => 1,
        };
        var command = new Command(
            "worker",
            "Run a command for each message of a queue. It reads the message's JSON as its input; exit code 0 acknowledges it."
        )
        {
            name,
            concurrency,
            Shared.Ttl,
            Shared.Job,
        };
        command.SetAction(
            (parsed, _) =>
            {
                var options = new WorkerOptions { Concurrency = parsed.GetValue(concurrency), Lease = parsed.GetValue(Shared.Ttl).Time };
                return RunAsync(parsed, parsed.GetValue(name)!, options);
            }
        );
        return command;
    }

    /// <summary>The first signal ends it when the commands under way have ended.</summary>
    private static async Task<int> RunAsync(ParseResult parsed, string queue, WorkerOptions options)
    {
        using var signals = new Signals();
        await using LockServiceClient client = Shared.NewClient(parsed);
        await client.Queues.WorkUnderLeasesAsync(
            queue,
            async (message, lease) =>
            {
                var job = new Job(parsed.GetValue(Shared.Job)!, lease, options.Lease)
                {
                    Input = message.Body.Utf8,
                    Environment = new Dictionary<string, string>
                    {
                        ["LOCKSERVICE_NAME"] = queue,
                        ["LOCKSERVICE_MESSAGE_ID"] = message.MessageId,
                        ["LOCKSERVICE_DELIVERY"] = message.DeliveryCount.ToString(CultureInfo.InvariantCulture),
                    },
                };
                int exitCode = await job.RunAsync(signals: null);
                if (exitCode != 0)
                {
                    ErrorOutput.Write(
                        $"message {message.MessageId}: exit code {exitCode} in delivery {message.DeliveryCount}. It comes back later."
                    );
                    throw new InvalidOperationException($"Exit code {exitCode}.");
                }
            },
            options,
            signals.Stop
        );
        return signals.ExitCode;
    }
}
