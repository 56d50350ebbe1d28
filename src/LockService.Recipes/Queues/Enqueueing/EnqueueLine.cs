using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Enqueueing;

/// <summary>
/// The callers of this instance that put messages into one queue, in order of arrival. One unit is under way at a time; all that arrive meanwhile
/// travel in the next one, which takes their numbers from the tail on its version.
/// </summary>
/// <param name="queue">The queue.</param>
/// <param name="services">What the steps share.</param>
/// <param name="enqueued">Is told of the messages of a unit, with the queue's life and the time of the commit.</param>
internal sealed class EnqueueLine(KnownQueue queue, QueueServices services, Action<string, IReadOnlyList<EnqueuedMessage>, long> enqueued)
    : BatchingQueue<EnqueueCall>(MaxWaiting)
{
    /// <summary>Bytes of all calls that wait.</summary>
    private const long MaxWaiting = 64 * 1024 * 1024;

    /// <summary>About what a call takes in memory besides the bodies.</summary>
    private const int CallBytes = 3 * 1024;

    /// <summary>Messages that share a unit; half of what a batch holds, since some need more operations than one.</summary>
    private const int MaxRound = 100;

    /// <summary>Bytes of bodies that share a unit, unless one request has more.</summary>
    private const int MaxRoundBytes = 256 * 1024;

    private readonly QueueLength _length = new(queue, services);
    private readonly TurnTaking _turns = new(() => services.Lanes.Budget.OtherInstances, services.Clock);

    protected override int SizeOf(EnqueueCall request) => request.Bytes + CallBytes;

    protected override int Fitting(Queue<EnqueueCall> waiting)
    {
        int count = 0;
        int messages = 0;
        int bytes = 0;
        foreach (EnqueueCall call in waiting)
        {
            messages += call.Messages.Count;
            bytes += call.Bytes;
            if (count > 0 && (messages > MaxRound || bytes > MaxRoundBytes))
            {
                break;
            }

            count++;
        }

        return count;
    }

    protected override void Fail(Exception failure)
    {
        queue.Forget(queue.Tail);
        Round.ForEach(call => call.TrySetException(failure));
    }

    /// <summary>Carries out the calls of a round in one unit. It is tried until no other instance has set the tail in between.</summary>
    protected override async Task ServeAsync()
    {
        foreach (EnqueueCall call in Round)
        {
            if (await services.Shares.RefusalAsync(call.Account, isNew: true).ConfigureAwait(false) is { } refusal)
            {
                call.TrySetException(refusal);
            }
        }

        while (DropAnswered())
        {
            // The calls are in order of arrival, so the first has the earliest deadline.
            Deadline deadline = Round[0].Deadline;
            if (queue.Tail is not null)
            {
                await _turns.GiveWayAsync().ConfigureAwait(false);
            }

            KnownTail? tail = queue.Tail ?? await queue.FindAsync(deadline).ConfigureAwait(false);
            if (tail is not null && !await MakeRoomAsync(tail, deadline).ConfigureAwait(false))
            {
                // The tail has moved on, or no caller is left.
                continue;
            }

            var round = new EnqueueRound(tail?.Tree ?? QueueTree.New(services.Options.Root, queue.Name), tail, Round, services.Time.Now);
            AtomicWrite unit = null!;
            KnownTail after = null!;
            long began = services.Clock.GetTimestamp();
            CommitResult result = await services
                .Writer.CommitAsync(
                    () =>
                    {
                        unit = new AtomicWrite(round.Tree.Pointer);
                        after = round.AddTo(unit, services.Writer);
                        return unit;
                    },
                    deadline,
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            if (result.Committed)
            {
                _turns.Wrote(began);
                TakeIn(round, after, result);
                Charge(round, tail is null ? unit : null, result);
                Round.ForEach(call => call.TrySetResult(call.Ids));
                return;
            }

            await RecoverAsync(round, result, unit.Operations[result.FailedIndex].Path, deadline).ConfigureAwait(false);
        }
    }

    /// <param name="round">What was enqueued.</param>
    /// <param name="making">The unit that made the queue, for the first caller; null if it was there.</param>
    /// <param name="result">What became of it.</param>
    private void Charge(EnqueueRound round, AtomicWrite? making, CommitResult result)
    {
        if (making is not null)
        {
            services.Shares.Charge(Round[0].Account, making, result);
            return;
        }

        foreach (EnqueuedMessage message in round.Messages)
        {
            if (message.Account is not null)
            {
                services.Shares.Charge(message.Account, round.Tree.Message(message.Name), message.Body.Length, result.Zxid);
            }
        }
    }

    /// <returns>Whether any caller still waits.</returns>
    private bool DropAnswered()
    {
        foreach (EnqueueCall late in Round.Where(call => call.Deadline.HasPassed(services.Clock)))
        {
            late.TrySetException(StoreUnavailableException.Overtaken());
        }

        Round.RemoveAll(call => call.Task.IsCompleted);
        return Round.Count > 0;
    }

    /// <summary>Refuses the calls for which there is no room.</summary>
    /// <returns>False if this must be begun anew.</returns>
    private async Task<bool> MakeRoomAsync(KnownTail tail, Deadline deadline)
    {
        if (Round.Sum(call => (long)call.NewMessages) <= _length.KnownRoom(tail))
        {
            return true;
        }

        if (await _length.CountAsync(deadline).ConfigureAwait(false) is not ({ } counted, long room) || counted.Tree != tail.Tree)
        {
            return false;
        }

        foreach (EnqueueCall call in Round)
        {
            if (call.NewMessages <= room)
            {
                room -= call.NewMessages;
            }
            else
            {
                call.TrySetException(new QueueFullException(queue.Name, counted.Record.Settings.MaxLength));
            }
        }

        Round.RemoveAll(call => call.Task.IsCompleted);
        return counted.Version == tail.Version && Round.Count > 0;
    }

    /// <summary>What messages are about to be enqueued in, if that is a part of a change of several resources.</summary>
    internal EnqueuePart NewPart() => new(this, queue, services);

    /// <summary>How many messages can be enqueued behind a tail.</summary>
    internal async Task<(KnownTail? Tail, long Room)> FindRoomAsync(long wanted, Deadline deadline)
    {
        KnownTail? tail = await queue.FindAsync(deadline).ConfigureAwait(false);
        return tail is null ? (null, long.MaxValue)
            : _length.KnownRoom(tail) is var room && room >= wanted ? (tail, room)
            : await _length.CountAsync(deadline).ConfigureAwait(false) is var (counted, left) ? (counted, left)
            : (null, long.MaxValue);
    }

    /// <summary>Messages were enqueued.</summary>
    internal void TakeIn(EnqueueRound round, KnownTail after, CommitResult result)
    {
        queue.Learn(after);
        foreach (EnqueuedMessage message in round.Messages.Where(message => message.Delay > TimeSpan.Zero))
        {
            services.Delays.Add(round.Tree.Delivery(message.Name), version: 0, message.Delay);
        }

        services.Metrics.Enqueued(round.Messages.Count);
        enqueued(round.Tree.Life, round.Messages, result.CommittedAtMs);
    }

    private async Task RecoverAsync(EnqueueRound round, CommitResult refusal, string refused, Deadline deadline)
    {
        if (refusal.Part is not null && Round.Find(call => call.Record == refusal.Part) is { } repeated)
        {
            // Its record could not be created: the call was carried out before.
            repeated.TrySetResult(repeated.Ids);
        }
        else if (round.KeyAt(refused) is { } user)
        {
            await FindDuplicateAsync(round.Tree, refused, user.Call, user.Index, deadline).ConfigureAwait(false);
        }
        else
        {
            // Another instance has enqueued since, or made the queue or removed it.
            _turns.WasRefused();
            await queue.FindAsync(deadline).ConfigureAwait(false);
        }
    }

    /// <summary>The node of a message's key is not as it was believed: the message repeats an earlier one, or the key holds no more, or the sweep has removed it.</summary>
    internal async Task FindDuplicateAsync(QueueTree tree, string path, EnqueueCall call, int index, Deadline deadline)
    {
        (NodeData? node, string? earlier) = await services
            .Store.ReadAsync(
                async (client, token) =>
                {
                    NodeData? key = (await services.Reads.GetDataAsync(client, [path], latest: true, token).ConfigureAwait(false))[0];
                    return (
                        key,
                        key is null
                            ? null
                            : await new QueueReader(services.Reads, client, tree)
                                .HolderAsync(key, services.Time.Now, token)
                                .ConfigureAwait(false)
                    );
                },
                deadline
            )
            .ConfigureAwait(false);
        call.Outdated.Remove(index);
        if (earlier is not null)
        {
            call.Duplicates[index] = earlier;
        }
        else if (node is not null)
        {
            call.Outdated[index] = node.Stat.Version;
        }
    }
}
