using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl get report</c></summary>
internal static class GetCommand
{
    internal static Command New()
    {
        Argument<string> resource = ResourceArgument.New();
        var command = new Command("get", "Look at a lock, or at anything else.") { resource };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                (ResourceKind kind, string name) = ResourceKind.Parse(parsed.GetValue(resource)!)!.Value;
                if (await kind.Find(client, name, cancellation) is not { } row)
                {
                    ErrorOutput.Write($"there is no '{name}' among the {kind.Name}.");
                    return ExitCodes.NotFree;
                }

                await Row.PrintAsync(new[] { row }.ToAsyncEnumerable(), kind.Columns, parsed.GetValue(Shared.Json));
                return 0;
            }
        );
        return command;
    }
}
