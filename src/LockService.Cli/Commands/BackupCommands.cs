using System.CommandLine;

namespace LockService.Cli.Commands;

/// <summary><c>lockctl backup</c> and <c>lockctl restore</c></summary>
/// <remarks>
/// Both delegate to the service's executable, which works directly on the store's files. A ZooKeeper client can neither read a consistent
/// snapshot nor write znode versions and zxids.
/// </remarks>
internal static class BackupCommands
{
    internal static Command CreateBackup() =>
        Create(
            "backup",
            "Write the whole store to one file. Run this on the machine that has the store. The service can keep running.",
            "lockctl backup monday.backup --from /var/lib/lockservice",
            new Option<string[]>("--from")
            {
                Description = "The service's data directory, or ZooKeeper's dataDir. Repeat the option for a separate dataLogDir.",
                HelpName = "dir",
                Required = true,
            },
            new Option<bool>("--salvage") { Description = "Back up an embedded store even if it has lost its latest changes." }
        );

    internal static Command CreateRestore() =>
        Create(
            "restore",
            "Create a new store from a backup. All leases end, unless you pass --migration.",
            "lockctl restore monday.backup --to /var/lib/lockservice-new",
            new Option<string[]>("--to") { Description = "A new data directory for the embedded store.", HelpName = "dir" },
            new Option<string[]>("--to-zookeeper")
            {
                Description = "A new directory, to be copied into the dataDir of each server of a new ensemble.",
                HelpName = "dir",
            },
            new Option<bool>("--migration")
            {
                Description = "Keep the leases. Only safe if all instances have been stopped since before the backup.",
            }
        );

    private static CliCommand Create(string name, string description, string example, params Option[] options)
    {
        var file = new Argument<string>("file") { Description = "The backup file." };
        var command = new CliCommand(name, description, example) { file };
        foreach (Option option in options)
        {
            command.Add(option);
        }

        command.SetAction(
            (parsed, _) =>
                ServiceProgram.RunAsync([
                    name,
                    parsed.GetRequiredValue(file),
                    .. options.SelectMany(option => ArgumentsOf(option, parsed)),
                    .. ArgumentsOf(CommonOptions.Json, parsed),
                ])
        );
        return command;
    }

    private static IEnumerable<string> ArgumentsOf(Option option, ParseResult parsed) =>
        option switch
        {
            Option<string[]> list => (parsed.GetValue(list) ?? []).SelectMany(value => new[] { option.Name, value }),
            Option<bool> flag when parsed.GetValue(flag) => [option.Name],
            _ => [],
        };
}
