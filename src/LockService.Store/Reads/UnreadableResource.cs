namespace LockService.Store.Reads;

/// <summary>A resource whose znode this version cannot read, because another program or a newer version wrote it.</summary>
/// <param name="Error">What is wrong, and how to fix it.</param>
public sealed record UnreadableResource(string Name, string Error);
