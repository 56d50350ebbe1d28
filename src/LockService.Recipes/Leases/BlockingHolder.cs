namespace LockService.Recipes.Leases;

/// <summary>A holder that has kept other clients out.</summary>
/// <param name="Kind"><c>locks</c>, <c>semaphores</c> or <c>once</c>.</param>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Blocking">The time from the first request that waited for this holder or was rejected, to the latest.</param>
public sealed record BlockingHolder(string Kind, string Name, string Owner, TimeSpan Blocking);
