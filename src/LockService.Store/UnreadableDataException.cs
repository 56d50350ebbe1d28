namespace LockService.Store;

/// <summary>The resource's znode does not contain data that this version can read. Nothing was changed.</summary>
public sealed class UnreadableDataException(string message) : CoordinationException(message)
{
    private const string Remedy = "If a newer version wrote it, run that version.";

    /// <summary>For a resource that is stored in several znodes, the znode that is unreadable; null if it is not known.</summary>
    internal string? Znode { get; init; }

    internal static string UnreadableData(string directory) =>
        $"This version cannot read the stored data in '{directory}'. {Remedy} Otherwise DELETE the resource to discard it, a lock, election or semaphore with force=true.";

    /// <summary>The error for one of a resource's records, such as "a lease".</summary>
    internal static UnreadableDataException UnreadableRecord(string of, string? znode = null) =>
        new($"This version cannot read the stored record of {of}. {Remedy}") { Znode = znode };
}
