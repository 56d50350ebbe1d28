namespace LockService.ZooKeeper;

/// <summary>The result of one operation in a committed transaction.</summary>
/// <param name="Path">The path of the created znode, or null if the operation was not a create.</param>
/// <param name="Stat">The znode's stat after a <c>setData</c>, or after a create on servers that return it; otherwise null.</param>
public readonly record struct TransactionPartResult(string? Path, Stat? Stat);
