using System.CommandLine;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl backup monday.backup --from /var/lib/lockservice</c>, <c>lockctl restore monday.backup --to /var/lib/lockservice</c></summary>
/// <remarks>They work on files, which the service's program knows: no client of ZooKeeper can read all at one moment, or write versions and transactions.</remarks>
internal static class BackupCommands
{
    internal static Command NewBackup() =>
        New(
            "backup",
            "Write everything into one file, on the machine that has the store. The service may run.",
            new Option<string[]>("--from")
            {
                Description = "The service's data directory; or ZooKeeper's dataDir, and once more for its dataLogDir.",
                Required = true,
            }
        );

    internal static Command NewRestore() =>
        New(
            "restore",
            "Make a new store of a backup.",
            new Option<string[]>("--to") { Description = "A new data directory of the service." },
            new Option<string[]>("--to-zookeeper")
            {
                Description = "A new directory, for what belongs into the dataDir of each server of a new ensemble.",
            }
        );

    private static Command New(string name, string description, params Option<string[]>[] options)
    {
        var file = new Argument<string>("file") { Description = "The backup." };
        var command = new Command(name, description) { file };
        Array.ForEach(options, command.Add);
        command.SetAction(
            (parsed, _) =>
                ServiceProgram.RunAsync([
                    name,
                    parsed.GetRequiredValue(file),
                    .. options.SelectMany(option => (parsed.GetValue(option) ?? []).SelectMany(value => new[] { option.Name, value })),
                    .. parsed.GetValue(Shared.Json) ? [Shared.Json.Name] : Array.Empty<string>(),
                ])
        );
        return command;
    }
}
