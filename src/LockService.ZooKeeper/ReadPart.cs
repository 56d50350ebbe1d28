namespace LockService.ZooKeeper;

internal readonly record struct ReadPart(string Path, bool OfChildren);
