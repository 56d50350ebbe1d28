using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Transactions;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Termination;

/// <summary>A lease in a multi-resource transaction, which either requires that the lease is held or releases it.</summary>
internal sealed class LeaseParticipant(
    ConflictFindings findings,
    LeaseTerminator terminator,
    UnqueuedLeaseEnded onUnqueuedEnded,
    LeaseBindingsReader bindings,
    Lease lease,
    DocumentParticipant<LeaseDocument?, bool>? queue
) : TransactionParticipant(lease.Path)
{
    private LeaseRecord? _record;
    private LeaseBindings? _bound;
    private bool _isAsked;
    private bool _isReleased;
    private List<string>? _freeSlots;

    internal override IReadOnlyList<string> Nodes => [lease.Path];

    /// <summary>
    /// Whether the write must include this lease: the transaction refers to it, and it existed when it was read. An ended lease needs no
    /// check, because it can never become held again.
    /// </summary>
    internal override bool IsUsed => _isAsked && _record is not null;

    /// <summary>Returns whether the lease is held, and makes the transaction conditional on that.</summary>
    internal bool IsHeld()
    {
        _isAsked = true;
        return _record is not null && !_isReleased;
    }

    /// <summary>Chooses a free slot for a new binding (see <see cref="LeaseBindings"/>).</summary>
    /// <exception cref="TooManyBoundKeysException">The lease already has 100 bound keys.</exception>
    internal string TakeSlot()
    {
        _freeSlots ??= LeaseBindings.FreeSlots(_bound);
        if (_freeSlots.Count == 0)
        {
            throw new TooManyBoundKeysException(LeaseBindings.MaxKeys);
        }

        // Choose at random, so that concurrent requests rarely conflict.
        string slot = _freeSlots[(int)(RandomSource.NextDouble() * _freeSlots.Count)];
        _freeSlots.Remove(slot);
        return slot;
    }

    /// <summary>Releases the lease, and grants the next waiters in the same transaction.</summary>
    /// <returns>False if the lease has already ended.</returns>
    internal bool TryRelease()
    {
        if (!IsHeld())
        {
            return false;
        }

        _isReleased = true;
        if (queue is not null)
        {
            findings.SetBindings(lease.Path, _bound);
            queue.Apply(current =>
            {
                LeaseDocument document = current.Content ?? LeaseDocument.Empty;
                return new(true, document.End(terminator.WithDelay(document, new LeaseEnd(lease.Node))).Advance(), true);
            });
        }

        return true;
    }

    internal override async Task LoadAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        _record = nodes is [{ } node] ? LeaseRecord.Parse(node.Data) : null;
        _isAsked = _isReleased = false;
        _freeSlots = null;
        _bound = nodes[0]?.Stat.ChildCount > 0 ? await bindings.ReadAsync(lease.Path, deadline) : null;
    }

    /// <inheritdoc cref="LeaseBindings.Exclude"/>
    internal void ExcludeBinding(string path) => _bound?.Exclude(path);

    internal override void AddTo(AtomicWrite write)
    {
        if (!_isReleased)
        {
            write.Check(lease.Path, -1);
        }
        else if (queue is null)
        {
            // A group member has no queue, so its znodes are deleted directly.
            _bound?.AddTo(write);
            foreach (string path in _record!.NodesOf(lease.Path))
            {
                write.Delete(path, -1);
            }
        }
    }

    internal override void OnCommitted(CommitResult written)
    {
        if (_isReleased && queue is null)
        {
            onUnqueuedEnded(lease, new LeaseEnd(lease.Node));
        }
    }
}
