using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// The calls of one group's members that this instance serves, in rounds: all that come while one round is under way are served by the next one, with one
/// look at the group, and one write if anything changes.
/// </summary>
/// <remarks>
/// The write is made on the version of the directory that was read, and checks that a caller's lease is still there. That proves that the directory is
/// the one that was read: one that was removed and made again would count its versions from 0.
/// </remarks>
internal sealed class AssignmentWriter(LeaseServices services, LeaseResource group) : BatchingQueue<AssignmentCall>(MaxWaiting)
{
    private const int MaxWaiting = 20_000;

    /// <summary>Calls that share a round: nobody waits for the arithmetic of more.</summary>
    private const int MaxRound = Groups.MaxMembers;

    /// <summary>How soon a member is to ask again: all partitions are to be assigned within 5 s after a change, of which the first step takes this long.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    /// <summary>The same for one that others are giving something up for.</summary>
    private static readonly TimeSpan s_shortPause = TimeSpan.FromMilliseconds(500);

    private volatile Look? _last;

    /// <summary>Who has a lease, if it was seen here; null if it was not.</summary>
    internal Share? Known(string lease) =>
        _last?.PartitionAssignment.Find(lease) is (var share, _) ? share with { Held = [], Revoked = [] } : null;

    protected override int Fitting(Queue<AssignmentCall> waiting) => Math.Min(waiting.Count, MaxRound);

    protected override async Task ServeAsync()
    {
        while (DropAnswered())
        {
            // The calls are in order of arrival, so the first one has the earliest deadline.
            Deadline deadline = Round[0].Deadline;
            Look look = await services.Store.ReadAsync(LookAsync, deadline).ConfigureAwait(false);
            PartitionAssignment present = Refuse(look);
            if (Round.Count == 0)
            {
                return;
            }

            long token = look.Roster.Directory!.Stat.ModifiedZxid + 1;
            PartitionAssignment next = present.Serve([.. Round.Select(call => (call.Caller, call.Released))], look.Roster.HasMember, token);
            if (!ReferenceEquals(next, look.PartitionAssignment))
            {
                Stat stat = look.Roster.Directory.Stat;
                AtomicWrite unit = new AtomicWrite(group.Path)
                    .Check(group.Child(Round[0].Caller.Lease), -1)
                    .SetData(group.Path, (byte[])[.. group.Kind.Mark, .. next.ToBytes()], stat.Version);
                CommitResult result = await services.Lanes.CommitAsync(unit, deadline, CancellationToken.None).ConfigureAwait(false);
                if (result.Error is ErrorCode.NoNode or ErrorCode.BadVersion)
                {
                    continue;
                }

                if (!result.Committed)
                {
                    throw new StoreUnavailableException($"ZooKeeper refuses the assignment: {result.Error}.");
                }

                look = look.After(next, result.Zxid);
            }

            _last = look;
            Round.ForEach(call => call.TrySetResult(AnswerTo(call, look)));
            return;
        }
    }

    protected override void Fail(Exception failure) => Round.ForEach(call => call.TrySetException(failure));

    /// <returns>Whether any caller still waits.</returns>
    private bool DropAnswered()
    {
        foreach (AssignmentCall late in Round.Where(call => call.Deadline.HasPassed(services.Clock)))
        {
            late.TrySetException(new StoreUnavailableException("The group kept changing until the time was over."));
        }

        Round.RemoveAll(call => call.Task.IsCompleted);
        return Round.Count > 0;
    }

    /// <summary>Refuses the calls of those whose lease has ended, and of those who know another number of partitions.</summary>
    /// <returns>The distribution as it is to be changed.</returns>
    private PartitionAssignment Refuse(Look look)
    {
        Refuse(call => !look.Roster.Nodes.Contains(call.Caller.Lease), new AssignmentResult.Ended());

        // The number is that of the first one who asked, until every lease has ended whose holder was told of it.
        PartitionAssignment present = look.PartitionAssignment;
        if (
            Round.Count > 0
            && Round[0].Partitions != present.Partitions
            && !present.Shares.Any(share => look.Roster.Nodes.Contains(share.Lease))
        )
        {
            present = new PartitionAssignment(Round[0].Partitions, []);
        }

        Refuse(call => call.Partitions != present.Partitions, new AssignmentResult.OtherNumber(present.Partitions));
        return present;
    }

    private void Refuse(Predicate<AssignmentCall> isMeant, AssignmentResult refusal)
    {
        Round.FindAll(isMeant).ForEach(call => call.TrySetResult(refusal));
        Round.RemoveAll(isMeant);
    }

    private static AssignmentResult.Assigned AnswerTo(AssignmentCall call, Look look)
    {
        (Share share, bool isOwed) = look.PartitionAssignment.Find(call.Caller.Lease)!.Value;
        long generation = Roster.GenerationOf(look.Roster.Directory!.Stat.ModifiedZxid, hasMembers: true);
        return new AssignmentResult.Assigned(
            generation,
            look.PartitionAssignment.Partitions,
            share.Held,
            share.Revoked,
            isOwed ? s_shortPause : s_pause
        );
    }

    /// <summary>Looks at the group, and reads it if it has changed since the last time.</summary>
    private async Task<Look> LookAsync(ZooKeeperClient client, CancellationToken token)
    {
        if (
            _last is { Roster.Directory.Stat: var known } last
            && await StoreCalls.GetLatestStatAsync(client, group.Path, token).ConfigureAwait(false) is { } now
            && (now.ModifiedZxid, now.ChildrenZxid) == (known.ModifiedZxid, known.ChildrenZxid)
        )
        {
            return last;
        }

        Roster roster = await Roster.ReadAsync(client, group.Path, token).ConfigureAwait(false);
        ReadOnlyMemory<byte> data = roster.Directory?.Data ?? default;
        return new Look(
            roster,
            data.Length > group.Kind.Mark.Length ? PartitionAssignment.Parse(data.Span[group.Kind.Mark.Length..]) : PartitionAssignment.None
        );
    }

    /// <summary>The group as it was seen.</summary>
    private sealed record Look(Roster Roster, PartitionAssignment PartitionAssignment)
    {
        internal Look After(PartitionAssignment written, long zxid)
        {
            Stat stat = Roster.Directory!.Stat;
            return new(
                Roster with
                {
                    Directory = new NodeData(default, stat with { ModifiedZxid = zxid, Version = stat.Version + 1 }),
                },
                written
            );
        }
    }
}
