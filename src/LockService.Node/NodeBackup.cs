using LockService.Node.Access;
using LockService.Node.Moving;
using LockService.Node.Storage;
using LockService.Node.Tree;

namespace LockService.Node;

/// <summary>
/// Copies everything that a <see cref="ZooKeeperNode"/> or a server of Apache ZooKeeper has into one file, and makes either of that: nodes with their versions,
/// times and transactions, so that leases, fencing tokens and ETags stay valid. What is restored goes on at a higher transaction than any of the original, and
/// of what was restored before (<see cref="BackupFile"/>).
/// </summary>
public static class NodeBackup
{
    /// <summary>Writes what the original had at one moment. It may run meanwhile, and its files are only read.</summary>
    /// <param name="sources">The directory of a node; or <c>dataDir</c> and, if it is set, <c>dataLogDir</c> of a server; or a snapshot that is complete by itself.</param>
    /// <param name="file">Does not exist yet.</param>
    /// <exception cref="InvalidDataException">The data is incomplete or damaged, or the file exists.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static MovedData Write(IReadOnlyList<string> sources, string file)
    {
        if (Path.Exists(file))
        {
            throw new InvalidDataException($"{file} exists. Name a new file.");
        }

        ServerState state =
            sources is [var node] && DurableMap.IsIn(node)
                ? NodeFiles.Read(node, $"{file}.{Path.GetRandomFileName()}")
                : ServerFiles.Read(sources);
        BackupFile.Write(state, file);
        return Describe(state, file);
    }

    /// <summary>Writes the directory of a new node.</summary>
    /// <param name="file">A backup.</param>
    /// <param name="directory">An empty one, or a new one.</param>
    /// <exception cref="InvalidDataException">The backup is damaged, or the directory is not empty.</exception>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public static MovedData RestoreNode(string file, string directory) => Restore(file, directory, NodeFiles.Write);

    /// <summary>Writes a directory <c>version-2</c>, which belongs into the <c>dataDir</c> of each server of a new ensemble.</summary>
    /// <inheritdoc cref="RestoreNode"/>
    public static MovedData RestoreEnsemble(string file, string directory) => Restore(file, directory, ServerFiles.Write);

    private static MovedData Restore(string file, string directory, Action<ServerState, string> write)
    {
        if (
            Directory.Exists(directory)
            && Directory.EnumerateFileSystemEntries(directory).Any(entry => Path.GetFileName(entry) != "lost+found")
        )
        {
            throw new InvalidDataException($"{directory} is not empty. Name a new directory.");
        }

        ServerState state = BackupFile.Restore(file);
        write(state, directory);
        return Describe(state, directory);
    }

    private static MovedData Describe(ServerState state, string path) =>
        new(path, state.Tree.Count, state.Tree.Bytes)
        {
            ChangedAt = DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Max(state.ChangedAt, state.Tree.ParentsFirst.Max(node => node.ModifiedAt))
            ),
            HasTtl = state.Tree.Ending.Any(node => node.Kind == NodeKind.Ttl),
            ForeignSchemes =
            [
                .. state
                    .Tree.ParentsFirst.SelectMany(node => node.Acl)
                    .Select(entry => entry.Scheme)
                    .Where(scheme => !AccessRules.Knows(scheme))
                    .Distinct(),
            ],
        };
}

/// <summary>What was copied.</summary>
/// <param name="Path">What was written.</param>
/// <param name="Nodes">How many nodes.</param>
/// <param name="Bytes">What they take in a node's memory, about. See <see cref="NodeOptions.MaxBytes"/>.</param>
public sealed record MovedData(string Path, int Nodes, long Bytes)
{
    /// <summary>When the original was changed last, by the clock of its server.</summary>
    public DateTimeOffset ChangedAt { get; init; }

    /// <summary>Whether there are nodes with a time to live. Servers without <c>zookeeper.extendedTypesEnabled</c> delete them at their start.</summary>
    public bool HasTtl { get; init; }

    /// <summary>Schemes of users, such as <c>sasl</c>, that only servers know. A node gives nobody the rights that these users have.</summary>
    public IReadOnlyList<string> ForeignSchemes { get; init; } = [];
}
