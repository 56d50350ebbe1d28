using LockService.Recipes.Store;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>Describes who holds and who waits. What it sees of leases it also gives to the lease observer.</summary>
internal sealed class LeaseReader(LeaseServices services)
{
    /// <summary>Waiters that a state describes; the rest is counted.</summary>
    private const int MaxWaiters = 100;

    /// <summary>Holders that a state describes.</summary>
    private const int MaxHolders = 100;

    private static readonly Dictionary<string, string> s_noMetadata = [];

    /// <summary>Reads the holders and the waiters. Reflects every change acknowledged before the call.</summary>
    internal async Task<LockState> ReadAsync(LeaseResource resource, CancellationToken cancellation) =>
        await DescribeAsync(
                resource,
                await services.Of(resource.Kind).ReadAsync(resource.Name, cancellation).ConfigureAwait(false),
                withWaiters: true,
                cancellation
            )
            .ConfigureAwait(false);

    /// <summary>Describes a queue that was read; the waiters only if they are wanted, otherwise they are counted.</summary>
    internal async Task<LockState> DescribeAsync(
        LeaseResource resource,
        LeaseQueue queue,
        bool withWaiters,
        CancellationToken cancellation
    ) => (await DescribeAsync([(resource, queue)], withWaiters, cancellation).ConfigureAwait(false))[0];

    /// <summary>Describes queues that were read. All their leases are read together.</summary>
    internal async Task<LockState[]> DescribeAsync(
        IReadOnlyList<(LeaseResource Resource, LeaseQueue Queue)> queues,
        bool withWaiters,
        CancellationToken cancellation
    )
    {
        (LeaseResource Resource, Holder Holder)[] holders =
        [
            .. queues.SelectMany(one => one.Queue.Holders.Take(MaxHolders).Select(holder => (one.Resource, holder))),
        ];
        ILookup<string, SeenHolder> leases = holders
            .Zip(await ReadAsync([.. holders.Select(one => one.Resource.Child(one.Holder.Node))], cancellation).ConfigureAwait(false))
            .ToLookup(one => one.First.Resource.Name, one => new SeenHolder(one.First.Holder, one.Second));
        return await Task.WhenAll(
                queues.Select(one =>
                {
                    LockState state = Describe(one.Resource, one.Queue, [.. leases[one.Resource.Name]], withWaiters);
                    return services
                        .NativeOf(one.Resource)
                        ?.DescribeAsync(
                            state,
                            one.Queue.Holders.Where(holder => !holder.IsDelay).Select(holder => holder.Node),
                            cancellation
                        )
                        ?? Task.FromResult(state);
                })
            )
            .ConfigureAwait(false);
    }

    /// <summary>Whether the token is that of a holder at this moment.</summary>
    internal async Task<bool> IsTokenOfHolderAsync(LeaseResource resource, long token, CancellationToken cancellation) =>
        (await services.Of(resource.Kind).ReadAsync(resource.Name, cancellation).ConfigureAwait(false)).Holders.Any(one =>
            one.Token == token && !one.IsDelay
        );

    /// <summary>Reads a lease; null if it has ended. Reflects every change acknowledged before the call.</summary>
    internal async Task<(LockHolder Holder, SeenLease Lease)?> FindAsync(Lease lease, CancellationToken cancellation)
    {
        if (
            (await FindAsync([lease], services.Lanes.NewDeadline()).MayBeAbandoned().WaitAsync(cancellation).ConfigureAwait(false))[0]
            is not { } seen
        )
        {
            return null;
        }

        LeaseRecord record = seen.Held.Record;
        Holder holder = new(lease.Node, record.Owner, record.Mode)
        {
            Permits = record.Permits,
            Members = record.PoolMembers,
            Token = seen.Held.Token,
        };
        return (Describe(lease.Resource, holder, record, value: null), seen);
    }

    /// <summary>Reads leases together; null for each that has ended.</summary>
    internal async Task<SeenLease?[]> FindAsync(IReadOnlyList<Lease> leases, Deadline deadline)
    {
        NodeData?[] nodes = await services
            .Store.ReadAsync(
                (client, token) => services.Reads.GetDataAsync(client, [.. leases.Select(one => one.Path)], latest: true, token),
                deadline
            )
            .ConfigureAwait(false);
        var seen = new SeenLease?[leases.Count];
        for (int i = 0; i < seen.Length; i++)
        {
            if (nodes[i] is { } node && LeaseRecord.Parse(node.Data) is { Primary: null } record)
            {
                Observe(leases[i].Path, node, record);
                long token = record.IsConverted
                    ? await TokenAsync(leases[i]).ConfigureAwait(false) ?? node.Stat.CreatedZxid
                    : node.Stat.CreatedZxid;
                seen[i] = new SeenLease(leases[i], node.Stat.Version, new HeldLease(record, token));
            }
        }

        return seen;
    }

