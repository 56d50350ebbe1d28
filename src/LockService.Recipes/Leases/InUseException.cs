using LockService.Store;

namespace LockService.Recipes.Leases;

/// <summary>The request would have ended a lease that it does not identify, and was not forced. Nothing was changed.</summary>
public sealed class InUseException(string message) : CoordinationException(message);
