namespace LockService.Store;

/// <summary>
/// ZooKeeper's reply was lost and could not be recovered before the deadline. The request may or may not have been applied.
/// </summary>
public sealed class OutcomeUnknownException(string message, Exception? inner = null) : CoordinationException(message, inner);
