using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store.Batching;
using LockService.Recipes.Store.Reads;

namespace LockService.Recipes.Groups;

/// <summary>
/// Looks at groups. All who ask for a group while looks are under way share the next one, so that a thousand members who wait for each other cost little
/// more than one.
/// </summary>
internal sealed class GroupStateReads(StoreReader store, GroupReader reader) : BatchingQueue<GroupStateRead>(MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>Reads a group. Reflects every change acknowledged before the call.</summary>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    internal Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellationToken)
    {
        var read = new GroupStateRead(group);
        Add(read);
        return read.WaitAsync(cancellationToken);
    }

    protected override int CountFitting(Queue<GroupStateRead> waiting) => waiting.Count;

    protected override Task ProcessBatchAsync() =>
        Task.WhenAll(CurrentBatch.GroupBy(read => read.Group.Path).Select(reads => ServeAsync([.. reads])));

    protected override void Fail(Exception failure) => CurrentBatch.ForEach(read => read.TrySetException(failure));

    private async Task ServeAsync(GroupStateRead[] reads)
    {
        try
        {
            GroupState state = await store.ReadAsync(
                (client, token) => reader.ReadAsync(client, reads[0].Group, GroupRecipe.MaxMembers, token),
                CancellationToken.None
            );
            Array.ForEach(reads, read => read.TrySetResult(state));
        }
        catch (CoordinationException e)
        {
            // It is about this group only.
            Array.ForEach(reads, read => read.TrySetException(e));
        }
    }
}

/// <summary>One caller who asks for a group.</summary>
internal sealed class GroupStateRead(LeaseResource group) : BatchedRequest<GroupState>
{
    internal LeaseResource Group => group;
}
