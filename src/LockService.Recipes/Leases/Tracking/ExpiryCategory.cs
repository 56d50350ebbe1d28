namespace LockService.Recipes.Leases.Tracking;

/// <summary>What a tracked znode leases. Each type has one <see cref="IExpiryHandler"/>, and its own schedule and backlog.</summary>
internal enum ExpiryCategory
{
    /// <summary>A resource of any <see cref="Model.LeaseKind"/>. This includes lock delays and placeholders.</summary>
    Resource,

    /// <summary>A message that was delivered to a consumer.</summary>
    Message,
}