    /// <summary>Reads those leases that are not being timed yet, of whatever resources, and has them timed.</summary>
    /// <param name="leases">Their nodes.</param>
    /// <param name="isSettled">Whether the queues that name them were not just about to change: then one that is missing was deleted past the service.</param>
    /// <param name="cancellation">Gives up.</param>
    internal async Task ObserveAsync(IEnumerable<string> leases, bool isSettled, CancellationToken cancellation)
    {
        foreach (string[] paths in leases.Where(path => !services.Leases.IsObserved(path)).Chunk(MaxHolders))
        {
            NodeData?[] nodes = await ReadNodesAsync(paths, cancellation).ConfigureAwait(false);
            LeaseRecord?[] records = [.. nodes.Select(node => node is null ? null : LeaseRecord.Parse(node.Data))];
            // A lease on several locks is timed at the first one.
            string[] carriers =
            [
                .. paths.Zip(records, (path, record) =>
                    record?.Primary is { } primary
                        ? $"{LeaseResource.PathOf(LeaseResource.PathOf(path))}/{ResourceName.ToNode(primary)}/{LeaseResource.NameOf(path)}"
                        : path
                ),
            ];
            NodeData?[] carrying = Array.Exists(records, record => record?.Primary is not null)
                ? await ReadNodesAsync(carriers, cancellation).ConfigureAwait(false)
                : nodes;
            for (int i = 0; i < paths.Length; i++)
            {
                if (carrying[i] is { } node && LeaseRecord.Parse(node.Data) is { } record)
                {
                    Observe(carriers[i], node, record);
                }
                else if (
                    isSettled
                    && carrying[i] is null
                    && LeaseKind.Queued.FirstOrDefault(kind =>
                        kind.Folder == LeaseResource.NameOf(LeaseResource.PathOf(LeaseResource.PathOf(paths[i])))
                    )
                        is { } kind
                )
                {
                    string name = LeaseResource.NameOf(LeaseResource.PathOf(paths[i]));
                    services.Calls.Run(() => services.Of(kind).HealAsync(name));
                }
            }
        }
    }

    /// <summary>Only the queue knows the token of a lock that was converted.</summary>
    private async Task<long?> TokenAsync(Lease lease) =>
        (await services.Of(lease.Resource.Kind).ReadAsync(lease.Resource.Name, CancellationToken.None).ConfigureAwait(false))
            .HolderOf(lease.Node)
            ?.Token;

    private async Task<LeaseRecord?[]> ReadAsync(string[] paths, CancellationToken cancellation)
    {
        NodeData?[] nodes = await ReadNodesAsync(paths, cancellation).ConfigureAwait(false);
        LeaseRecord?[] records = [.. nodes.Select(node => node is null ? null : LeaseRecord.Parse(node.Data))];
        for (int i = 0; i < paths.Length; i++)
        {
            if (records[i] is { } record)
            {
                Observe(paths[i], nodes[i]!, record);
            }
        }

        await ObserveAsync(paths.Where((_, i) => records[i] is null or { Primary: not null }), isSettled: true, cancellation)
            .ConfigureAwait(false);
        return records;
    }

    private LockState Describe(LeaseResource resource, LeaseQueue queue, SeenHolder[] holders, bool withWaiters)
    {
        DateTimeOffset now = services.Clock.GetUtcNow();
        SeenHolder? delay = holders.Where(one => one.Holder.IsDelay).MaxBy(one => Remaining(resource, one.Holder.Node, one.Lease));
        return new LockState(
            resource.Name,
            [.. holders.Where(one => !one.Holder.IsDelay).Select(one => Describe(resource, one.Holder, one.Lease, queue.Value))],
            withWaiters
                ?
                [
                    .. queue
                        .InTurn.Take(MaxWaiters)
                        .Select(
                            (one, i) =>
                                new LockWaiter(
                                    i + 1,
                                    one.Lease.Owner,
                                    one.Lease.Mode,
                                    now > one.Lease.Since ? now - one.Lease.Since : TimeSpan.Zero
                                )
                                {
                                    Permits = one.Lease.Permits,
                                }
                        ),
                ]
                : [],
            queue.Waiters.Length
        )
        {
            Closed = delay is null ? null : Remaining(resource, delay.Holder.Node, delay.Lease),
            LastOwner = delay is { Holder.MinHoldMs: > 0 } ? delay.Holder.Owner : null,
            Limit = queue.Limit,
            Held = queue.Held,
        };
    }

    private Task<NodeData?[]> ReadNodesAsync(string[] paths, CancellationToken cancellation) =>
        services.Store.ReadAsync((client, token) => services.Reads.GetDataAsync(client, paths, latest: false, token), cancellation);

    private void Observe(string path, NodeData node, LeaseRecord record)
    {
        if (record.TtlMs > 0)
        {
            services.Leases.Observe(
                path,
                node.Stat.Version,
                record.Lease,
                services.Expiry,
                age: record.Age,
                sharedBy: record.Locks is null ? null : [.. record.NodesOf(path).Skip(1)],
                opensAt: record.OpensAt
            );
        }
    }

    /// <summary>A lease that has ended since the queue was read has no record any more.</summary>
    private LockHolder Describe(LeaseResource resource, Holder holder, LeaseRecord? record, string? value) =>
        new(
            holder.Owner,
            holder.Mode,
            holder.Token,
            record?.Since ?? services.Clock.GetUtcNow(),
            Remaining(resource, holder.Node, record),
            record?.Metadata ?? s_noMetadata
        )
        {
            Value = value ?? record?.Value,
            Permits = holder.Permits,
            PoolMembers = holder.Members,
        };

    private TimeSpan Remaining(LeaseResource resource, string node, LeaseRecord? record) =>
        record is null ? TimeSpan.Zero : services.Leases.Remaining(resource.Child(node)) ?? record.Lease;

    /// <param name="Holder">As the queue names it.</param>
    /// <param name="Lease">Null if it has ended since the queue was read.</param>
    private sealed record SeenHolder(Holder Holder, LeaseRecord? Lease);
}

/// <summary>A lease that lasted when it was read.</summary>
/// <param name="Lease">The lease.</param>
/// <param name="Version">The version of its node.</param>
/// <param name="Held">What is in it.</param>
internal sealed record SeenLease(Lease Lease, int Version, HeldLease Held);
