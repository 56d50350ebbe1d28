using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>
/// Finds leases that this instance does not time, and has them timed: those of an instance that is gone would otherwise never end. Takes waiters of such instances out
/// of their queues.
/// </summary>
/// <remarks>
/// After a sweep this instance times all leases, and its own changes keep it so. As long as no other instance has committed anything, it need only look at the resources
/// of which it times no lease. Otherwise it looks at all: a lease that it times may have been released through another instance, and be followed by one whose instance has
/// died since. After an instance has gone it looks at all in any case, for waiters that are left of it.
/// </remarks>
internal sealed class LeaseSweep(LeaseServices services, LeaseKind kind)
{
    /// <summary>
    /// After so many partial sweeps comes a complete one in any case: a mistake in the reasoning above lasts for half an hour, not for ever.
    /// </summary>
    private const int MostPartial = 30;

    /// <summary>Groups listed with one request.</summary>
    private const int GroupsAtOnce = 256;

    private readonly string _parent = LeaseResource.Parent(services.Options.Root, kind);
    private readonly LeaseReader _reader = new(services);

    /// <summary>How far the other instances had come before the last sweep; null if that did not come to its end.</summary>
    private OthersState? _swept;

    private int _partial;

    /// <summary>How many other instances there were at the last sweep.</summary>
    private int _instances;

    /// <summary>Looks at all resources of the kind. Not to be called again before it has ended.</summary>
    /// <returns>What ZooKeeper refuses to have looked at.</returns>
    internal async Task<SweepRefusals> RunAsync(CancellationToken cancellation)
    {
        var refusals = new SweepRefusals();
        OthersState? before = _swept;
        _swept = null;

        // The other instances first: what they commit while the rest is being read counts for the next sweep.
        OthersState others = await services.Others.ReadAsync(cancellation).ConfigureAwait(false);
        int instances = services.Lanes.Budget.OtherInstances;
        _partial = others == before && instances == _instances ? (_partial + 1) % MostPartial : 0;
        _instances = instances;
        await (kind == LeaseKind.Group ? SweepGroupsAsync(cancellation) : SweepQueuesAsync(refusals, cancellation)).ConfigureAwait(false);
        _swept = refusals.Count == 0 ? others : null;
        return refusals;
    }

    private IEnumerable<string> Choose(IReadOnlyList<string> names) =>
        _partial > 0 ? services.Leases.Untimed(_parent, names.Select(ResourceName.ToNode)).Select(ResourceName.OfNode) : names;

    private async Task SweepQueuesAsync(SweepRefusals refusals, CancellationToken cancellation)
    {
        IReadOnlySet<string>? places = null;
        await foreach (
            IEnumerable<(string Name, DocumentNode<LeaseQueue?> Document)> some in services
                .Of(kind)
                .Queues.ReadAllAsync(
                    Choose,
                    (name, error) => refusals.Add($"the {kind.Name} '{name}'", $"ZooKeeper refuses the call: {error}."),
                    cancellation
                )
                .ConfigureAwait(false)
        )
        {
            (string Name, LeaseQueue Queue)[] present = [.. some.Select(one => (one.Name, one.Document.Content!))];
            await _reader
                .ObserveAsync(
                    present.SelectMany(one =>
                        one.Queue.Holders.Select(holder => holder.Node)
                            .Concat(one.Queue.Keeper is { } keeper && Keeper.IsTimed(keeper) ? [keeper] : [])
                            .Select(node => $"{_parent}/{ResourceName.ToNode(one.Name)}/{node}")
                    ),
                    isSettled: true,
                    cancellation
                )
                .ConfigureAwait(false);
            foreach ((string name, LeaseQueue queue) in present.Where(one => one.Queue.Waiters.Length > 0))
            {
                places ??= await services.Presence.LookAsync(services.Lanes.NewDeadline()).ConfigureAwait(false);
                if (queue.Waiters.All(waiter => places.Contains(waiter.Place)))
                {
                    continue;
                }

                await services.Of(kind).ReviveAsync(name, services.Lanes.NewDeadline()).ConfigureAwait(false);
            }
        }
    }

    private async Task SweepGroupsAsync(CancellationToken cancellation)
    {
        foreach (
            string[] some in Choose(await services.Store.GetNamesAsync(_parent, cancellation).ConfigureAwait(false))
                .Select(ResourceName.ToNode)
                .Chunk(GroupsAtOnce)
        )
        {
            ReadBatchResult listed = await services
                .Store.ReadAsync(
                    (client, token) =>
                        client.ReadAsync(some.Aggregate(new ReadBatch(), (batch, name) => batch.GetChildren($"{_parent}/{name}")), token),
                    cancellation
                )
                .ConfigureAwait(false);
            await _reader
                .ObserveAsync(
                    some.SelectMany(
                        (name, i) => (listed.Children(i) ?? []).Where(node => Lease.IsNode(node)).Select(node => $"{_parent}/{name}/{node}")
                    ),
                    isSettled: false,
                    cancellation
                )
                .ConfigureAwait(false);
        }
    }
}
