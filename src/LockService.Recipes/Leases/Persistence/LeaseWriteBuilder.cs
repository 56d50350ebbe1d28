using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Instances;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Persistence;

/// <summary>
/// Translates a change of a document (<see cref="LeaseDiff"/>) into the other operations of the same transaction: lease znodes, idempotency
/// records, and notifications for other instances (<see cref="GrantNotices"/>).
/// </summary>
/// <remarks>
/// Invariant: every write to an existing document checks or deletes a uniquely named child of the state that it read. A znode's version
/// restarts at 0 when it is re-created, so the version check alone would accept a stale write (the ABA problem).
/// <para>The class has no state, and is thread-safe.</para>
/// </remarks>
internal sealed class LeaseWriteBuilder(
    WaiterMailboxes mailboxes,
    NextAttemptHints hints,
    InstanceLifetime lifetime,
    CoordinationOptions options
)
{
    /// <summary>
    /// The most waiters of other instances that one write notifies of a drop. Deleting a semaphore can drop thousands, and the rest learn
    /// of it from their instance's periodic check of the document.
    /// </summary>
    private const int MaxNotices = 200;

    internal void AddTo(AtomicWrite write, string path, LeaseDocument? before, LeaseDocument after)
    {
        LeaseDocument old = before ?? LeaseDocument.Empty;
        var diff = LeaseDiff.Between(old, after);

        // Ending a lease and granting the next one must work even if the storage quota is used up, so this write is exempt by default. Only
        // new requests and new settings are checked against the quotas.
        using AtomicWrite.ChargeScope exempt = write.ChargeTo(after.Account, QuotaClass.Exempt);
        DeclareNewSettings(write, old, after);
        foreach ((Holder ended, HolderRemoval removal) in diff.Ended)
        {
            string lease = $"{path}/{removal.Node}";
            hints.BindingsOf(lease)?.AddTo(write, hasDelay: removal.Delay is not null);
            LeaseEndNotice.AddDeletion(write, lease, removal.Version, removal.Reason);
            if (removal.Reason == LeaseEventType.Revoked && !ended.IsDelay)
            {
                RevocationNotice.AddNotice(write, options.Root, ended.Token);
            }
        }

        if (diff.RemovedPlaceholder is { } former)
        {
            write.Delete($"{path}/{former}", -1);
        }

        // Creating the document, or deleting one of its children, already guards against a re-created document.
        bool detectsRecreation = before is null || diff.Ended.Count > 0 || diff.RemovedPlaceholder is not null;
        if (!detectsRecreation)
        {
            write.Check($"{path}/{old.Placeholder ?? old.Holders[0].Node}", -1);
        }

        LeasePages.AddChangeTo(write, path, old, after);
        if (diff.NewPlaceholder is { } placeholder)
        {
            write.CreateReplaySafe($"{path}/{placeholder}", PlaceholderZnode.RecordOf(placeholder, lifetime.Id).ToBytes());
        }

        foreach (Holder holder in diff.NewHolders)
        {
            bool isNew = holder.PendingGrant is { } grant && IsNewRequest(grant, old);
            string? account = (holder.PendingGrant?.Lease ?? holder.Record)?.Account;
            using AtomicWrite.ChargeScope charge = write.ChargeTo(account, isNew ? QuotaClass.Lease : QuotaClass.Exempt);
            AddLease(write, path, holder);
        }

        foreach ((_, HolderRemoval removal) in diff.Ended)
        {
            if (removal.Delay is { } delay)
            {
                hints.BindingsOf($"{path}/{removal.Node}")?.PassTo(write, $"{path}/{delay.Node}");
            }
        }

        foreach (Waiter waiter in diff.NewWaiters)
        {
            Invariant.Check(
                Array.FindAll(after.Waiters, other => other.Node == waiter.Node).Length == 1,
                "A request is listed only once among the waiters."
            );
            if (IsNewRequest(waiter, old))
            {
                write.DeclareEmbedded(new QuotaCharge(waiter.Lease.Account, QuotaClass.Lease), waiter.Bytes);
            }

            if (waiter.Key is { } key)
            {
                // Fail the write if the request's idempotency record exists. An earlier attempt has then been granted the lease, and this
                // retry would wait behind its own lease.
                key.AddAbsenceCheck(write, options.Root);
            }
        }

        foreach (
            Waiter waiter in hints.WithoutGone(diff.DroppedWaiters).Where(waiter => mailboxes.Find(waiter.Node) is null).Take(MaxNotices)
        )
        {
            AddNotice(write, waiter);
        }
    }

    /// <summary>
    /// Whether the request must be checked against the quotas. False for an existing waiter and the retry of a waiter, which
    /// the quotas have already admitted.
    /// </summary>
    private static bool IsNewRequest(Waiter request, LeaseDocument before) =>
        !Array.Exists(before.Waiters, waiter => waiter.Node == request.Node || waiter.HasSameKeyAs(request));

    /// <summary>Subjects a semaphore's new settings, or a leader's new value, to the quotas.</summary>
    private static void DeclareNewSettings(AtomicWrite write, LeaseDocument before, LeaseDocument after)
    {
        if (after.Limit is { IsSet: true, SetBy: 0 } limit)
        {
            int previousBytes = before.Limit is { IsSet: true } ? PermitLimit.Bytes : 0;
            write.DeclareEmbedded(new QuotaCharge(limit.Account, QuotaClass.Data), PermitLimit.Bytes, previousBytes);
        }

        // Charge only a value that the current leader has just changed. A new leader's first value was already charged with its campaign
        // request.
        if (
            after.Value is { } value
            && !ReferenceEquals(value, before.Value)
            && !Array.Exists(after.Holders, holder => holder.PendingGrant is not null)
        )
        {
            write.DeclareEmbedded(new QuotaCharge(write.Account, QuotaClass.Lease), value.Length, before.Value?.Length ?? 0);
        }
    }

    private void AddLease(AtomicWrite write, string path, Holder holder)
    {
        string lease = $"{path}/{holder.Node}";
        if (holder.PendingGrant is not { } grant)
        {
            write.CreateReplaySafe(lease, holder.Record!.ToBytes());
            return;
        }

        write.CreateReplaySafe(lease, grant.Lease.ToBytes());
        grant.Key?.AddTo(write, options.Root, LeaseId.ToOutcome(LeaseId.Format(holder.Node, LeaseResource.NameOf(path))));

        bool waitsAtOtherInstance = mailboxes.Find(holder.Node) is null;
        if (waitsAtOtherInstance)
        {
            // No lease may go to a waiter whose instance has died.
            write.Check($"{InstanceLiveness.PathOf(options.Root)}/{grant.Session}", -1);
            AddNotice(write, grant);
        }
    }

    /// <summary>
    /// Notifies the instance that serves a remote waiter, by creating and deleting a znode that every instance watches for
    /// (<see cref="GrantNotices"/>).
    /// </summary>
    private void AddNotice(AtomicWrite write, Waiter waiter)
    {
        string notice = $"{GrantNotices.FolderOf(options.Root)}/{waiter.Node}";
        write.Create(notice, default, CreateMode.Persistent).Delete(notice, -1);
    }
}
