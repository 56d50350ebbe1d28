using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl ls</c></summary>
internal static class ListCommand
{
    internal static Command New()
    {
        var kind = new Argument<string>("kind") { Description = "What to list.", DefaultValueFactory = _ => ResourceKind.All[0].Name };
        kind.AcceptOnlyFromAmong([.. ResourceKind.All.Select(one => one.Name)]);
        var prefix = new Option<string>("--prefix") { Description = "What the names begin with.", DefaultValueFactory = _ => "" };
        var oneLevel = new Option<bool>("--one-level")
        {
            Description = "List names with slashes like a folder: what goes on below the level is one line.",
        };
        var command = new Command("ls", "List held locks, or anything else that there is.") { kind, prefix, oneLevel };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                ResourceKind wanted = ResourceKind.All.Single(one => one.Name == parsed.GetValue(kind));
                await Row.PrintAsync(
                    wanted.List(client, parsed.GetValue(prefix)!, parsed.GetValue(oneLevel), cancellation),
                    wanted.Columns,
                    parsed.GetValue(Shared.Json)
                );
                return 0;
            }
        );
        return command;
    }
}
