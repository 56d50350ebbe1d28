using LockService.Recipes.Leases.Model;
using LockService.Store.Pages;
using LockService.Store.Reads;
using LockService.Testing;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Recipes.Testing;

/// <summary>Inspects the znodes of locks directly, bypassing the service.</summary>
internal static class LockNodes
{
    /// <summary>Reads the holders and waiters of a lock, or of a resource in another folder.</summary>
    internal static async Task<LeaseDocument> QueueAsync(this ZooKeeperClient client, string name, string folder = "locks")
    {
        string path = $"/lockservice/{folder}/{name}";
        var pages = new PageReader(new BatchedReads(FakeLogs.UnloggedWork), TimeProvider.System, NullLogger<PageReader>.Instance);
        (NodeData? node, LeaseDocument? document) = await pages.LoadAsync(
            client,
            path,
            await client.GetDataAsync(path),
            LeaseDocument.Parse,
            default
        );
        return node is null ? LeaseDocument.Empty : document!;
    }

    /// <summary>The lease znode names of a lock's holders, followed by those of its waiters in queue order.</summary>
    internal static async Task<IReadOnlyList<string>> ReadHoldersAndWaitersAsync(this ZooKeeperClient client, string lockName)
    {
        LeaseDocument document = await client.QueueAsync(lockName);
        return [.. document.Holders.Select(holder => holder.Node), .. document.Waiters.Select(waiter => waiter.Node)];
    }

    /// <summary>Waits until a lock has this many holders and waiters in total.</summary>
    internal static Task WaitForHoldersAndWaitersAsync(this ZooKeeperClient client, string name, int count) =>
        Eventually.TrueAsync($"'{name}' has {count} holders and waiters", async () =>
            (await client.ReadHoldersAndWaitersAsync(name)).Count == count
        );

    /// <summary>Waits until a lock is in its lock delay.</summary>
    internal static Task WaitForLockDelayAsync(this ZooKeeperClient client, string name) =>
        Eventually.TrueAsync($"'{name}' is in its lock delay", async () =>
            (await client.QueueAsync(name)).Holders.Any(holder => holder.IsDelay)
        );

    /// <summary>Returns the stat of a lock's only lease, and asserts that its znode is persistent.</summary>
    internal static async Task<Stat> HolderAsync(this ZooKeeperClient client, string lockName)
    {
        string name = Assert.Single(await client.ReadHoldersAndWaitersAsync(lockName));
        Stat stat = (await client.ExistsAsync($"/lockservice/locks/{lockName}/{name}"))!.Value;
        Assert.Equal(0, stat.EphemeralOwner);
        return stat;
    }

    /// <summary>Reads the record of a lock's first lease.</summary>
    internal static async Task<LeaseRecord> RecordAsync(this ZooKeeperClient client, string lockName)
    {
        string name = (await client.ReadHoldersAndWaitersAsync(lockName))[0];
        return LeaseRecord.Parse((await client.GetDataAsync($"/lockservice/locks/{lockName}/{name}"))!.Data)!;
    }
}
