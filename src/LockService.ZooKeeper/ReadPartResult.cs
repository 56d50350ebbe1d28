namespace LockService.ZooKeeper;

internal readonly record struct ReadPartResult(ReadPart Part, ErrorCode Error, NodeData? Data, IReadOnlyList<string>? Children);
