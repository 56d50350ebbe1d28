using LockService.Recipes.Leases;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Looks at groups. All who ask for a group while looks are under way share the next one, so that a thousand members who wait for each other cost little
/// more than one.
/// </summary>
internal sealed class GroupLooks(LeaseServices services, GroupReader reader) : BatchingQueue<GroupLook>(MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>Reads a group. Reflects every change acknowledged before the call.</summary>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    internal Task<GroupState> ReadAsync(LeaseResource group, CancellationToken cancellation)
    {
        var look = new GroupLook(group);
        Add(look);
        return look.AnswerAsync(cancellation);
    }

    protected override int Fitting(Queue<GroupLook> waiting) => waiting.Count;

    protected override Task ServeAsync() => Task.WhenAll(Round.GroupBy(look => look.Group.Path).Select(looks => ServeAsync([.. looks])));

    protected override void Fail(Exception failure) => Round.ForEach(look => look.TrySetException(failure));

    private async Task ServeAsync(GroupLook[] looks)
    {
        try
        {
            GroupState state = await services
                .Store.ReadAsync(
                    (client, token) => reader.ReadAsync(client, looks[0].Group, Groups.MaxMembers, token),
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            Array.ForEach(looks, look => look.TrySetResult(state));
        }
        catch (CoordinationException e)
        {
            // It is about this group only.
            Array.ForEach(looks, look => look.TrySetException(e));
        }
    }
}

/// <summary>One caller who asks for a group.</summary>
internal sealed class GroupLook(LeaseResource group) : SharedCall<GroupState>
{
    internal LeaseResource Group => group;
}
