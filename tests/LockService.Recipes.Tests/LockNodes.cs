using LockService.Recipes.Leases;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Locks as their nodes show them, past the service.</summary>
internal static class LockNodes
{
    /// <summary>Who holds a lock, or something else of that folder, and who waits for it.</summary>
    internal static async Task<LeaseQueue> QueueAsync(this ZooKeeperClient client, string name, string folder = "locks") =>
        await client.GetDataAsync($"/lockservice/{folder}/{name}") is { } node ? LeaseQueue.Parse(node.Data)! : LeaseQueue.Empty;

    /// <summary>The nodes of a lock's holders, and those that its waiters will have, in the order of the queue.</summary>
    internal static async Task<IReadOnlyList<string>> ContendersAsync(this ZooKeeperClient client, string lockName)
    {
        LeaseQueue queue = await client.QueueAsync(lockName);
        return [.. queue.Holders.Select(one => one.Node), .. queue.Waiters.Select(one => one.Node)];
    }

    /// <summary>Waits until a lock has so many holders and waiters.</summary>
    internal static Task QueueIsAsync(this ZooKeeperClient client, string name, int contenders) =>
        Eventually.TrueAsync($"'{name}' has {contenders} contenders", async () => (await client.ContendersAsync(name)).Count == contenders);

    /// <summary>Waits until a lock has a lock delay.</summary>
    internal static Task IsClosedAsync(this ZooKeeperClient client, string name) =>
        Eventually.TrueAsync($"'{name}' is closed", async () => (await client.QueueAsync(name)).Holders.Any(one => one.IsDelay));

    /// <summary>The node of a lock's only lease, which must be one that outlives its instance.</summary>
    internal static async Task<Stat> HolderAsync(this ZooKeeperClient client, string lockName)
    {
        string name = Assert.Single(await client.ContendersAsync(lockName));
        Stat stat = (await client.ExistsAsync($"/lockservice/locks/{lockName}/{name}"))!.Value;
        Assert.Equal(0, stat.EphemeralOwner);
        return stat;
    }

    /// <summary>What is written in the node of a lock's first lease.</summary>
    internal static async Task<LeaseRecord> RecordAsync(this ZooKeeperClient client, string lockName)
    {
        string name = (await client.ContendersAsync(lockName))[0];
        return LeaseRecord.Parse((await client.GetDataAsync($"/lockservice/locks/{lockName}/{name}"))!.Data)!;
    }
}
