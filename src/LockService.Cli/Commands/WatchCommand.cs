using System.CommandLine;
using LockService.Cli.Output;
using LockService.Client;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl watch report</c></summary>
internal static class WatchCommand
{
    internal static Command New()
    {
        Argument<string> resource = ResourceArgument.New();
        var command = new Command("watch", "Tell what happens to a lock, a semaphore, an election, a group or a barrier, until Ctrl-C.")
        {
            resource,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                await using LockServiceClient client = Shared.NewViewer(parsed);
                (ResourceKind kind, string name) = ResourceKind.Parse(parsed.GetValue(resource)!)!.Value;
                if (kind.Follow is null)
                {
                    throw new ArgumentException($"Nothing is told of {kind.Name}.");
                }

                // To follow goes on over all interruptions; to begin does not.
                await kind.Find(client, name, cancellation);
                await foreach (Row row in kind.Follow(client, name, cancellation))
                {
                    Console.WriteLine(
                        parsed.GetValue(Shared.Json)
                            ? row.Json
                            : string.Join("  ", row.Cells.Zip(s_widths, (cell, width) => cell.PadRight(width))).TrimEnd()
                    );
                }

                return 0;
            }
        );
        return command;
    }

    private static readonly int[] s_widths = [14, 30, 0];
}
