using System.Globalization;
using System.Security.Cryptography;
using LockService.EmbeddedStore.Storage;

namespace LockService.EmbeddedStore.Backup;

/// <summary>Reads and writes the data files of an Apache ZooKeeper server.</summary>
/// <remarks>
/// Snapshots and transaction logs are in the <c>version-2</c> subdirectory of <c>dataDir</c> and, if it is set, of <c>dataLogDir</c>. File
/// names end in a hexadecimal zxid: the last transaction before a snapshot was started, or the first transaction in a log.
/// </remarks>
internal static class ZooKeeperFiles
{
    private const string Version = "version-2";
    private const string Snapshot = "snapshot.";
    private const string Log = "log.";

    /// <summary>Writes a snapshot from which a new server can start.</summary>
    internal static void Write(ServerState state, string directory)
    {
        string version = Path.Combine(directory, Version);
        PrivateFiles.CreateDirectory(directory);
        PrivateFiles.CreateDirectory(version);

        // Give every session a new id, so that no client can resume its session on the restored ensemble. A client that did would rely on
        // ephemeral znodes that it created after the backup, which no longer exist. With an unchanged id its password would still be valid,
        // because ZooKeeper derives the password from the id. The top byte is kept, because it identifies the server.
        long sessionMask = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 8 | 1;
        SnapshotWriter.WriteFile(
            state,
            Path.Combine(version, $"{Snapshot}{state.NextZxid:x}"),
            Path.Combine(directory, "unfinished"),
            SnapshotWriter.NoDatabaseId,
            sessionMask
        );
    }

    /// <summary>Loads the newest readable snapshot and replays the logs that follow it. The server may be running.</summary>
    /// <param name="sources">The server's <c>dataDir</c> and <c>dataLogDir</c>, or a single snapshot file.</param>
    /// <exception cref="InvalidDataException">A file is damaged or missing.</exception>
    internal static ServerState Read(IReadOnlyList<string> sources)
    {
        string[] files = [.. sources.SelectMany(FilesIn)];
        string[] snapshots = WithPrefix(files, Snapshot);
        string[] logs = WithPrefix(files, Log);
        if (snapshots.Length == 0)
        {
            throw new InvalidDataException($"There is no snapshot in {string.Join(" or ", sources)}.");
        }

        // A directory without logs usually means that the caller forgot the dataLogDir, which ZooKeeper's container image keeps separate.
        // Reject it, because the backup would silently lack every transaction since the last snapshot.
        bool isSnapshotAlone = sources is [var source] && File.Exists(source);
        if (logs.Length == 0 && !isSnapshotAlone)
        {
            throw new InvalidDataException(
                $"There is no transaction log in {string.Join(" or ", sources)}. Also specify the server's dataLogDir, or specify only a snapshot file."
            );
        }

        (ServerState state, string snapshot) = ReadNewest(snapshots);
        var replay = new LogReplay(state);
        foreach (string log in logs.Skip(Array.FindLastIndex(logs, log => ZxidOf(log) <= state.Zxid + 1)))
        {
            using FileStream file = OpenShared(log);
            replay.Apply(file, ZxidOf(log));
        }

        if (state.Zxid < replay.SnapshotEndZxid)
        {
            throw new InvalidDataException(
                $"{snapshot} contains changes up to transaction {replay.SnapshotEndZxid:x}, but the logs end at {state.Zxid:x}. Provide all logs."
            );
        }

        if (state.Zxid < ZxidOf(snapshots[^1]))
        {
            throw new InvalidDataException(
                $"{snapshots[^1]} is damaged, and the logs that could replace it end early, at transaction {state.Zxid:x}. "
                    + "Back up another server of the ensemble."
            );
        }

        state.DeleteOrphans();
        return state;
    }

    /// <summary>
    /// Loads the newest snapshot that is intact. An incomplete snapshot is normal while a server writes one, or after a crash.
    /// </summary>
    private static (ServerState State, string File) ReadNewest(string[] snapshots)
    {
        for (int i = snapshots.Length - 1; ; i--)
        {
            var state = new ServerState { Zxid = ZxidOf(snapshots[i]) };
            using FileStream file = OpenShared(snapshots[i]);
            try
            {
                new SnapshotReader(file).ReadInto(state);
                return (state, snapshots[i]);
            }
            catch (InvalidDataException) when (i > 0)
            {
                // Fall back to the previous snapshot. The logs contain the changes since then.
            }
        }
    }

    private static FileStream OpenShared(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 64 * 1024);

    private static string[] FilesIn(string source)
    {
        string version = Path.Combine(source, Version);
        if (File.Exists(source))
        {
            return [source];
        }

        if (Directory.Exists(version))
        {
            return Directory.GetFiles(version);
        }

        throw new InvalidDataException(
            $"{source} is not the service's data directory, a ZooKeeper data directory (with a subdirectory {Version}), or a snapshot."
        );
    }

    private static string[] WithPrefix(string[] files, string prefix) =>
        [.. files.Where(file => Path.GetFileName(file).StartsWith(prefix, StringComparison.Ordinal)).OrderBy(ZxidOf)];

    private static long ZxidOf(string file)
    {
        string name = Path.GetFileName(file);
        ReadOnlySpan<char> digits = name.AsSpan(name.IndexOf('.', StringComparison.Ordinal) + 1);
        if (!long.TryParse(digits, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out long zxid))
        {
            throw new InvalidDataException(
                $"{file} is compressed or is not a ZooKeeper file. If it is compressed, restart the server without zookeeper.snapshot.compression.method."
            );
        }

        return zxid;
    }
}
