namespace LockService.ZooKeeper.Protocol;

/// <summary>The reply of an operation that returns nothing.</summary>
internal readonly struct Nothing;
