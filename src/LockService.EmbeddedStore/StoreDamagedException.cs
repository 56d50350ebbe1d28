namespace LockService.EmbeddedStore;

/// <summary>
/// A file in the data directory is missing, corrupt, out of date, or belongs to another store. The store does not start on it, because it
/// could serve altered data or grant a lock that is still held. Restore a backup into a new directory with <see cref="StoreBackup"/>.
/// </summary>
public sealed class StoreDamagedException : IOException
{
    internal StoreDamagedException(string filePath, string problem)
        : base($"{filePath} {problem}.") => (FilePath, Problem) = (filePath, problem);

    /// <summary>The path of the damaged file.</summary>
    public string FilePath { get; }

    /// <summary>The part of the message after the path, such as "is missing".</summary>
    internal string Problem { get; }

    /// <summary>
    /// Creates an exception that names both the database and its write-ahead log. SQLite presents the two files as one, so it is not known
    /// which of them is damaged.
    /// </summary>
    internal static StoreDamagedException InDatabase(string path, string evidence) =>
        new(path, $"or its write-ahead log {Path.GetFileName(path)}-wal is damaged: {evidence}");

    internal static StoreDamagedException Vanished(string path) => new(path, "was deleted or moved while the service was running");
}
