using LockService.Recipes.Queues.Expiry;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Deliveries;

/// <summary>Writes the state transitions of messages, and starts the timers that their new states need.</summary>
/// <remarks>
/// Each kind of timer starts only the kinds after it: the end of a lease may start a delay, the end of a delay leaves a message that only
/// has a TTL, and the end of a TTL deletes the message. So <see cref="DelayTimers"/> and <see cref="TtlTimers"/> are below this class, and
/// use the <see cref="TransitionWriter"/> directly. All other code writes transitions through this class. Thread-safe.
/// </remarks>
internal sealed class DeliveryLifecycle(
    TransitionWriter writer,
    QueueWriter queueWriter,
    DeliveryExpiryTracker expiryTracker,
    DelayTimers delays,
    TtlTimers ttls,
    QueueStore store
)
{
    /// <summary>Starts tracking the expiry of a lease that was granted or read.</summary>
    internal void Observe(string path, int version, DeliveryRecord record) => expiryTracker.Track(path, version, record);

    /// <inheritdoc cref="TransitionWriter.TryCommitAsync"/>
    internal async Task<bool> TryCommitAsync(
        QueueTree tree,
        IReadOnlyList<DeliveryTransition> transitions,
        CancellationToken cancellationToken,
        Action<AtomicWrite>? addParts = null
    )
    {
        (CommitResult result, _) = await CommitAsync(tree, transitions, addParts, null, cancellationToken);
        return result.Committed;
    }

    /// <summary>
    /// Commits transitions atomically, together with the operations from <paramref name="addParts"/>. <paramref name="onLateCommit"/> is
    /// called if the write commits after this call has failed. For <paramref name="rulesVersion"/>, see <see cref="QueueTree.NewWrite"/>.
    /// </summary>
    /// <returns>The result, and the write that it refers to.</returns>
    internal async Task<(CommitResult Result, AtomicWrite Write)> CommitAsync(
        QueueTree tree,
        IReadOnlyList<DeliveryTransition> transitions,
        Action<AtomicWrite>? addParts,
        Action<CommitResult>? onLateCommit,
        CancellationToken cancellationToken,
        int? rulesVersion = null
    )
    {
        (CommitResult result, AtomicWrite sent) = await queueWriter.CommitAsync(Build, store.Znodes.NewDeadline(), cancellationToken);
        if (result.Committed)
        {
            OnCommitted(tree, transitions, result);
        }

        return (result, sent);

        AtomicWrite Build()
        {
            AtomicWrite write = writer.AddTo(tree.NewWrite(OnLateCommit, rulesVersion), tree, transitions);
            addParts?.Invoke(write);
            return write;
        }

        void OnLateCommit(CommitResult late)
        {
            OnCommitted(tree, transitions, late);
            onLateCommit?.Invoke(late);
        }
    }

    /// <summary>
    /// Plans a write of transitions and of the request's idempotency record. It fails if the queue has been deleted. For
    /// <paramref name="rulesVersion"/>, see <see cref="QueueTree.NewWrite"/>.
    /// </summary>
    internal QueuePlan<T> Plan<T>(
        T result,
        QueueTree tree,
        IReadOnlyList<DeliveryTransition> transitions,
        Action<AtomicWrite>? addRecord = null,
        int? rulesVersion = null
    ) =>
        new(
            result,
            write =>
            {
                tree.AddCheck(write, rulesVersion);
                AddTo(write, tree, transitions);
                addRecord?.Invoke(write);
            },
            written => OnCommitted(tree, transitions, written)
        );

    /// <inheritdoc cref="TransitionWriter.AddTo"/>
    internal void AddTo(AtomicWrite write, QueueTree tree, IReadOnlyList<DeliveryTransition> transitions) =>
        writer.AddTo(write, tree, transitions);

    /// <summary>After a commit, updates the lease, delay and TTL timers and reports the messages that became ready.</summary>
    internal void OnCommitted(QueueTree tree, IReadOnlyList<DeliveryTransition> transitions, CommitResult written)
    {
        writer.OnCommitted(tree, transitions, written);
        foreach (DeliveryTransition transition in transitions)
        {
            string path = tree.Delivery(transition.Name);
            if (transition.To is { State: DeliveryState.Leased } leased)
            {
                Observe(path, transition.After.Version, leased);
                continue;
            }

            if (transition.To is not null)
            {
                ttls.Track(tree, transition.Name);
            }

            if (transition.To is { State: DeliveryState.Delayed } delayed)
            {
                delays.Add(path, transition.After.Version, TimeSpan.FromMilliseconds(delayed.LeaseMs));
            }
        }
    }
}
