using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Preview.Groups;

/// <summary>Reads a group, applies one batch of assignment requests, and writes the new assignment if it has changed.</summary>
/// <remarks>
/// <para>
/// Invariant: every decision rests on a linearizable read. The cached snapshot is used only after a synced read of the znode's stat has
/// shown that the group is unchanged.
/// </para>
/// <para>
/// A znode's version restarts at 0 when it is deleted and re-created, so a stale write could pass its version check (the ABA problem). The
/// write therefore also checks that the lease znode of one requesting member still exists. A re-created group cannot have that child.
/// </para>
/// </remarks>
/// <param name="store">Reads the group.</param>
/// <param name="znodes">Tracks the expiry of the group's delays.</param>
/// <param name="requests">The batch. Rejected requests are completed and removed; the writer completes the others.</param>
/// <param name="cached">The snapshot after the previous batch; null if there is none.</param>
internal sealed class AssignmentTransaction(
    ZnodeStore store,
    LeaseZnodeReader znodes,
    LeaseResource group,
    List<PendingAssignment> requests,
    AssignmentSnapshot? cached
) : TransactionParticipant(group.Path)
{
    private PartitionAssignment _next = PartitionAssignment.None;

    /// <summary>The size of the latest write; null before the first one.</summary>
    private int? _writtenBytes;

    /// <summary>The group as it was last read, or as it is after the committed write.</summary>
    internal AssignmentSnapshot Snapshot { get; private set; } = AssignmentSnapshot.Missing;

    internal override bool MayBeStale => false;

    internal override bool TakesTurns => true;

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        // A second load means that the write has conflicted. The group has then changed, so skip the cached snapshot and read it in full.
        bool isRetry = _writtenBytes is not null;
        Snapshot = await store.InSessionAsync((session, token) => ReadAsync(session, isRetry ? null : cached, token), deadline);

        // The instance that created a delay may have stopped.
        IEnumerable<string> delays = Snapshot.Children.Where(PartitionDelay.IsNode).Select(group.ChildPath);
        await znodes.StartTrackingAsync(delays, repairsMissing: false, CancellationToken.None);
    }

    /// <summary>Rejects the requests that have an ended lease or the wrong partition count, and applies the others in memory.</summary>
    /// <returns>Whether the assignment has changed and must be written.</returns>
    internal bool Decide()
    {
        requests.RemoveAll(request => request.Task.IsCompleted);
        Reject(request => !Snapshot.Children.Contains(request.Caller.Lease), new AssignmentResult.Ended());
        if (requests.Count == 0)
        {
            return false;
        }

        // The first request to a group sets its partition count. A request with a different count starts a new, empty assignment, but only
        // if all leases in the current assignment have ended, and their delays too. While a lease remains, that request is rejected below.
        PartitionAssignment current = Snapshot.Assignment;
        HashSet<string> delayed = MembersWith(entry => PartitionDelay.NodeOf(entry.Lease));
        HashSet<string> leased = MembersWith(entry => entry.Lease);
        if (leased.Count == 0 && delayed.Count > 0)
        {
            RespondWithoutPartitions(request => request.Partitions != current.Partitions);
        }
        else if (leased.Count == 0 && requests[0].Partitions != current.Partitions)
        {
            current = new PartitionAssignment(requests[0].Partitions, []);
        }

        Reject(request => request.Partitions != current.Partitions, new AssignmentResult.PartitionCountMismatch(current.Partitions));
        RespondWithoutPartitions(request => delayed.Contains(request.Caller.Member));
        if (requests.Count == 0)
        {
            return false;
        }

        // The fencing token must exceed all earlier tokens. The zxid of this write is not known yet, so use the zxid of the last write to
        // the group's znode, plus one. Each earlier token was computed in the same way, so it is at most the zxid of the write that stored
        // it, and therefore lower than the new token. Zxids never restart, so this holds even if the group was deleted and re-created.
        long token = Snapshot.Stat.ModifiedZxid + 1;

        // A member whose name znode was lost can still renew its lease and work on its partitions, so either znode keeps it a member.
        _next = current.Apply(
            [.. requests.Select(request => (request.Caller, request.Released))],
            member => leased.Contains(member) || delayed.Contains(member) || Snapshot.Children.Contains(MemberRecord.NodeOf(member)),
            token
        );
        return !ReferenceEquals(_next, Snapshot.Assignment);
    }

    internal override void AddTo(AtomicWrite write)
    {
        byte[] data = [.. GroupListing.Mark, .. _next.ToBytes()];
        using AtomicWrite.ChargeScope charge = write.ChargeTo(requests[0].Account, QuotaClass.Existing);
        write.Check(group.ChildPath(requests[0].Caller.Lease), -1);

        // A join that has replaced a lease without partitions has left no delay, so that lease must not get partitions now.
        foreach (string lease in _next.OwningLeases().Except(Snapshot.Assignment.OwningLeases().Append(requests[0].Caller.Lease)))
        {
            write.Check(group.ChildPath(lease), -1);
        }

        write.SetData(group.Path, data, Snapshot.Stat.Version, Snapshot.Stat.DataLength);
        _writtenBytes = data.Length;
    }

    internal override void OnCommitted(CommitResult written)
    {
        int bytes = _writtenBytes!.Value;
        Stat stat = Snapshot.Stat with { ModifiedZxid = written.Zxid, Version = Snapshot.Stat.Version + 1, DataLength = bytes };
        Snapshot = Snapshot with { Stat = stat, Assignment = _next };
    }

    internal override void OnLateCommit(CommitResult written)
    {
        // The writer has moved on to its next batch, whose read finds the change.
    }

    /// <summary>The names of the assignment's entries for which the group has a certain child.</summary>
    private HashSet<string> MembersWith(Func<MemberAssignment, string> child) =>
        [.. Snapshot.Assignment.Members.Where(entry => Snapshot.Children.Contains(child(entry))).Select(entry => entry.Member)];

    /// <summary>Completes the requests that must wait for a <see cref="PartitionDelay"/>, and leaves them out of the assignment.</summary>
    private void RespondWithoutPartitions(Predicate<PendingAssignment> mustWait)
    {
        long generation = GroupListing.GenerationOf(Snapshot.Stat.ModifiedZxid, hasMembers: true);
        foreach (PendingAssignment request in requests.FindAll(mustWait))
        {
            request.TrySetResult(new AssignmentResult.Assigned(generation, request.Partitions, [], [], AssignmentWriter.PollInterval));
        }

        requests.RemoveAll(mustWait);
    }

    private void Reject(Predicate<PendingAssignment> isRejected, AssignmentResult result)
    {
        foreach (PendingAssignment request in requests.FindAll(isRejected))
        {
            request.TrySetResult(result);
        }

        requests.RemoveAll(isRejected);
    }

    /// <summary>
    /// Returns the cached snapshot <paramref name="candidate"/> if the stat of the group's znode shows that neither its data nor its
    /// children have changed. Otherwise reads the data and the children.
    /// </summary>
    private async Task<AssignmentSnapshot> ReadAsync(
        StoreSession session,
        AssignmentSnapshot? candidate,
        CancellationToken cancellationToken
    )
    {
        if (candidate is not null)
        {
            Stat? latest = await session.ExistsAsync(group.Path, Freshness.Latest, cancellationToken);
            if (latest is { } stat && (stat.ModifiedZxid, stat.ChildrenZxid) == (candidate.Stat.ModifiedZxid, candidate.Stat.ChildrenZxid))
            {
                return candidate;
            }
        }

        GroupListing listing = await GroupListing.ReadAsync(session, group.Path, cancellationToken);
        if (listing.Directory is not { } directory)
        {
            return AssignmentSnapshot.Missing;
        }

        return new AssignmentSnapshot(directory.Stat, listing.Children, GroupListing.AssignmentOf(directory));
    }
}

/// <summary>A group's members and assignment as of one read or write. Immutable.</summary>
/// <param name="Stat">The stat of the group's znode.</param>
/// <param name="Children">The names of the member znodes, the lease znodes and the delays.</param>
internal sealed record AssignmentSnapshot(Stat Stat, IReadOnlySet<string> Children, PartitionAssignment Assignment)
{
    /// <summary>A group that does not exist. It has no leases, so every request is rejected.</summary>
    internal static readonly AssignmentSnapshot Missing = new(default, new HashSet<string>(), PartitionAssignment.None);
}
