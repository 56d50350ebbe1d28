namespace LockService.Recipes.Preview.Bridges;

/// <summary>A set of locks that Curator or kazoo clients also take directly on ZooKeeper.</summary>
/// <param name="Names">A lock name, or a name prefix followed by <c>*</c>.</param>
/// <param name="Recipe">The recipe that the bridged clients use.</param>
/// <param name="Folder">The parent znode of the bridged locks. Each lock is a child with the lock's name.</param>
public sealed record BridgeOptions(string Names, BridgedRecipe Recipe, string Folder);
