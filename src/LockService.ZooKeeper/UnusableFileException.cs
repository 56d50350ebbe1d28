namespace LockService.ZooKeeper;

/// <summary>A certificate or key file is missing or invalid.</summary>
internal sealed class UnusableFileException(string file, string reason) : IOException($"'{file}' cannot be used: {reason}");
