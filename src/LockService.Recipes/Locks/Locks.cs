using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes;

/// <summary>
/// Leased locks, exclusive and shared, for clients that are not connected to ZooKeeper. At most one exclusive holder, or any number of shared ones,
/// for clients that count their lease from the moment they sent the request; a fencing token for all others; waiters are served in arrival order,
/// across instances.
/// </summary>
/// <remarks>
/// 1. One write puts the caller into the lock's queue, or grants the lease at once (<see cref="LeaseQueue"/>). Its transaction is the fencing token.
/// 2. A release, or the end of a lease, grants the next one in the same write, whichever instance it waits at.
/// 3. Renewing writes the lease's own node, and nothing else. Any instance can do all of it.
/// 4. A lease that has not changed for its time is ended on that version, by the instance that observed it.
/// <para><see cref="LeaseDirectory"/> tells the nodes. All changes go through the commit lanes, which find out what became of them (<see cref="GroupCommitters"/>). Lost
/// connection and expired session: waiters keep their places until another instance has seen that theirs is gone. Cancelled caller: it leaves the queue; a grant that came
/// at the same moment is given back, or kept for a repetition under its key.</para>
/// <para>It does not promise that a holder learns in time that it has lost its lease, nor that waiters survive their instance.</para>
/// </remarks>
public sealed class Locks
{
    /// <summary>The most locks of one page of a list.</summary>
    public const int MaxPage = ListPage.MaxLimit;

    private readonly LeaseServices _services;
    private readonly HeldLeases _leases;
    private readonly OpenFeeds<LockEvent> _feeds;

    internal Locks(LeaseServices services, OpenFeeds<LockEvent> feeds)
    {
        _services = services;
        _leases = new HeldLeases(services, LeaseKind.Lock);
        _feeds = feeds;
    }

