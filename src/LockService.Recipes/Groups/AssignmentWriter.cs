using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Batching;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// Applies this instance's assignment requests for one group in batches. Each batch costs one read, and one write if anything changes.
/// </summary>
/// <remarks>
/// A znode's version restarts at 0 when it is deleted and re-created (the ABA problem). So besides the version of the group's znode, the
/// write checks that a caller's lease znode still exists. A re-created group cannot have that child.
/// </remarks>
internal sealed class AssignmentWriter(StoreReader store, CommitPipelines pipelines, TimeProvider clock, LeaseResource group)
    : BatchingQueue<PendingAssignment>(MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>The maximum number of requests in one batch, which bounds the time to apply them.</summary>
    private const int MaxBatchSize = GroupRecipe.MaxMembers;

    /// <summary>A member learns of a revocation only when it polls. This interval lets a whole rebalance finish within 5 s.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(2);

    /// <summary>The poll interval of a member that is waiting for other members to release partitions.</summary>
    private static readonly TimeSpan s_rebalancePollInterval = TimeSpan.FromMilliseconds(500);

    private volatile Snapshot? _cached;

    /// <summary>
    /// Returns the name and weight of a lease's holder from the cache, which saves two reads; null if they are not cached.
    /// </summary>
    internal MemberAssignment? FindCachedCaller(string lease) =>
        _cached?.Assignment.Find(lease) is (var member, _) ? member with { Held = [], Revoked = [] } : null;

    protected override int CountFitting(Queue<PendingAssignment> waiting) => Math.Min(waiting.Count, MaxBatchSize);

    protected override async Task ProcessBatchAsync()
    {
        while (RemoveCompleted())
        {
            // The calls are in order of arrival, so the first one has the earliest deadline.
            Deadline deadline = CurrentBatch[0].Deadline;
            Snapshot snapshot = await store.ReadAsync(ReadSnapshotAsync, deadline);
            PartitionAssignment current = RejectInvalid(snapshot);
            if (CurrentBatch.Count == 0)
            {
                return;
            }

            long token = snapshot.Listing.Directory!.Stat.ModifiedZxid + 1;
            PartitionAssignment next = current.Apply(
                [.. CurrentBatch.Select(request => (request.Caller, request.Released))],
                snapshot.Listing.HasMember,
                token
            );
            if (!ReferenceEquals(next, snapshot.Assignment))
            {
                Stat stat = snapshot.Listing.Directory.Stat;
                byte[] data = [.. group.Kind.Mark, .. next.ToBytes()];
                var write = new AtomicWrite(group.Path, CurrentBatch[0].Account);
                using (write.ChargeAs(QuotaClass.Existing))
                {
                    write.Check(group.Child(CurrentBatch[0].Caller.Lease), -1).SetData(group.Path, data, stat.Version, stat.DataLength);
                }

                CommitResult result = await pipelines.CommitAsync(write, deadline, CancellationToken.None);
                if (result.Error is ErrorCode.NoNode or ErrorCode.BadVersion)
                {
                    continue;
                }

                if (!result.Committed)
                {
                    throw new StoreUnavailableException($"ZooKeeper rejected the assignment: {result.Error}.");
                }

                snapshot = snapshot.AfterWrite(next, result.Zxid, data.Length);
            }

            _cached = snapshot;
            CurrentBatch.ForEach(request => request.TrySetResult(ResultFor(request, snapshot)));
            return;
        }
    }

    protected override void Fail(Exception failure) => CurrentBatch.ForEach(request => request.TrySetException(failure));

    /// <returns>Whether any request in the batch is still pending.</returns>
    private bool RemoveCompleted()
    {
        foreach (PendingAssignment expired in CurrentBatch.Where(request => request.Deadline.HasPassed(clock)))
        {
            expired.TrySetException(new StoreUnavailableException("The request timed out because the group kept changing."));
        }

        CurrentBatch.RemoveAll(request => request.Task.IsCompleted);
        return CurrentBatch.Count > 0;
    }

    /// <summary>Completes and removes the requests that have an ended lease or the wrong partition count.</summary>
    /// <returns>The assignment to apply the remaining requests to.</returns>
    private PartitionAssignment RejectInvalid(Snapshot snapshot)
    {
        Reject(request => !snapshot.Listing.Children.Contains(request.Caller.Lease), new AssignmentResult.Ended());

        // The first request sets the partition count. It can change only after all leases that have used the old count have ended.
        PartitionAssignment current = snapshot.Assignment;
        if (
            CurrentBatch.Count > 0
            && CurrentBatch[0].Partitions != current.Partitions
            && !current.Members.Any(member => snapshot.Listing.Children.Contains(member.Lease))
        )
        {
            current = new PartitionAssignment(CurrentBatch[0].Partitions, []);
        }

        Reject(request => request.Partitions != current.Partitions, new AssignmentResult.PartitionCountMismatch(current.Partitions));
        return current;
    }

    private void Reject(Predicate<PendingAssignment> isRejected, AssignmentResult result)
    {
        CurrentBatch.FindAll(isRejected).ForEach(request => request.TrySetResult(result));
        CurrentBatch.RemoveAll(isRejected);
    }

    private static AssignmentResult.Assigned ResultFor(PendingAssignment request, Snapshot snapshot)
    {
        (MemberAssignment member, bool isBelowTarget) = snapshot.Assignment.Find(request.Caller.Lease)!.Value;
        long generation = GroupListing.GenerationOf(snapshot.Listing.Directory!.Stat.ModifiedZxid, hasMembers: true);
        return new AssignmentResult.Assigned(
            generation,
            snapshot.Assignment.Partitions,
            member.Held,
            member.Revoked,
            isBelowTarget ? s_rebalancePollInterval : s_pollInterval
        );
    }

    /// <summary>Reads the group's stat, and reads its data and children only if the stat shows that the cache is stale.</summary>
    private async Task<Snapshot> ReadSnapshotAsync(ZooKeeperClient client, CancellationToken token)
    {
        if (
            _cached is { Listing.Directory.Stat: var cachedStat } cached
            && await StoreReader.GetLatestStatAsync(client, group.Path, token) is { } stat
            && (stat.ModifiedZxid, stat.ChildrenZxid) == (cachedStat.ModifiedZxid, cachedStat.ChildrenZxid)
        )
        {
            return cached;
        }

        GroupListing listing = await GroupListing.ReadAsync(client, group.Path, token);
        ReadOnlyMemory<byte> data = listing.Directory?.Data ?? default;
        return new Snapshot(
            listing,
            data.Length > group.Kind.Mark.Length ? PartitionAssignment.Parse(data.Span[group.Kind.Mark.Length..]) : PartitionAssignment.None
        );
    }

    /// <summary>The group's members and assignment as of one read or write.</summary>
    private sealed record Snapshot(GroupListing Listing, PartitionAssignment Assignment)
    {
        internal Snapshot AfterWrite(PartitionAssignment written, long zxid, int dataLength)
        {
            Stat stat = Listing.Directory!.Stat;
            return new(
                Listing with
                {
                    Directory = new NodeData(
                        default,
                        stat with
                        {
                            ModifiedZxid = zxid,
                            Version = stat.Version + 1,
                            DataLength = dataLength,
                        }
                    ),
                },
                written
            );
        }
    }
}
