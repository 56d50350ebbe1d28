using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Queues.Transitions;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queues.Deliveries;

/// <summary>Acknowledges messages in a transaction on several resources.</summary>
/// <remarks>
/// <paramref name="find"/> reads the deliveries whose leases are still held, and returns null if the queue does not exist.
/// </remarks>
internal sealed class AckParticipant(
    QueueTailCache tailCache,
    QueueWriter writer,
    DeliveryLifecycle deliveries,
    Action<Task> delayExpiries,
    Func<Deadline, Task<(QueueTree Tree, IReadOnlyDictionary<DeliveryId, VersionedDelivery> Held)?>> find
) : TransactionParticipant($"{tailCache.Pointer}/leases")
{
    private readonly List<DeliveryTransition> _transitions = [];
    private (QueueTree Tree, IReadOnlyDictionary<DeliveryId, VersionedDelivery> Held)? _found;

    internal override bool IsUsed => _transitions.Count > 0;

    /// <summary>Makes the expiry of the leases wait for the running transaction, as it waits for any other ack.</summary>
    internal void DelayExpiriesUntil(Task transaction) => delayExpiries(transaction);

    /// <summary>Stages the deletion of leased messages.</summary>
    /// <returns>False if one of the leases has ended.</returns>
    internal bool TryAck(IReadOnlyList<string> leaseIds)
    {
        foreach (string leaseId in leaseIds)
        {
            VersionedDelivery? held = DeliveryId.Parse(leaseId) is { } id ? _found?.Held.GetValueOrDefault(id) : null;
            if (held is null || _transitions.Exists(transition => transition.Name == held.Name))
            {
                return false;
            }

            _transitions.Add(new DeliveryTransition(held, null));
        }

        return true;
    }

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _transitions.Clear();
        _found = await find(deadline);
    }

    internal override void AddTo(AtomicWrite write)
    {
        write.Check(_found!.Value.Tree.Tail, -1);
        deliveries.AddTo(write, _found.Value.Tree, _transitions);
    }

    internal override Task RecoverAsync(AtomicWrite write, CommitResult rejection, Deadline deadline) =>
        writer.TryCorrectDirectoriesAsync(write, rejection, deadline);

    internal override void OnCommitted(CommitResult written) => deliveries.OnCommitted(_found!.Value.Tree, _transitions, written);
}
