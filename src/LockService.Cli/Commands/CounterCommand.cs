using System.CommandLine;
using System.Globalization;
using LockService.Cli.Output;
using LockService.Client;
using LockService.Contracts;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl counter add builds</c></summary>
internal static class CounterCommand
{
    internal static Command New()
    {
        var name = Shared.Name("counter");
        var by = new Argument<long>("by") { Description = "What to add; may be negative, after --.", DefaultValueFactory = _ => 1 };
        var value = new Argument<long>("value") { Description = "The new value." };

        var add = new Command("add", "Add to a counter, and print its new value.") { name, by };
        add.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                IncrementReply counter = await client.Counters.IncrementAsync(
                    parsed.GetValue(name)!,
                    new IncrementRequest { By = parsed.GetValue(by) },
                    cancellation
                );
                Shared.Tell(parsed, counter, Text(counter.Value));
                return 0;
            }
        );
        var set = new Command("set", "Set a counter.") { name, value };
        set.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewClient(parsed);
                CounterReply counter = await client.Counters.SetAsync(parsed.GetValue(name)!, parsed.GetValue(value), cancellation);
                Shared.Tell(parsed, counter, Text(counter.Value));
                return 0;
            }
        );
        var get = new Command("get", "Print a counter's value.") { name };
        get.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                if (await client.Counters.FindAsync(parsed.GetValue(name)!, cancellation) is { } counter)
                {
                    Shared.Tell(parsed, counter, Text(counter.Value));
                    return 0;
                }

                ErrorOutput.Write("there is no such counter.");
                return ExitCodes.NotFree;
            }
        );
        return new Command("counter", "Counters of 64 bits.") { add, set, get };
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}
