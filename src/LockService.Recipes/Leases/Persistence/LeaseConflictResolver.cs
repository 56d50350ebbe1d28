using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Prepares the next attempt after ZooKeeper has rejected an operation that <see cref="LeaseWriteBuilder"/> added. Thread-safe.
/// </summary>
internal sealed class LeaseConflictResolver(
    WaiterMailboxes mailboxes,
    NextAttemptHints hints,
    LeaseBindingsReader bindings,
    LeaseRepair repair,
    IdempotentRequests idempotency,
    ZnodeStore store,
    CoordinationOptions options
)
{
    internal async Task ResolveConflictAsync(
        string path,
        AtomicWrite write,
        CommitResult rejection,
        LeaseDocument before,
        LeaseDocument after,
        Deadline deadline
    )
    {
        string failed = write.Operations[rejection.FailedIndex].Path;
        string folder = LeaseResource.ParentOf(failed);
        if (folder == InstanceLiveness.PathOf(options.Root))
        {
            hints.MarkGone(LeaseResource.NameOf(failed));
        }
        else if (failed.StartsWith(IdempotentRequests.PathOf(options.Root), StringComparison.Ordinal))
        {
            if (rejection.Error == ErrorCode.NoNode)
            {
                await idempotency.EnsureShardAsync(folder, deadline);
            }
            else
            {
                await DropDuplicatesAsync(before, after, failed, deadline);
            }
        }
        else if (
            rejection.Error == ErrorCode.NoNode
            && (folder == GrantNotices.FolderOf(options.Root) || folder == RevocationNotice.FolderOf(options.Root))
        )
        {
            await store.EnsureDirectoryAsync(folder, deadline);
        }
        else if (
            after.HolderRemovals.FirstOrDefault(removal => removal.Version >= 0 && removal.Node == LeaseResource.NameOf(failed))
                is { } removal
            && rejection.Error == ErrorCode.BadVersion
        )
        {
            removal.IsRejected = true;
        }
        else if (rejection.Error == ErrorCode.NoNode && folder == path)
        {
            await repair.RepairAsync(path, deadline);
        }
        else
        {
            // A lease has children that the write did not delete (see LeaseBindings), or a key that is bound to the lease has changed
            // since it was read. Read them for the next attempt. The leases that one request revokes must fit into one write together. The
            // end of any other lease is a change of its own, which gets a separate write if necessary.
            await Task.WhenAll(
                after
                    .HolderRemovals.GroupBy(
                        removal => removal.Reason == LeaseEventType.Revoked ? "" : removal.Node,
                        removal => $"{path}/{removal.Node}"
                    )
                    .Select(async together =>
                    {
                        LeaseBindings[] read = await bindings.ReadAsync([.. together], deadline);
                        foreach ((string lease, LeaseBindings bound) in together.Zip(read))
                        {
                            hints.SetBindings(lease, bound);
                        }
                    })
            );
        }
    }

    /// <summary>
    /// Drops the request whose idempotency record has failed the write, because another instance has executed it. ZooKeeper reports only
    /// the first failure, so also reads the records of the other new requests. Otherwise a burst of retries would fail one write each.
    /// </summary>
    /// <remarks>
    /// A request that is already a stored waiter is not checked: another instance may just have granted it, and the record would then be
    /// its own. The write got past its version check, so <paramref name="before"/> shows which requests are stored.
    /// </remarks>
    private async Task DropDuplicatesAsync(LeaseDocument before, LeaseDocument after, string failed, Deadline deadline)
    {
        Waiter[] keyed = [.. after.Holders.Select(holder => holder.PendingGrant).Concat(after.Waiters).OfType<Waiter>().Where(HasKey)];
        if (Array.Find(keyed, request => RecordOf(request) == failed) is { } duplicate)
        {
            Drop(duplicate);
        }

        Waiter[] arrivals = Array.FindAll(keyed, request => IsNew(request) && RecordOf(request) != failed);
        Stat?[] records = await store.InSessionAsync(
            (session, token) =>
                Task.WhenAll(arrivals.Select(request => session.Direct.ExistsAsync(RecordOf(request), Freshness.Session, token))),
            deadline
        );
        foreach (Waiter request in arrivals.Where((_, i) => records[i] is not null))
        {
            Drop(request);
        }

        static bool HasKey(Waiter request) => request.Key is not null;

        bool IsNew(Waiter request) => before.WaiterOf(request.Node) is null && before.HolderOf(request.Node) is null;

        string RecordOf(Waiter request) => request.Key!.PathIn(options.Root);
    }

    /// <summary>Removes a request from the next attempt. The request then replays its idempotency record.</summary>
    private void Drop(Waiter duplicate)
    {
        hints.MarkGone(duplicate.Node);
        mailboxes.Find(duplicate.Node)?.Post(WaiterNotification.Dropped);
    }
}
