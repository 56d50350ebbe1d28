namespace LockService.ZooKeeper;

/// <summary>The result of a read that also set a watch.</summary>
/// <typeparam name="T">The type of the read's result.</typeparam>
/// <param name="Value">The result of the read.</param>
/// <param name="Watch">Fires on the first change after the read.</param>
public sealed record Watched<T>(T Value, Watch Watch);
