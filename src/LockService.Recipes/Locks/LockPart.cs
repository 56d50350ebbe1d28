using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>A lock that is looked at together with other resources. No change can depend on it: conditions are about leases.</summary>
internal sealed class LockPart(LeaseServices services, LeaseResource resource) : TransactionParticipant(resource.Path)
{
    internal override IReadOnlyList<string> Nodes => [Resource];

    internal override bool IsUsed => false;

    /// <summary>The lock.</summary>
    internal LockState State { get; private set; } = null!;

    /// <summary>Whether it was still so after its leases had been read, and with that as old as all the others. What is renewed meanwhile is the same lock.</summary>
    internal bool IsOfMoment { get; private set; }

    internal override async Task TakeInAsync(IReadOnlyList<NodeData?> nodes, Deadline deadline)
    {
        LeaseQueue queue = services.Of(resource.Kind).Parse(nodes[0]);
        State = await new LeaseReader(services)
            .DescribeAsync(resource, queue, withWaiters: true, CancellationToken.None)
            .ConfigureAwait(false);
        NodeData?[] after = await services
            .Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, Nodes, latest: true, token), deadline)
            .ConfigureAwait(false);
        IsOfMoment = nodes[0]?.Stat.ModifiedZxid == after[0]?.Stat.ModifiedZxid;
    }

    internal override void AddTo(AtomicWrite unit) => throw new InvalidOperationException("A lock is only looked at.");
}
