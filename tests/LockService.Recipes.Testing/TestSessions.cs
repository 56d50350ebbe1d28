using LockService.Store;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Testing;

/// <summary>Lets an instance's components read through a test's own ZooKeeper client.</summary>
internal static class TestSessions
{
    internal static StoreSession SessionOf(this CoordinationInstance instance, ZooKeeperClient client) =>
        new(client, instance.Get<BatchedReads>());
}
