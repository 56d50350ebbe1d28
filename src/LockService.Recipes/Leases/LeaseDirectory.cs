using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases;

/// <summary>The queues of all resources of one kind, and the nodes of their leases, which come and go in the writes that change the queues.</summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/locks/&lt;name&gt;            who holds and who waits (<see cref="LeaseQueue"/>); there only as long as it says something
/// &lt;root&gt;/locks/&lt;name&gt;/&lt;lease&gt;    a lease (<see cref="LeaseRecord"/>); its creation is the fencing token
/// &lt;root&gt;/places/&lt;place&gt;          an instance that speaks for its callers (<see cref="Presence"/>)
/// &lt;root&gt;/granted/&lt;lease&gt;         is made and deleted in one write, so that the instance hears of it at which the caller waits
/// </code>
/// </remarks>
internal sealed class LeaseDirectory
{
    private readonly LeaseServices _services;
    private readonly LeaseKind _kind;
    private readonly LeaseNodes _nodes;

    internal LeaseDirectory(LeaseServices services, LeaseKind kind)
    {
        (_services, _kind, _nodes) = (services, kind, new LeaseNodes(services, kind));
        Queues = new DocumentDirectory<LeaseQueue?, bool>(
            new(kind.Folder, data => LeaseQueue.Parse(data), queue => queue!.ToBytes(), LeaseRecordJson.Default.Boolean)
            {
                IsVacant = queue => queue is null or { IsVacant: true },
                Dependents = _nodes,
                ReadAtOnce = 100,
            },
            services
        );
    }

    internal DocumentDirectory<LeaseQueue?, bool> Queues { get; }

    /// <summary>The resource of a name.</summary>
    internal LeaseResource this[string name]
    {
        get
        {
            ResourceName.ThrowIfInvalid(name);
            return new LeaseResource(_services.Options.Root, _kind, name);
        }
    }

    /// <summary>Reads a queue. Reflects every change acknowledged before the call.</summary>
    internal async Task<LeaseQueue> ReadAsync(string name, CancellationToken cancellation) =>
        _nodes.Refresh((await Queues.GetAsync(name, cancellation).ConfigureAwait(false)).Content) ?? LeaseQueue.Empty;

    /// <summary>The queue in a node that was read.</summary>
    internal LeaseQueue Parse(NodeData? node) =>
        _nodes.Settle(node is null ? null : LeaseQueue.Parse(node.Data), node?.Stat.ModifiedZxid ?? 0) ?? LeaseQueue.Empty;

    /// <summary>Takes note of the configuration keys that go with a lease which is about to end; null for none.</summary>
    internal void TakeIn(string lease, BoundKeys? bound) => _nodes.TakeIn(lease, bound);

    /// <summary>Reads a queue as it is after all changes that were heard of, and has a waiter speak from another place, if its instance has one by now.</summary>
    internal async Task<LeaseQueue> LookAsync(string name, string waiter, string place, Deadline deadline, CancellationToken cancellation)
    {
        LeaseQueue seen = LeaseQueue.Empty;
        await Queues
            .ChangeAsync(
                name,
                new DocumentChange<LeaseQueue?, bool>(
                    present =>
                    {
                        seen = present.Content ?? LeaseQueue.Empty;
                        return seen.Waiters.Any(one => one.Node == waiter && one.Place != place && one.Place != ParkedWaiters.Nowhere)
                            ? new(true, seen.Update(waiter, one => one with { Place = place }), true)
                            : new(false, present.Content, false);
                    },
                    endsWrite: false,
                    deadline,
                    record: null
                ),
                cancellation
            )
            .ConfigureAwait(false);
        return seen;
    }

    /// <summary>Looks for waiters whose instances are gone, and lets others have their turns.</summary>
    internal async Task ReviveAsync(string name, Deadline deadline)
    {
        // In this order: who comes after the first look may wait at a place that is newer than the second one.
        LeaseQueue seen = await ReadAsync(name, CancellationToken.None).ConfigureAwait(false);
        _services.Parked.Observe(this[name], seen);
        HashSet<string> gone = [.. seen.Waiters.Select(one => one.Place).Where(place => place != ParkedWaiters.Nowhere)];
        gone.ExceptWith(await _services.Presence.LookAsync(deadline).ConfigureAwait(false));
        await Queues
            .ChangeAsync(
                name,
                new DocumentChange<LeaseQueue?, bool>(
                    present =>
                    {
                        if (present.Content is not { } queue)
                        {
                            return new(false, present.Content, false);
                        }

                        // Who is called once more hears of it again.
                        bool isStuck = queue.Holders.Length == 0 || queue.Waiters.Any(one => gone.Contains(one.Place));
                        LeaseQueue next = (
                            isStuck
                                ? queue with
                                {
                                    Keeper = null,
                                    Waiters =
                                    [
                                        .. queue
                                            .Waiters.Where(one => !gone.Contains(one.Place))
                                            .Select(one => one with { IsCalled = false, IsNamed = false }),
                                    ],
                                }
                                : queue
                        ).Advance();
                        return new(!ReferenceEquals(next, queue), next, true);
                    },
                    endsWrite: false,
                    deadline,
                    record: null
                ),
                CancellationToken.None
            )
            .ConfigureAwait(false);
    }

