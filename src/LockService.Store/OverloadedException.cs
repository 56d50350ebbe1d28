namespace LockService.Store;

/// <summary>The request waited behind other clients' requests until its deadline. It was not applied.</summary>
public sealed class OverloadedException() : CoordinationException("The request waited behind other requests until its deadline.");
