using LockService.Recipes.Leases.Model;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Batching;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Groups;

/// <summary>
/// The calls of one group's members that this instance serves, in rounds: all that come while one round is under way are served by the next one, with one
/// look at the group, and one write if anything changes.
/// </summary>
/// <remarks>
/// The write is made on the version of the directory that was read, and checks that a caller's lease is still there. That proves that the directory is
/// the one that was read: one that was removed and made again would count its versions from 0.
/// </remarks>
internal sealed class AssignmentWriter(StoreReader store, CommitPipelines pipelines, TimeProvider clock, LeaseResource group)
    : BatchingQueue<AssignmentCall>(MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>Calls that share a round: nobody waits for the arithmetic of more.</summary>
    private const int MaxRound = GroupRecipe.MaxMembers;

    /// <summary>How soon a member is to ask again: all partitions are to be assigned within 5 s after a change, of which the first step takes this long.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    /// <summary>The same for one that others are giving something up for.</summary>
    private static readonly TimeSpan s_shortPause = TimeSpan.FromMilliseconds(500);

    private volatile Snapshot? _last;

    /// <summary>Who has a lease, if it was seen here; null if it was not.</summary>
    internal MemberAssignment? Known(string lease) =>
        _last?.PartitionAssignment.Find(lease) is (var share, _) ? share with { Held = [], Revoked = [] } : null;

    protected override int CountFitting(Queue<AssignmentCall> waiting) => Math.Min(waiting.Count, MaxRound);

    protected override async Task ProcessBatchAsync()
    {
        while (DropAnswered())
        {
            // The calls are in order of arrival, so the first one has the earliest deadline.
            Deadline deadline = CurrentBatch[0].Deadline;
            Snapshot snapshot = await store.ReadAsync(ReadSnapshotAsync, deadline);
            PartitionAssignment present = Refuse(snapshot);
            if (CurrentBatch.Count == 0)
            {
                return;
            }

            long token = snapshot.Roster.Directory!.Stat.ModifiedZxid + 1;
            PartitionAssignment next = present.Serve(
                [.. CurrentBatch.Select(call => (call.Caller, call.Released))],
                snapshot.Roster.HasMember,
                token
            );
            if (!ReferenceEquals(next, snapshot.PartitionAssignment))
            {
                Stat stat = snapshot.Roster.Directory.Stat;
                byte[] data = [.. group.Kind.Mark, .. next.ToBytes()];
                var unit = new AtomicWrite(group.Path, CurrentBatch[0].Account);
                using (unit.ChargeAs(QuotaClass.Existing))
                {
                    unit.Check(group.Child(CurrentBatch[0].Caller.Lease), -1).SetData(group.Path, data, stat.Version, stat.DataLength);
                }

                CommitResult result = await pipelines.CommitAsync(unit, deadline, CancellationToken.None);
                if (result.Error is ErrorCode.NoNode or ErrorCode.BadVersion)
                {
                    continue;
                }

                if (!result.Committed)
                {
                    throw new StoreUnavailableException($"ZooKeeper rejected the assignment: {result.Error}.");
                }

                snapshot = snapshot.After(next, result.Zxid, data.Length);
            }

            _last = snapshot;
            CurrentBatch.ForEach(call => call.TrySetResult(AnswerTo(call, snapshot)));
            return;
        }
    }

    protected override void Fail(Exception failure) => CurrentBatch.ForEach(call => call.TrySetException(failure));

    /// <returns>Whether any caller still waits.</returns>
    private bool DropAnswered()
    {
        foreach (AssignmentCall late in CurrentBatch.Where(call => call.Deadline.HasPassed(clock)))
        {
            late.TrySetException(new StoreUnavailableException("The request timed out because the group kept changing."));
        }

        CurrentBatch.RemoveAll(call => call.Task.IsCompleted);
        return CurrentBatch.Count > 0;
    }

    /// <summary>Refuses the calls of those whose lease has ended, and of those who know another number of partitions.</summary>
    /// <returns>The distribution as it is to be changed.</returns>
    private PartitionAssignment Refuse(Snapshot snapshot)
    {
        Refuse(call => !snapshot.Roster.Nodes.Contains(call.Caller.Lease), new AssignmentResult.Ended());

        // The number is that of the first one who asked, until every lease has ended whose holder was told of it.
        PartitionAssignment present = snapshot.PartitionAssignment;
        if (
            CurrentBatch.Count > 0
            && CurrentBatch[0].Partitions != present.Partitions
            && !present.Shares.Any(share => snapshot.Roster.Nodes.Contains(share.Lease))
        )
        {
            present = new PartitionAssignment(CurrentBatch[0].Partitions, []);
        }

        Refuse(call => call.Partitions != present.Partitions, new AssignmentResult.OtherNumber(present.Partitions));
        return present;
    }

    private void Refuse(Predicate<AssignmentCall> isMeant, AssignmentResult refusal)
    {
        CurrentBatch.FindAll(isMeant).ForEach(call => call.TrySetResult(refusal));
        CurrentBatch.RemoveAll(isMeant);
    }

    private static AssignmentResult.Assigned AnswerTo(AssignmentCall call, Snapshot snapshot)
    {
        (MemberAssignment share, bool isOwed) = snapshot.PartitionAssignment.Find(call.Caller.Lease)!.Value;
        long generation = Roster.GenerationOf(snapshot.Roster.Directory!.Stat.ModifiedZxid, hasMembers: true);
        return new AssignmentResult.Assigned(
            generation,
            snapshot.PartitionAssignment.Partitions,
            share.Held,
            share.Revoked,
            isOwed ? s_shortPause : s_pause
        );
    }

    /// <summary>Looks at the group, and reads it if it has changed since the last time.</summary>
    private async Task<Snapshot> ReadSnapshotAsync(ZooKeeperClient client, CancellationToken token)
    {
        if (
            _last is { Roster.Directory.Stat: var known } last
            && await StoreReader.GetLatestStatAsync(client, group.Path, token) is { } now
            && (now.ModifiedZxid, now.ChildrenZxid) == (known.ModifiedZxid, known.ChildrenZxid)
        )
        {
            return last;
        }

        Roster roster = await Roster.ReadAsync(client, group.Path, token);
        ReadOnlyMemory<byte> data = roster.Directory?.Data ?? default;
        return new Snapshot(
            roster,
            data.Length > group.Kind.Mark.Length ? PartitionAssignment.Parse(data.Span[group.Kind.Mark.Length..]) : PartitionAssignment.None
        );
    }

    /// <summary>The group as it was seen.</summary>
    private sealed record Snapshot(Roster Roster, PartitionAssignment PartitionAssignment)
    {
        internal Snapshot After(PartitionAssignment written, long zxid, int dataLength)
        {
            Stat stat = Roster.Directory!.Stat;
            return new(
                Roster with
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
