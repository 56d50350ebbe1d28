using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Instances;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Recipes.Leases.Waiting;

/// <summary>Notifies this instance's waiters when another instance grants them a lease or drops them.</summary>
/// <remarks>
/// <para>
/// The other instance's transaction creates and deletes <c>granted/&lt;lease&gt;</c>. Nothing is stored, but every instance's recursive
/// watch on that directory reports the name, and the waiter's instance then reads the document. The same directory carries
/// <see cref="ExpiryReminders"/>.
/// </para>
/// <para>
/// Watch events are lost while the connection is down, so each time the watch is set, all local waiters re-read their documents.
/// One background loop receives the events; the reads run concurrently.
/// </para>
/// </remarks>
internal sealed class RemoteGrantWatcher(
    LeaseStore leaseStore,
    ZnodeStore store,
    WaiterMailboxes mailboxes,
    LeaseExpiryTable expiryTable,
    InstanceLiveness liveness,
    CoordinationOptions options,
    TimeProvider clock,
    BackgroundWork background
) : IAsyncDisposable
{
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);

    private readonly BackgroundLoop _loop = new();
    private int _watchCount;

    /// <summary>How many times the watch has been set. It is set at startup, and again after every gap in its events.</summary>
    internal int WatchCount => Volatile.Read(ref _watchCount);

    internal void Start() => _loop.RunAlways(background, "watching for grants by other instances", s_retryPause, RunAsync);

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    /// <summary>
    /// Reads a waiter's document for notifications that it may have missed. If the session has changed, also points the waiter to the new
    /// session's ephemeral znode (<see cref="Waiter.Session"/>), so that it is not removed as dead. Retries until it succeeds or the waiter
    /// has left, because nothing else would report a missed grant.
    /// </summary>
    internal void ResynchronizeInBackground(WaiterMailbox mailbox) =>
        background.Start("resynchronizing a waiter", () => ResynchronizeAsync(mailbox));

    private async Task ResynchronizeAsync(WaiterMailbox mailbox)
    {
        CancellationToken stop = _loop.Stopping;
        while (!stop.IsCancellationRequested && mailboxes.Find(mailbox.Request.Node) == mailbox)
        {
            try
            {
                Deadline deadline = store.NewDeadline();
                string session = await liveness.GetOrCreateOwnIdAsync(deadline);
                if (mailbox is { Grant: null, IsDropped: false })
                {
                    LeaseChange change = await leaseStore.ChangeAndGrantAsync(
                        mailbox.Request.Resource,
                        current => Rebind(current, mailbox.Request.Node, session),
                        deadline,
                        stop
                    );
                    mailbox.PostOutcomeFrom(change.Before);
                }

                return;
            }
            catch (Exception e) when (e is CoordinationException or OperationCanceledException)
            {
                await Task.Delay(s_retryPause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>
    /// Reads the waiter's document after a watch event has named the waiter. No sync is needed: the read goes to the ZooKeeper server that
    /// sent the event, and that server has already applied the transaction.
    /// </summary>
    private async Task ReadAndPostOutcomeAsync(StoreSession session, WaiterMailbox mailbox, CancellationToken stop)
    {
        try
        {
            LeaseResource resource = mailbox.Request.Resource;
            NodeData? node = (await session.GetDataAsync([resource.Path], Freshness.Session, stop))[0];
            LeaseDocument? document = await leaseStore.Of(resource.Kind).Documents.UpdateCacheAsync(session, resource.Name, node, stop);
            mailbox.PostOutcomeFrom(document ?? LeaseDocument.Empty);
        }
        catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
        {
            await ResynchronizeAsync(mailbox);
        }
    }

    /// <summary>Updates a waiter that still refers to an earlier session of this instance.</summary>
    private static LeaseDocument Rebind(LeaseDocument document, string node, string session)
    {
        bool isOutdated = document.WaiterOf(node) is { } stored && stored.Session != session;
        return isOutdated ? document.UpdateWaiter(node, waiter => waiter with { Session = session }) : document;
    }

    private async Task RunAsync(CancellationToken stop)
    {
        StoreSession session = await store.WaitForSessionAsync(stop);
        using PersistentWatch watch = await session.WatchTreeAsync(GrantNotices.FolderOf(options.Root), stop);
        // Create this session's ephemeral znode now, so that the first waiter is not delayed by it.
        await liveness.GetOrCreateOwnIdAsync(store.NewDeadline());
        Interlocked.Increment(ref _watchCount);
        mailboxes.Resynchronize(static _ => true);
        await foreach (WatchEvent report in watch.WithCancellation(stop))
        {
            if (report.Type is WatchEventType.Gap or WatchEventType.SessionEnded)
            {
                return;
            }

            string name = LeaseResource.NameOf(report.Path);
            if (report.Type == WatchEventType.NodeCreated && mailboxes.Find(name) is { } mailbox)
            {
                background.Start("reading a grant by another instance", () => ReadAndPostOutcomeAsync(session, mailbox, stop));
            }
            else if (report.Type == WatchEventType.NodeCreated && ExpiryReminders.Parse(options.Root, report.Path) is { } lease)
            {
                expiryTable.Prioritize(lease);
            }
        }
    }
}
