using LockService.Recipes.Leases.Model;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Batching;
using LockService.Store.Reads;
using LockService.Store.Requests;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Coalesces concurrent reads of a group. All requests that arrive while a read is in flight share the next read. Without this, every
/// join would cause one full read of the group for each member that is long-polling it.
/// </summary>
internal sealed class GroupReadCoalescer(StoreClient store, GroupReader reader, BackgroundWork background)
    : BatchingQueue<GroupStateRead>(background, MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>Reads a group. The read is linearizable, because it starts after this call.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not respond in time.</exception>
    internal Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellationToken)
    {
        var read = new GroupStateRead(group);
        Add(read);
        return read.WaitAsync(cancellationToken);
    }

    protected override int CountFitting(IEnumerable<GroupStateRead> waiting) => waiting.Count();

    protected override Task ProcessBatchAsync() =>
        Task.WhenAll(CurrentBatch.GroupBy(read => read.Group.Path).Select(reads => ReadGroupAsync([.. reads])));

    protected override void Fail(Exception failure)
    {
        foreach (GroupStateRead read in CurrentBatch)
        {
            read.TrySetException(failure);
        }
    }

    private async Task ReadGroupAsync(GroupStateRead[] reads)
    {
        ReadConsistency.AllowsStale = Array.TrueForAll(reads, read => read.AllowsStale);
        try
        {
            GroupState state = await store.RunWithRetriesAsync(
                (client, token) => reader.ReadAsync(client, reads[0].Group, GroupRecipe.MaxMembers, token),
                CancellationToken.None
            );
            foreach (GroupStateRead read in reads)
            {
                read.TrySetResult(state);
            }
        }
        catch (CoordinationException e)
        {
            // The reads of other groups in the same batch are not affected.
            foreach (GroupStateRead read in reads)
            {
                read.TrySetException(e);
            }
        }
    }
}

/// <summary>A pending request to read a group.</summary>
internal sealed class GroupStateRead(LeaseResource group) : BatchedRequest<GroupState>
{
    internal LeaseResource Group => group;

    internal bool AllowsStale { get; } = ReadConsistency.AllowsStale;
}
