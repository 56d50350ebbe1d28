using System.CommandLine;
using System.Globalization;
using LockService.Cli.Output;
using LockService.Contracts.Counters;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl counter</c></summary>
internal static class CounterCommand
{
    private static readonly Argument<string> s_name = CommonOptions.Name("counter");

    internal static Command Create() =>
        new("counter", "Increment and read atomic 64-bit counters.")
        {
            Increment(),
            Get(),
            Set(),
            Delete(),
            ReadCommands.List(ResourceKind.Counters, "List counters."),
        };

    private static CliCommand Increment()
    {
        var by = new Option<long>("--by")
        {
            Description = "The amount to add. May be negative.",
            HelpName = "number",
            DefaultValueFactory = _ => 1,
        };
        return new CliCommand(
            "increment",
            "Add to a counter and print the new value.",
            "lockctl counter increment builds",
            "lockctl counter increment stock --by -5"
        )
        {
            s_name,
            by,
        }.Writes(async context =>
        {
            IncrementReply counter = await context.Client.Counters.IncrementAsync(context.Get(s_name), context.Get(by));
            context.Print(counter, Format(counter.Value));
        });
    }

    private static CliCommand Get() =>
        new CliCommand("get", "Print a counter's value.", "lockctl counter get builds") { s_name }.Reads(async context =>
        {
            CounterReply counter = await context.Client.Counters.GetAsync(context.Get(s_name)) ?? throw NotFound(context);
            context.Print(counter, Format(counter.Value));
        });

    private static CliCommand Set()
    {
        var value = new Argument<long>("value") { Description = "The new value." };
        return new CliCommand("set", "Set a counter's value.", "lockctl counter set builds 100") { s_name, value }.Writes(async context =>
        {
            CounterReply counter = await context.Client.Counters.SetAsync(context.Get(s_name), context.Get(value));
            context.Print(counter, Format(counter.Value));
        });
    }

    private static CliCommand Delete() =>
        new CliCommand("delete", "Delete a counter.", "lockctl counter delete builds") { s_name }.Writes(async context =>
            await context.Client.Counters.RemoveAsync(context.Get(s_name)) ? 0 : throw NotFound(context)
        );

    private static Client.LockServiceException NotFound(CommandContext context) =>
        CommandContext.NotFound($"There is no counter '{context.Get(s_name)}'.");

    private static string Format(long value) => value.ToString(CultureInfo.InvariantCulture);
}
