using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Termination;

/// <summary>A lease that a multi-resource transaction requires to be held. A derived class can also release it.</summary>
internal class LeaseParticipant(LeaseBindingsReader bindings, LeaseId leaseId) : TransactionParticipant(leaseId.Path)
{
    private bool _isRequired;
    private List<string>? _freeSlots;

    protected LeaseId Lease => leaseId;

    /// <summary>The content of the lease's znode; null if the lease has ended.</summary>
    protected LeaseRecord? Record { get; private set; }

    protected LeaseBindings? Bound { get; private set; }

    protected bool IsReleased { get; private set; }

    internal override IReadOnlyList<string> Nodes => [leaseId.Path];

    /// <summary>
    /// Whether the write must include this lease: the transaction refers to it, and it existed when it was read. An ended lease needs no
    /// check, because it can never become held again.
    /// </summary>
    internal override bool IsUsed => _isRequired && Record is not null;

    /// <summary>Returns whether the lease is held, and makes the transaction conditional on that.</summary>
    internal bool TryRequireHeld()
    {
        _isRequired = true;
        return Record is not null && !IsReleased;
    }

    /// <summary>Chooses a free slot for a new binding (see <see cref="LeaseBindings"/>).</summary>
    /// <exception cref="TooManyBoundKeysException">The lease already has 100 bound keys.</exception>
    internal string TakeSlot()
    {
        _freeSlots ??= LeaseBindings.FreeSlots(Bound);
        if (_freeSlots.Count == 0)
        {
            throw new TooManyBoundKeysException(LeaseBindings.MaxKeys);
        }

        // Choose at random, so that concurrent requests rarely conflict.
        string slot = _freeSlots[(int)(RandomSource.NextDouble() * _freeSlots.Count)];
        _freeSlots.Remove(slot);
        return slot;
    }

    /// <summary>Releases the lease in this transaction.</summary>
    /// <returns>False if the lease has already ended.</returns>
    internal bool TryRelease()
    {
        if (!TryRequireHeld())
        {
            return false;
        }

        IsReleased = true;
        Release();
        return true;
    }

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        Record = nodes is [{ } node] ? LeaseRecord.ParseOrThrow(node.Data) : null;
        IsReleased = false;
        _isRequired = false;
        _freeSlots = null;
        if (nodes[0]?.Stat.ChildCount > 0)
        {
            Bound = await bindings.ReadAsync(leaseId.Path, deadline);
        }
        else
        {
            Bound = null;
        }
    }

    /// <inheritdoc cref="LeaseBindings.Exclude"/>
    internal void ExcludeBinding(string path) => Bound?.Exclude(path);

    internal override void AddTo(AtomicWrite write)
    {
        if (!IsReleased)
        {
            write.Check(leaseId.Path, -1);
        }
    }

    /// <summary>Applies the release to the transaction's other participants.</summary>
    protected virtual void Release() => throw new InvalidOperationException("This lease is only a condition of the transaction.");
}
