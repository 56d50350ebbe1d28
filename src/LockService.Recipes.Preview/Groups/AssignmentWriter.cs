using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Batching.Writes;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Applies this instance's assignment requests for one group in batches. Each batch costs one read, and one write if anything changes.
/// </summary>
/// <remarks>
/// <para>
/// Each batch is an <see cref="AssignmentTransaction"/>, which <see cref="TransactionRunner"/> retries after conflicts. The usual
/// <c>DocumentWriter</c> does not fit, because it relies on the version of a single znode to detect a stale cache. An assignment also
/// depends on the children of the group's znode, and members join and leave without changing that znode's version.
/// </para>
/// <para>Threading: one batch runs at a time. Other threads only add requests and read the immutable cached snapshot.</para>
/// </remarks>
internal sealed class AssignmentWriter(
    ZnodeStore store,
    LeaseZnodeReader znodes,
    TransactionRunner transactions,
    BackgroundWork background,
    TimeProvider clock,
    LeaseResource group
) : WriteBatcher<PendingAssignment>(background, MaxWaiting, clock)
{
    private const int MaxWaiting = 20_000;

    /// <summary>The maximum number of requests in one batch, which bounds the time to apply them.</summary>
    private const int MaxBatchSize = GroupRecipe.MaxMembers;

    /// <summary>
    /// The normal interval at which members should poll for their assignment. A member learns of a revocation only when it polls, and this
    /// interval lets a whole rebalance finish within 5 s.
    /// </summary>
    internal static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>The poll interval of a member that is waiting for other members to release partitions.</summary>
    private static readonly TimeSpan s_rebalancePollInterval = TimeSpan.FromMilliseconds(500);

    private volatile AssignmentSnapshot? _cached;

    /// <summary>
    /// Returns the name and weight of a lease's holder from the cache, which saves two reads; null if they are not cached.
    /// </summary>
    internal MemberAssignment? FindCachedCaller(string lease) =>
        _cached?.Assignment.Find(lease) is (var member, _) ? member with { Held = [], Revoked = [] } : null;

    protected override int CountFitting(IEnumerable<PendingAssignment> waiting) => waiting.Take(MaxBatchSize).Count();

    protected override async Task WriteBatchAsync()
    {
        List<PendingAssignment> requests = CurrentBatch.ForNextWrite();
        var transaction = new AssignmentTransaction(store, znodes, group, requests, _cached);
        try
        {
            await transactions.RunAsync([transaction], transaction.Decide, static _ => { }, CurrentBatch.FirstDeadline());
        }
        catch (CoordinationException e) when (e.IsOverLimit())
        {
            requests.FailOrIsolate(e);
            return;
        }

        AssignmentSnapshot snapshot = transaction.Snapshot;
        _cached = snapshot;
        foreach (PendingAssignment request in requests)
        {
            request.TrySetResult(ResultFor(request, snapshot));
        }
    }

    private static AssignmentResult.Assigned ResultFor(PendingAssignment request, AssignmentSnapshot snapshot)
    {
        (MemberAssignment member, bool isBelowTarget) = snapshot.Assignment.Find(request.Caller.Lease)!.Value;
        return new AssignmentResult.Assigned(
            GroupListing.GenerationOf(snapshot.Stat.ModifiedZxid, hasMembers: true),
            snapshot.Assignment.Partitions,
            member.Held,
            member.Revoked,
            isBelowTarget ? s_rebalancePollInterval : PollInterval
        );
    }
}
