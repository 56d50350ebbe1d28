using System.Globalization;
using System.Text;

namespace LockService.Node.Moving;

/// <summary>A backup: a snapshot in ZooKeeper's format. Its last transaction is in the field <c>dbid</c>, which ZooKeeper does not use, so that it may have any name.</summary>
internal static class BackupFile
{
    /// <summary>
    /// Beside the backups: a line for each restore, with the transaction at which it began. Without it, two stores that are made of one backup would give the same
    /// fencing tokens.
    /// </summary>
    private const string Restores = "restored-tokens";

    internal static void Write(ServerState state, string path) => SnapshotWriter.WriteFile(state, path, $"{path}.unfinished", state.Zxid);

    /// <summary>Reads it as the beginning of a new store, and takes note of that.</summary>
    internal static ServerState Restore(string path)
    {
        var state = new ServerState();
        using (FileStream file = File.OpenRead(path))
        {
            state.Zxid = new SnapshotReader(file).ReadInto(state);
        }

        if (state.Zxid == SnapshotWriter.NoDatabaseId)
        {
            throw new InvalidDataException($"{path} is a snapshot of ZooKeeper. Make a backup of it first.");
        }

        var named = new FileInfo(path);
        using FileStream restores = OpenRestores(
            Path.Join(Path.GetDirectoryName((named.ResolveLinkTarget(returnFinalTarget: true) ?? named).FullName), Restores)
        );
        using var reader = new StreamReader(restores);
        string text = reader.ReadToEnd();
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            state.Zxid = long.TryParse(line, CultureInfo.InvariantCulture, out long token)
                ? Math.Max(state.Zxid, token)
                : throw new InvalidDataException($"'{line}' in {restores.Name} is not a fencing token.");
        }

        if (state.NextZxid is < 0 or >= 1L << 53)
        {
            throw new InvalidDataException(
                $"Fencing tokens above {state.Zxid} would be too large for JSON. Remove the lines of mere trials from {restores.Name}."
            );
        }

        restores.Write(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{(text is "" or [.., '\n'] ? "" : "\n")}{state.NextZxid}\n")));
        restores.Flush(flushToDisk: true);
        return state;
    }

    private static FileStream OpenRestores(string path)
    {
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"A restore is noted beside its backup, so that no fencing token is given twice. Allow it to write there: {e.Message}",
                e
            );
        }
    }
}