    /// <summary>Acquires the lock, waiting in arrival order for at most <see cref="AcquireOptions.Wait"/>.</summary>
    /// <param name="name">See <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellation">Leaves the queue; a grant that came at the same moment is given back.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away, or the session that waited was lost. Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">A grant may have happened that is being taken back; it ends after one lease at the latest.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many waiters as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<AcquireResult> AcquireAsync(string name, AcquireOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        return options.LeaseId is null
            ? _leases.AcquireAsync(name, options.Mode, options, cancellation)
            : ReacquireAsync(name, options, cancellation);
    }

    /// <summary>Renews a lease: it lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="ttl">A new TTL, 500 ms to 24 h; null keeps the present one.</param>
    /// <param name="key">Under which key the request may be repeated; null for none. A repetition renews again, to what the first answer said.</param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <returns>The lease, or null if it has ended, was released, or never was.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away. Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">It may have happened.</exception>
    /// <exception cref="IdempotencyMismatchException">The key was used for another request. Nothing was done.</exception>
    /// <exception cref="IdempotencyInProgressException">The same request is being served. Nothing was done for this one.</exception>
    public Task<LockGrant?> RenewAsync(string name, string leaseId, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation) =>
        _leases.RenewAsync(_leases.Find(name, leaseId), new RenewTerms(ttl, MayShorten: true), key, cancellation);

    /// <summary>
    /// Changes the mode of a lock that the caller holds, and renews its lease. From exclusive to shared that is done at once, and nobody has the lock in between. From
    /// shared to exclusive it waits for the other holders, and all who wait for the lock let it pass. In the mode that it has already the lease is only renewed.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <param name="options">The lease, its new mode, and how long to wait for that; besides these count the key and what is known of the caller.</param>
    /// <param name="cancellation">Stops waiting. The lease stays, and has the new mode if it got that at the same moment.</param>
    /// <returns><see cref="AcquireResult.Ended"/> also if the lease ended while the caller waited.</returns>
    /// <inheritdoc cref="AcquireAsync" path="/exception"/>
    public async Task<AcquireResult> ConvertAsync(string name, AcquireOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        if (
            _leases.Find(name, options.LeaseId ?? "") is not { } lease
            || await new LeaseReader(_services).FindAsync(lease, cancellation).ConfigureAwait(false)
                is not
                (_, { Held.Record: var record } seen)
        )
        {
            return new AcquireResult.Ended();
        }

        return record.Mode != options.Mode
            ? await _leases
                .AcquireAsync(
                    name,
                    options.Mode,
                    options with
                    {
                        Owner = record.Owner,
                        Principal = record.Principal,
                        Ttl = TimeSpan.FromMilliseconds(record.TtlMs),
                        Converts = seen,
                    },
                    cancellation
                )
                .ConfigureAwait(false)
            : await _leases.TakeAgainAsync(lease, ttl: null, options.Key, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Ends a lease. Goes on after the caller has left: it wanted the lease to end. Releasing it again is safe; under a key, a repetition is told
    /// that it is released, too.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="reopens">Whether others get the lock at once, although <see cref="AcquireOptions.MinHold"/> is not over.</param>
    /// <returns>False if it had ended before, or never was.</returns>
    /// <inheritdoc cref="RenewAsync" path="/exception"/>
    public Task<bool> ReleaseAsync(string name, string leaseId, KeyedRequest? key, bool reopens = false) =>
        _leases.ReleaseAsync(_leases.Find(name, leaseId), key, reopens: reopens);

    /// <summary>
    /// Ends all present leases on the lock at once, but no hold of a native client, and opens it if it is closed. The holders learn it when they
    /// renew; waiters stay and get the lock in their order. Goes on after the caller has left.
    /// </summary>
    /// <inheritdoc cref="RenewAsync" path="/exception"/>
    public Task ForceReleaseAsync(string name, ForceReleaseOptions options) => _leases.ForceReleaseAsync(name, options);

    /// <summary>Reads the holders of the lock and its waiters. Reflects every change acknowledged before the call.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public Task<LockState> GetAsync(string name, CancellationToken cancellation) =>
        new LeaseReader(_services).ReadAsync(_leases.Resource(name), cancellation);

    /// <summary>
    /// Lists held locks by name, in ordinal order. It contains every lock whose grant was acknowledged before the call; those that come and go
    /// while it is read may be missing. Their waiters are counted, but not described.
    /// </summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="MaxPage"/> locks at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public Task<Page<LockState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation) =>
        new LeaseListing(_services, LeaseKind.Lock).ReadAsync(prefix, after, limit, cancellation);

    /// <summary>Reads who waits for whom: every wait for a lock that began before the call, on any instance, unless it ended meanwhile.</summary>
    /// <param name="isWanted">Which locks to look at, by their names.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public Task<WaitGraph> GetWaitsAsync(Func<string, bool> isWanted, CancellationToken cancellation) =>
        _services.Deadlocks.ReadAsync(isWanted, cancellation);

    /// <summary>Whether the token is that of a present holder of the lock; never that of a waiter.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public Task<bool> VerifyAsync(string name, long fencingToken, CancellationToken cancellation) =>
        new LeaseReader(_services).IsTokenOfHolderAsync(_leases.Resource(name), fencingToken, cancellation);

    /// <summary>Whether the lease is one of this lock that lasts at this moment, be it of this lock alone or of several.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<bool> VerifyAsync(string name, string leaseId, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        return await GetLeaseAsync(leaseId, cancellation).ConfigureAwait(false) is { } lease && lease.Names.Contains(name);
    }

    /// <summary>Reads a lease. Reflects every change acknowledged before the call.</summary>
    /// <returns>Null if it has ended, was released, or never was.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<LeaseState?> GetLeaseAsync(string leaseId, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(leaseId);
        return
            Lease.Parse(_services.Options.Root, leaseId) is { } lease
            && await new LeaseReader(_services).FindAsync(lease, cancellation).ConfigureAwait(false)
                is (var holder, { Held.Record: var record })
            ? new LeaseState(lease.Resource.Name, holder, TimeSpan.FromMilliseconds(record.TtlMs))
            {
                Kind = lease.Resource.Kind.Name,
                Locks = record.Locks,
            }
            : null;
    }

    /// <summary>
    /// Finds the lease of a holder by a text of its metadata, for holders whose protocol has no lease ids. All who may read the lock see that text: it
    /// names the holder, and proves nothing more.
    /// </summary>
    /// <param name="name">The lock.</param>
    /// <param name="key">Under which name the metadata has the text.</param>
    /// <param name="text">The text.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>Null if no holder has this text at this moment.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<FoundLease?> FindLeaseAsync(string name, string key, string text, CancellationToken cancellation)
    {
        LeaseResource resource = _leases.Resource(name);
        LeaseQueue queue = await _services.Of(LeaseKind.Lock).ReadAsync(name, cancellation).ConfigureAwait(false);
        foreach (Holder holder in queue.Holders.Where(one => Lease.IsNode(one.Node)))
        {
            var lease = new Lease(resource, holder.Node);
            if (
                await new LeaseReader(_services).FindAsync(lease, cancellation).ConfigureAwait(false)
                    is (var found, { Held.Record: var record })
                && record.Metadata?.GetValueOrDefault(key) == text
            )
            {
                return new FoundLease(lease.Id, found, record.Principal);
            }
        }

        return null;
    }

    /// <summary>Opens a stream of what happens to the lock; dispose it to stop.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<LockEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellation)
    {
        return new Subscription<LockEvent>(
            _services,
            await ListenAsync(_leases.Resource(name), cancellation).ConfigureAwait(false),
            async token => new LockEvent(LockEventType.Resync, name) { State = await GetAsync(name, token).ConfigureAwait(false) },
            lastEventId
        );
    }

    /// <summary>
    /// Opens a stream of what its holder must know of a lease: <see cref="LockEventType.ExpiringSoon"/>, and how it ended, which is the last event.
    /// If the instance could not see how it ended, that is told as <see cref="LockEventType.Expired"/>. Dispose it to stop.
    /// </summary>
    /// <returns>Null if the lease has ended, was released, or never was.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<LockEvent>?> ListenToLeaseAsync(string leaseId, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(leaseId);
        if (Lease.Parse(_services.Options.Root, leaseId) is not { Resource: var resource, Node: var node })
        {
            return null;
        }

        OpenFeeds<LockEvent>.Listener listener = await ListenAsync(resource, cancellation).ConfigureAwait(false);
        // From before the look: an end that comes while the lease is looked up must not be missed.
        string from = listener.Feed.Log.IdOf(listener.Feed.Log.End);
        try
        {
            if (await GetLeaseAsync(leaseId, cancellation).ConfigureAwait(false) is not null)
            {
                return new Subscription<LockEvent>(_services, listener, PresentAsync, from)
                {
                    IsWanted = next =>
                        next.IsResync ? next.Lease is null : next.Lease == node && (IsEnd(next) || next.Type == LockEventType.ExpiringSoon),
                    IsLast = IsEnd,
                };
            }
        }
        catch
        {
            listener.Dispose();
            throw;
        }

        listener.Dispose();
        return null;

        static bool IsEnd(LockEvent next) => next.Type is LockEventType.Released or LockEventType.Expired or LockEventType.Broken;

        async Task<LockEvent?> PresentAsync(CancellationToken token) =>
            await GetLeaseAsync(leaseId, token).ConfigureAwait(false) is null ? new LockEvent(LockEventType.Expired, resource.Name) : null;
    }

    /// <summary>Renews the lease of a holder that acquires its lock again.</summary>
    private async Task<AcquireResult> ReacquireAsync(string name, AcquireOptions options, CancellationToken cancellation)
    {
        Lease? lease = _leases.Find(name, options.LeaseId!);
        if (
            lease is not null
            && await new LeaseReader(_services).FindAsync(lease, cancellation).ConfigureAwait(false) is (var holder, _)
            && holder.Mode != options.Mode
        )
        {
            return new AcquireResult.OtherMode(holder.Mode);
        }

        return await _leases.TakeAgainAsync(lease, options.Ttl, options.Key, cancellation).ConfigureAwait(false);
    }

    private Task<OpenFeeds<LockEvent>.Listener> ListenAsync(LeaseResource resource, CancellationToken cancellation) =>
        _feeds.ListenAsync(resource.Path, () => new LeaseFeed<LockEvent>(_services, resource, next => next), cancellation);
}
