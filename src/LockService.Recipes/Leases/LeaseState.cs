namespace LockService.Recipes.Leases;

/// <summary>The state of a lease, as returned to its holder.</summary>
/// <param name="Holder">The holder, with the time of the grant and the remaining TTL.</param>
/// <param name="Ttl">The TTL that a renewal uses by default.</param>
public sealed record LeaseState(string Name, HolderSummary Holder, TimeSpan Ttl)
{
    /// <summary>What is held: <c>lock</c>, <c>election</c>, <c>semaphore</c>, <c>group</c> or <c>once</c>.</summary>
    public required string Kind { get; init; }

    /// <summary>The number of semaphore permits held; null for other leases.</summary>
    public int? Permits => Holder.Permits > 0 ? Holder.Permits : null;
}
