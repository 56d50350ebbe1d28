using System.Text.Json.Nodes;
using LockService.Node;

namespace LockService.Api.Hosting;

/// <summary>The commands that write the store into one file, and make a store of that. <c>lockctl</c> hands its commands of these names over to them.</summary>
internal static class BackupCommand
{
    private const string Backup = "backup";
    private const string Restore = "restore";
    private const string ToZooKeeper = "--to-zookeeper";
    private const string Json = "--json";

    /// <summary>Runs what the arguments ask for.</summary>
    /// <returns>False if they begin with none of the commands.</returns>
    /// <exception cref="StartupException">They begin with one and are wrong.</exception>
    internal static bool TryRun(string[] args)
    {
        if (args is not [Backup or Restore, ..])
        {
            return false;
        }

        MovedData moved = Array.FindAll(args, one => one != Json) switch
        {
            [Backup, var file, "--from", var data] => NodeBackup.Write([data], file),
            [Backup, var file, "--from", var data, "--from", var logs] => NodeBackup.Write([data, logs], file),
            [Restore, var file, "--to", var directory] => NodeBackup.RestoreNode(file, directory),
            [Restore, var file, ToZooKeeper, var directory] => NodeBackup.RestoreEnsemble(file, directory),
            _ => throw new StartupException([
                "backup NEW-FILE --from DATA-DIRECTORY",
                "backup NEW-FILE --from ZOOKEEPER-DATADIR [--from ZOOKEEPER-DATALOGDIR]",
                "restore FILE --to NEW-DATA-DIRECTORY",
                "restore FILE --to-zookeeper NEW-DIRECTORY",
            ]),
        };
        Console.WriteLine(
            args.Contains(Json)
                ? new JsonObject
                {
                    ["path"] = moved.Path,
                    ["nodes"] = moved.Nodes,
                    ["bytes"] = moved.Bytes,
                    ["changedAt"] = moved.ChangedAt.UtcDateTime,
                }.ToJsonString()
                : $"{moved.Nodes} nodes, {Math.Max(1, moved.Bytes >> 20)} MiB in memory, are in {moved.Path}. The last change was made at {moved.ChangedAt:yyyy-MM-dd HH:mm:ss} UTC."
        );
        foreach (string warning in args[0] == Restore ? Warnings(moved, args.Contains(ToZooKeeper)) : [])
        {
            Console.Error.WriteLine(warning);
        }

        return true;
    }

    private static IEnumerable<string> Warnings(MovedData moved, bool isEnsemble)
    {
        if (isEnsemble && moved.HasTtl)
        {
            yield return "Some have a time to live: start the servers with -Dzookeeper.extendedTypesEnabled=true, or they delete these nodes.";
        }

        if (!isEnsemble && moved.Bytes > new NodeOptions().MaxBytes / 2)
        {
            yield return $"There is little or no room for more: set LockService:EmbeddedMaxMegabytes, to {moved.Bytes >> 19} for instance.";
        }

        if (!isEnsemble && moved.ForeignSchemes.Count > 0)
        {
            yield return $"Some are reserved for users that only an ensemble knows ({string.Join(", ", moved.ForeignSchemes)}). The service cannot use these.";
        }
    }
}
