using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using LockService.Node.Storage;

namespace LockService.Node.Moving;

/// <summary>
/// The data of a server of Apache ZooKeeper: snapshots and logs of transactions, in <c>version-2</c> of its <c>dataDir</c> and of its
/// <c>dataLogDir</c>, if it has one. Each file is named for a transaction: <c>snapshot.100000000</c> for the last one before it was begun,
/// <c>log.100000001</c> for its first one.
/// </summary>
internal static class ServerFiles
{
    private const string Version = "version-2";
    private const string Snapshot = "snapshot.";
    private const string Log = "log.";

    /// <summary>Writes the data of a new server.</summary>
    internal static void Write(ServerState state, string directory)
    {
        string version = Path.Combine(directory, Version);
        PrivateFiles.CreateDirectory(directory);
        PrivateFiles.CreateDirectory(version);

        // A server derives a session's password from its id. Under the old id its client would go on, and count on nodes that it made after the backup.
        // The highest byte stays: it tells the server.
        long sessionMask = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) >>> 8 | 1;
        SnapshotWriter.WriteFile(
            state,
            Path.Combine(version, $"{Snapshot}{state.NextZxid:x}"),
            Path.Combine(directory, "unfinished"),
            SnapshotWriter.NoDatabaseId,
            sessionMask
        );
    }

    /// <summary>Reads the newest snapshot and what came after it. The server may run meanwhile: then this is what it had at some moment.</summary>
    /// <param name="sources">The server's <c>dataDir</c> and <c>dataLogDir</c>; or one snapshot.</param>
    internal static ServerState Read(IReadOnlyList<string> sources)
    {
        string[] files = [.. sources.SelectMany(FilesIn)];
        string[] snapshots = Named(files, Snapshot);
        string[] logs = Named(files, Log);
        if (snapshots.Length == 0)
        {
            throw new InvalidDataException($"There is no snapshot in {string.Join(" or ", sources)}.");
        }

        // An image of ZooKeeper keeps its logs elsewhere. Without them the copy would be an old one, and nobody would notice.
        bool isSnapshotAlone = sources is [var source] && File.Exists(source);
        if (logs.Length == 0 && !isSnapshotAlone)
        {
            throw new InvalidDataException(
                $"There is no log of transactions in {string.Join(" or ", sources)}. Name the server's dataLogDir too, or the snapshot itself."
            );
        }

        (ServerState state, string snapshot) = ReadNewest(snapshots);
        long newest = state.Tree.ParentsFirst.Max(node => Math.Max(node.ModifiedZxid, node.ChildrenZxid));
        var replay = new LogReplay(state);
        foreach (string log in logs.Skip(Array.FindLastIndex(logs, log => ZxidOf(log) <= state.Zxid + 1)))
        {
            ReadLog(log, replay);
        }

        if (newest > state.Zxid)
        {
            throw new InvalidDataException($"{snapshot} was written while changes went on, and the log with these is missing.");
        }

        state.DeleteOrphans();
        return state;
    }

    /// <summary>The newest one may be unfinished, as a server itself expects. What came after an older one is in the logs.</summary>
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
                // The one before it, then.
            }
        }
    }

    // FileHeader: int magic, int version, long dbid; then for each transaction: long checksum, buffer, 'B'. The rest is filled with zeros.
    private static void ReadLog(string path, LogReplay replay)
    {
        using FileStream file = OpenShared(path);
        byte[] head = new byte[sizeof(long) + sizeof(int)];
        file.Position = (2 * sizeof(int)) + sizeof(long);
        while (
            file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length
            && BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(sizeof(long))) is var length and > 0
        )
        {
            byte[] entry = new byte[Math.Min(length, file.Length - file.Position) + 1];
            if (file.ReadAtLeast(entry, entry.Length, throwOnEndOfStream: false) <= length || entry[length] != (byte)'B')
            {
                // The server writes it just now, or ended while it did.
                return;
            }

            if (Adler32.Of(entry.AsSpan(0, length)) != BinaryPrimitives.ReadInt64BigEndian(head))
            {
                throw new InvalidDataException($"{path} is damaged. Take the files of another server.");
            }

            replay.Apply(entry.AsSpan(0, length));
        }
    }

    private static FileStream OpenShared(string path) =>
        new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 1024 * 1024);

    private static string[] FilesIn(string source)
    {
        string version = Path.Combine(source, Version);
        return File.Exists(source) ? [source]
            : Directory.Exists(version) ? Directory.GetFiles(version)
            : throw new InvalidDataException(
                $"{source} is not the data directory of the service, nor a snapshot, nor the data directory of a ZooKeeper server, which has a directory {Version}."
            );
    }

    private static string[] Named(string[] files, string prefix) =>
        [.. files.Where(file => Path.GetFileName(file).StartsWith(prefix, StringComparison.Ordinal)).OrderBy(ZxidOf)];

    private static long ZxidOf(string file)
    {
        string name = Path.GetFileName(file);
        return long.TryParse(
            name.AsSpan(name.IndexOf('.', StringComparison.Ordinal) + 1),
            NumberStyles.HexNumber,
            CultureInfo.InvariantCulture,
            out long zxid
        )
            ? zxid
            : throw new InvalidDataException(
                $"{file} is compressed, or not ZooKeeper's. Restart the server without zookeeper.snapshot.compression.method."
            );
    }
}
