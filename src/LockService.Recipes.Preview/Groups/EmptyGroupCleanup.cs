using System.Collections.Concurrent;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Deletes the groups whose last member has left. Thread-safe.</summary>
internal sealed class EmptyGroupCleanup(
    StoreClient store,
    CommitPipelines pipelines,
    BackgroundCleanups cleanups,
    InstanceLifetime lifetime,
    TimeProvider clock
)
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
                Stat? current = await store.RunWithRetriesAsync(
                    (client, token) => client.ExistsAsync(group, token),
                    CancellationToken.None
                );
                if (current is { ChildCount: 0 })
                {
                    await pipelines.CommitAsync(new AtomicWrite(group).Delete(group, -1), CancellationToken.None);
                }
            });
        }
    }
}
