using LockService.Recipes.Auditing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Telemetry;
using LockService.Store;
using LockService.Store.Commit;

namespace LockService.Recipes.Queues.Transitions;

/// <summary>Writes the state transitions of messages (leased, delayed, returned, dead or deleted). It starts no timers.</summary>
/// <remarks>
/// A transition writes the message's delivery znode with a version check, so of several concurrent transitions only one succeeds.
/// Invariant: two other znodes always agree with the delivery record, because they change in the same transaction. One is the message's
/// marker, an empty znode in the folder of its state. The other is the znode that blocks the message's group
/// (<see cref="QueueTree.Group"/>). Thread-safe.
/// </remarks>
internal sealed class TransitionWriter(
    QueueWriter writer,
    QueueStore store,
    DeliveryExpiryTracker expiryTracker,
    QueueInboxes inboxes,
    QueueMetrics metrics,
    LastAckTracker lastAcks,
    AuditEvents audit
)
{
    /// <summary>Commits transitions atomically.</summary>
    /// <returns>False if one of the messages was changed concurrently, in which case nothing was written.</returns>
    internal async Task<bool> TryCommitAsync(
        QueueTree tree,
        IReadOnlyList<DeliveryTransition> transitions,
        CancellationToken cancellationToken
    )
    {
        Action<CommitResult> onCommitted = written => OnCommitted(tree, transitions, written);
        (CommitResult result, _) = await writer.CommitAsync(
            () => AddTo(tree.NewWrite(onCommitted), tree, transitions),
            store.Znodes.NewDeadline(),
            cancellationToken
        );
        if (result.Committed)
        {
            onCommitted(result);
        }

        return result.Committed;
    }

    /// <summary>Adds transitions to a write, which must already check that the queue exists.</summary>
    internal AtomicWrite AddTo(AtomicWrite write, QueueTree tree, IReadOnlyList<DeliveryTransition> transitions)
    {
        foreach (DeliveryTransition transition in transitions)
        {
            Add(write, tree, transition);
        }

        if (transitions.Any(transition => transition.MakesReady))
        {
            write.Touch(tree.Returns);
        }

        return write;
    }

    /// <summary>After a commit, stops the timers of the leases that have ended, and reports the messages that became ready.</summary>
    internal void OnCommitted(QueueTree tree, IReadOnlyList<DeliveryTransition> transitions, CommitResult written)
    {
        List<ReadyMessage> ready = [];
        List<MessageName> unblocking = [];
        foreach (DeliveryTransition transition in transitions)
        {
            metrics.Moved(transition.To?.State);
            if (transition.To?.State != DeliveryState.Leased)
            {
                expiryTracker.Forget(tree.Delivery(transition.Name), transition.After.Version);
            }

            if (transition.To?.State == DeliveryState.Returned)
            {
                ready.Add(new ReadyMessage(transition.Name, transition.After));
            }

            if (transition is { Before.Record.State: DeliveryState.Leased, To: { State: DeliveryState.Dead } dead })
            {
                PastDelivery? last = dead.Deliveries?.LastOrDefault();
                string id = DeliveryId.MessageId(tree.Incarnation, transition.Name);
                audit.Report(new DeadLetter(tree.Name, id, dead.DeliveryCount, last?.Owner, last?.Ended != DeliveryEnd.Expired));
            }

            if (transition.IsAck)
            {
                lastAcks.Note(tree);
            }

            if (transition.FreesGroup)
            {
                unblocking.Add(transition.Name);
            }
        }

        if (transitions.Any(transition => transition.MakesReady))
        {
            inboxes.Find(tree.Name)?.Post(new QueueUpdate.Returned(tree.Incarnation, ready, unblocking, written.Zxid));
        }
    }

    private void Add(AtomicWrite write, QueueTree tree, DeliveryTransition transition)
    {
        Invariant.Check(
            transition.To is not { BlocksGroup: true } || transition.Name.Group is not null,
            "Only a message in a group can block one."
        );
        Invariant.Check(transition.To is not { State: DeliveryState.Leased, Secret: "" }, "A leased message has a secret.");
        Invariant.Check(transition is not { To: { IsRetry: true, BlocksGroup: false }, Name.Group: not null }, "A retry blocks its group.");

        // Only a transition that adds znodes can be rejected by a quota. The others exchange one marker for another, or delete the message,
        // and must work when the store is full.
        string? account = transition.To?.Account ?? transition.Before?.Record.Account ?? write.Account;
        QuotaClass quotaClass = transition is { Before: null, To: not null } or { TakesGroup: true }
            ? transition.GrowthClass
            : QuotaClass.Exempt;
        using AtomicWrite.ChargeScope charge = write.ChargeTo(account, quotaClass);
        string delivery = tree.Delivery(transition.Name);
        DeliveryRecord? next = transition.To is null ? null : transition.To with { Account = account };
        switch (transition.Before?.Version, next)
        {
            case ({ } version, { } to):
                write.SetData(delivery, to.ToBytes(), version);
                break;
            case ({ } version, null):
                write.Delete(delivery, version);
                break;
            case (null, { } to):
                write.Check(tree.Message(transition.Name), 0);
                writer.AddCreation(write, delivery, to.ToBytes());
                break;
            default:
                // The message had no delivery znode when it was read. ZooKeeper has no "check absent" operation, so create and delete the
                // znode: the creation fails if the message has been leased or delayed in the meantime.
                writer.AddCreation(write, delivery);
                write.Delete(delivery, -1);
                break;
        }

        if (transition.Before is { } before)
        {
            write.Delete(tree.Node(before.Record.MarkerFolder, transition.Name), -1);
        }

        if (transition.TakesGroup)
        {
            // The creation fails if another message already blocks the group, which enforces one delivery per group at a time.
            writer.AddCreation(write, tree.Group(transition.Name), System.Text.Encoding.ASCII.GetBytes(transition.Name.ToString()));
        }
        else if (transition.FreesGroup)
        {
            write.Delete(tree.Group(transition.Name), -1);
        }

        if (transition.To is null)
        {
            write.Delete(tree.Message(transition.Name), -1);
        }
        else
        {
            writer.AddCreation(write, tree.Node(transition.To.MarkerFolder, transition.Name));
        }

        if (transition is { Before.Record.State: DeliveryState.Leased, To.State: DeliveryState.Dead })
        {
            DeadLetterFeed.AddNotice(write, tree, transition.Name);
        }
    }
}
