namespace LockService.ZooKeeper;

/// <summary>A znode's data and its <see cref="ZooKeeper.Stat"/>, read atomically.</summary>
/// <param name="Data">The data. Empty if the znode was created with null data.</param>
/// <param name="Stat">The znode's stat.</param>
public sealed record NodeData(ReadOnlyMemory<byte> Data, Stat Stat);
