using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>A lease on which a change of several resources depends, or which it ends.</summary>
/// <param name="services">Those of all leases.</param>
/// <param name="lease">The lease.</param>
/// <param name="queues">The queues of all that it is on, which take part in the change if it is to end the lease; none if it only depends on it.</param>
internal sealed class LeasePart(LeaseServices services, Lease lease, IReadOnlyList<DocumentParticipant<LeaseQueue?, bool>> queues)
    : TransactionParticipant(lease.Path)
{
    /// <summary>The most configuration keys that go with one lease: its end removes them all in its transaction.</summary>
    private const int MaxBoundKeys = 100;

    private LeaseRecord? _record;
    private BoundKeys? _bound;
    private bool _isAsked;
    private bool _isReleased;
    private int _boundKeys;

    internal override IReadOnlyList<string> Nodes => [lease.Path];

    /// <summary>That a lease has ended needs no proof: none comes back.</summary>
    internal override bool IsUsed => _isAsked && _record is not null;

    /// <summary>Whether it is still held; the change happens only as long as it is so.</summary>
    internal bool IsHeld()
    {
        _isAsked = true;
        return _record is not null && !_isReleased;
    }

    /// <summary>Has a configuration key go with the lease from its next version on.</summary>
    /// <returns>The lease's node, to which that version is bound; null if the lease has ended.</returns>
    /// <exception cref="TooManyBoundKeysException">As many keys go with the lease as may.</exception>
    internal string? Bind(ConfigPart key) =>
        !IsHeld() ? null
        : key.Look().Content?.Newest.BoundTo != lease.Path && ++_boundKeys > MaxBoundKeys
            ? throw new TooManyBoundKeysException(MaxBoundKeys)
        : lease.Path;

    /// <summary>Ends it. The next waiters get what becomes free in the same write.</summary>
    /// <returns>False if it had ended before.</returns>
    internal bool TryRelease()
    {
        if (!IsHeld())
        {
            return false;
        }

        _isReleased = true;
        if (queues.Count > 0)
        {
            services.Of(lease.Resource.Kind).TakeIn(lease.Path, _bound);
        }

        for (int i = 0; i < queues.Count; i++)
        {
            var ending = new Ending(lease.Node) { IsSecondary = i > 0 };
            queues[i]
                .Apply(present =>
                {
                    LeaseQueue queue = present.Content ?? LeaseQueue.Empty;
                    return new(true, queue.End(services.WithRest(queue, ending)).Advance(), true);
                });
        }

        return true;
    }

    internal override async Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        // One that shares the lease of another has none of its own.
        _record = nodes is [{ } node] && LeaseRecord.Parse(node.Data) is { Primary: null } record ? record : null;
        _isAsked = _isReleased = false;
        _boundKeys = nodes[0]?.Stat.ChildCount ?? 0;
        _bound = _boundKeys > 0 ? await BoundKeys.ReadAsync(services, [lease.Path], deadline).ConfigureAwait(false) : null;
    }

    /// <summary>A key that goes with the lease is changed or removed by a part of its own, and what binds it, too.</summary>
    internal void Leave(ConfigPart key) => _bound?.Leave(key.Resource);

    internal override void AddTo(AtomicWrite unit)
    {
        if (!_isReleased)
        {
            unit.Check(lease.Path, -1);
        }
        else if (queues.Count == 0)
        {
            // Of a group: nobody waits for it.
            _bound?.AddTo(unit);
            foreach (string path in _record!.NodesOf(lease.Path))
            {
                unit.Delete(path, -1);
            }
        }
    }

    internal override void Conclude(CommitResult written)
    {
        if (_isReleased && queues.Count == 0)
        {
            services.Metrics.Ended(lease.Resource.Path, new Ending(lease.Node), services.Leases.Forget(lease.Path));
        }
    }
}
