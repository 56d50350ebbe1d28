using System.Collections.Concurrent;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Deletes the groups whose last member has left. Thread-safe.</summary>
internal sealed class EmptyGroupCleanup(ZnodeStore store, BackgroundCleanups cleanups, InstanceLifetime lifetime, TimeProvider clock)
{
    /// <summary>How long an empty group is kept, so that a group in active use is not deleted and re-created for every member.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, bool> _scheduledGroups = new();

    /// <summary>
    /// Deletes the group's znode after 10 s if it is empty then. It is a container znode, which ZooKeeper would eventually delete by
    /// itself, but ZooKeeper deletes only a few of those per minute.
    /// </summary>
    internal void Schedule(string group)
    {
        if (_scheduledGroups.TryAdd(group, true))
        {
            cleanups.Run(async () =>
            {
                await Task.Delay(s_idleTime, clock, lifetime.Stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _scheduledGroups.TryRemove(group, out _);
                Stat? current = await store.InSessionAsync((session, token) => session.Direct.ExistsAsync(group, Freshness.Session, token));
                if (current is { ChildCount: 0 })
                {
                    await store.CommitAsync(new AtomicWrite(group).Delete(group, -1));
                }
            });
        }
    }
}
