namespace LockService.Store;

/// <summary>This instance is shutting down, or has been unready for some seconds. The request was not applied.</summary>
public sealed class DrainingException() : CoordinationException("This instance is shutting down or has lost ZooKeeper.");
