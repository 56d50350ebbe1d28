using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;

namespace LockService.Recipes.Queues.Administration;

/// <summary>Commits the transitions of one purge or redrive in order, in writes of bounded size. Not thread-safe.</summary>
/// <remarks>
/// The idempotency record is created with the last write, so a retry after a partial failure processes the remaining messages. The earlier
/// writes check that the record does not exist. Each write is therefore held back until it is known whether another follows.
/// </remarks>
/// <param name="deliveries">Commits the writes.</param>
/// <param name="maxBytes">The limit on the size of a write.</param>
/// <param name="record">The idempotency record; null for none.</param>
/// <param name="outcomeOf">Returns the content of the record, given the number of committed transitions.</param>
/// <param name="decideAgain">Returns the transitions that still apply to messages that have changed since they were read.</param>
internal sealed class BulkWriter(
    DeliveryLifecycle deliveries,
    QueueTree tree,
    int maxBytes,
    IdempotencyRecord? record,
    Func<long, byte[]> outcomeOf,
    Func<MessageName[], Task<DeliveryTransition[]>> decideAgain
)
{
    /// <summary>
    /// The operations that the transitions of one write may have. The rest of a commit batch is for the check of the tail, new
    /// directories, the returns znode and the idempotency record.
    /// </summary>
    private const int MaxOperations = WriteQueue.SmallBatchOperations - 16;

    /// <summary>The size of an operation without its data and without the root's path, rounded up.</summary>
    private const int OperationBytes = 192;

    /// <summary>How often a message that keeps changing is read again. A retry's delay can elapse, and a consumer can then lease it.</summary>
    private const int MaxRounds = 4;

    private DeliveryTransition[] _heldBack = [];

    /// <summary>The number of transitions that have been committed.</summary>
    internal long Count { get; private set; }

    /// <summary>Adds transitions. None of them is committed before, or together with, a transition of an earlier call.</summary>
    internal async Task AddAsync(IEnumerable<DeliveryTransition> transitions, CancellationToken cancellationToken)
    {
        foreach (DeliveryTransition[] chunk in SplitIntoWrites(transitions))
        {
            await CommitHeldBackAsync(isLast: false, cancellationToken);
            _heldBack = chunk;
        }
    }

    /// <summary>Commits the remaining transitions and the idempotency record.</summary>
    internal Task CompleteAsync(CancellationToken cancellationToken) => CommitHeldBackAsync(isLast: true, cancellationToken);

    private async Task CommitHeldBackAsync(bool isLast, CancellationToken cancellationToken)
    {
        if (await TryCommitAsync(_heldBack, isLast, cancellationToken))
        {
            Count += _heldBack.Length;
            return;
        }

        // A message has changed, but may still be meant: a purge must not leave one behind only because its delay has just elapsed.
        MessageName[] changed = await CommitSeparatelyAsync(_heldBack, cancellationToken);
        for (int round = 0; round < MaxRounds && changed.Length > 0; round++)
        {
            changed = await CommitSeparatelyAsync(await decideAgain(changed), cancellationToken);
        }

        await TryCommitAsync([], isLast, cancellationToken);
    }

    /// <summary>
    /// Commits each transition in a write of its own. Deletions are sent together, so that they share round trips. Redriven messages must
    /// become ready oldest first, so they are sent one at a time.
    /// </summary>
    /// <returns>The messages whose writes conflicted.</returns>
    private async Task<MessageName[]> CommitSeparatelyAsync(DeliveryTransition[] transitions, CancellationToken cancellationToken)
    {
        List<MessageName> changed = [];
        foreach (DeliveryTransition[] together in transitions.Chunk(transitions is [{ To: null }, ..] ? transitions.Length : 1))
        {
            Task<bool>[] writes = [.. together.Select(transition => TryCommitAsync([transition], isLast: false, cancellationToken))];
            await ((Task)Task.WhenAll(writes)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Count the successes before a failure is thrown, and prefer an unknown outcome to a failure that says "not applied".
            foreach (
                (Task<bool> write, DeliveryTransition transition) in writes
                    .Zip(together)
                    .OrderBy(sent => !sent.First.IsCompletedSuccessfully)
                    .ThenBy(sent => sent.First.Exception?.InnerException is not OutcomeUnknownException)
            )
            {
                bool isCommitted = await write;
                if (isCommitted)
                {
                    Count++;
                }
                else
                {
                    changed.Add(transition.Name);
                }
            }
        }

        return [.. changed];
    }

    private async Task<bool> TryCommitAsync(DeliveryTransition[] chunk, bool isLast, CancellationToken cancellationToken)
    {
        // If a duplicate has created the record, the caller discards this attempt's result and replays the recorded one.
        bool createsRecord = isLast && record is not null;
        if (record?.Collided == true || (chunk.Length == 0 && !createsRecord))
        {
            return true;
        }

        record?.IsProvisional = !isLast;
        byte[] outcome = outcomeOf(Count + chunk.Length);
        return await deliveries.TryCommitAsync(tree, chunk, cancellationToken, write => record?.AddTo(write, outcome));
    }

    /// <summary>Splits transitions into the largest writes that fit into one commit batch.</summary>
    private IEnumerable<DeliveryTransition[]> SplitIntoWrites(IEnumerable<DeliveryTransition> transitions)
    {
        List<DeliveryTransition> chunk = [];
        int operations = 0;
        int bytes = 0;
        foreach (DeliveryTransition transition in transitions)
        {
            int size = (transition.Operations * (OperationBytes + tree.Root.Length)) + (transition.To?.ToBytes().Length ?? 0);
            if (chunk.Count > 0 && (operations + transition.Operations > MaxOperations || bytes + size > maxBytes))
            {
                yield return [.. chunk];
                (chunk, operations, bytes) = ([], 0, 0);
            }

            chunk.Add(transition);
            operations += transition.Operations;
            bytes += size;
        }

        if (chunk.Count > 0)
        {
            yield return [.. chunk];
        }
    }
}