    /// <summary>Ends what is left of leases that a client has deleted past the service, on this resource or on the one that has the lease.</summary>
    internal async Task HealAsync(string name)
    {
        LeaseResource resource = this[name];
        Deadline deadline = _services.Lanes.NewDeadline();
        await _services.Store.ReadAsync((client, token) => RestoreAsync(client, resource.Path, token), deadline).ConfigureAwait(false);
        foreach (Holder holder in (await ReadAsync(name, CancellationToken.None).ConfigureAwait(false)).Holders)
        {
            NodeData?[] nodes = await ReadNodeAsync(resource.Child(holder.Node)).ConfigureAwait(false);
            if (
                nodes[0] is { } node
                && LeaseRecord.Parse(node.Data) is { Primary: { } primary } record
                && (await ReadNodeAsync(resource.Beside(primary).Child(holder.Node)).ConfigureAwait(false))[0] is null
            )
            {
                await _services
                    .EndAsync(new Lease(resource, holder.Node), record, new Ending(holder.Node, LockEventType.Expired), deadline)
                    .ConfigureAwait(false);
            }
        }

        Task<NodeData?[]> ReadNodeAsync(string path) =>
            _services.Store.ReadAsync((client, token) => _services.Reads.GetDataAsync(client, [path], latest: true, token), deadline);
    }

    /// <summary>Removes a lease that no queue names, once its time is over.</summary>
    internal async Task RemoveStrayAsync(Lease lease, int version)
    {
        if ((await ReadAsync(lease.Resource.Name, CancellationToken.None).ConfigureAwait(false)).HolderOf(lease.Node) is null)
        {
            var unit = new AtomicWrite(lease.Resource.Path);
            (await BoundKeys.ReadAsync(_services, [lease.Path], _services.Lanes.NewDeadline()).ConfigureAwait(false)).AddTo(unit);
            await _services.Lanes.CommitAsync(unit.Delete(lease.Path, version), CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Makes the leases anew that a client has deleted past the service, although the queue names them; they end at once. If the queue is another one by then, its
    /// waiters and holders do not know them, and they end all the same.
    /// </summary>
    internal async Task<bool> RestoreAsync(ZooKeeperClient client, string path, CancellationToken cancellation)
    {
        LeaseQueue? queue = LeaseQueue.Parse((await client.GetDataAsync(path, cancellation).ConfigureAwait(false))?.Data ?? default);
        string[] nodes = [.. (queue?.Holders ?? []).Select(one => one.Node), .. queue?.Keeper is { } keeper ? (string[])[keeper] : []];
        Task sync = client.SyncAsync(path, cancellation);
        Task<ReadBatchResult> reading = client.ReadAsync(
            nodes.Aggregate(new ReadBatch().GetData(path), (batch, node) => batch.GetData($"{path}/{node}")),
            cancellation
        );
        await Task.WhenAll(sync, reading).ConfigureAwait(false);
        ReadBatchResult read = await reading.ConfigureAwait(false);
        if (read.Data(0) is not { } present || LeaseQueue.Parse(present.Data) is not { } latest)
        {
            return false;
        }

        var unit = new AtomicWrite(path);
        unit.Check(path, present.Stat.Version);
        for (int i = 0; i < nodes.Length; i++)
        {
            if (read.Data(i + 1) is null && (latest.Keeper == nodes[i] || latest.HolderOf(nodes[i]) is not null))
            {
                var record = new LeaseRecord
                {
                    Owner = latest.HolderOf(nodes[i])?.Owner ?? "",
                    TtlMs = 1,
                    Instance = _services.InstanceId,
                };
                unit.Create($"{path}/{nodes[i]}", record.ToBytes(), CreateMode.Persistent);
                _services.Leases.Observe($"{path}/{nodes[i]}", 0, record.Lease, _services.Expiry);
            }
        }

        return unit.Operations.Count > 1 && (await _services.Lanes.CommitAsync(unit, cancellation).ConfigureAwait(false)).Committed;
    }
}
