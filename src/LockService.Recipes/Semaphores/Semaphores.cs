using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Semaphores: leases on permits, of which there are never more out than the limit, and pools, whose leases say which members are theirs alone. Callers are
/// served in arrival order, across instances, and no small request overtakes a large one.
/// </summary>
/// <remarks>
/// A semaphore is a lock (<see cref="Locks"/>) whose queue also says how many permits there are, or which. All that is promised of leases on locks holds.
/// 1. A waiter has its turn when it fits beside the holders and has nobody before it who does not (<see cref="LeaseQueue"/>).
/// 2. Whoever changes the limit changes the queue: so it holds for all grants from that moment on.
/// <para>It does not promise tokens that rise from one holder to the next: holders that were granted permits in one transaction have the same one. Those of one
/// member of a pool do rise.</para>
/// </remarks>
public sealed class Semaphores
{
    private readonly LeaseServices _services;
    private readonly HeldLeases _leases;
    private readonly OpenFeeds<SemaphoreEvent> _feeds;

    internal Semaphores(LeaseServices services, OpenFeeds<SemaphoreEvent> feeds)
    {
        _services = services;
        _leases = new HeldLeases(services, LeaseKind.Semaphore);
        _feeds = feeds;
    }

    /// <summary>
    /// Sets how many permits there are, or which, on a condition. Who holds some keeps them; if there are fewer now, none is granted until enough came back,
    /// and who waits for more than there are is refused.
    /// </summary>
    /// <param name="name">The semaphore; see <see cref="ResourceName"/>.</param>
    /// <param name="settings">How many, or which.</param>
    /// <param name="condition">What must hold for it, of what somebody has set before.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>The semaphore after it, with these settings whatever others have set since; null if the condition did not hold and nothing was changed.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public async Task<SemaphoreState?> SetAsync(
        string name,
        SemaphoreSettings settings,
        StateCondition condition,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentNullException.ThrowIfNull(condition);
        settings.ThrowIfInvalid();
        LeaseResource resource = _leases.Resource(name);
        (LeaseQueue Queue, long SetBy)? after = await _services
            .Keyed.RunAsync<(LeaseQueue, long)?>(
                key,
                async (record, deadline) =>
                {
                    await _services.Shares.RequireRoomAsync(StoreAccount.Current, isNew: false).ConfigureAwait(false);
                    LeaseQueue? next = null;
                    DocumentAnswer<bool> written = await _services
                        .ChangeOneAsync(
                            resource,
                            queue =>
                                next = Holds(condition, queue)
                                    ? queue.SetLimit(new PermitLimit(settings.Limit, settings.Members, IsSet: true)).Advance()
                                    : null,
                            deadline,
                            record,
                            endsWrite: true
                        )
                        .ConfigureAwait(false);
                    return next is null ? null : (next, written.Zxid);
                },
                async (outcome, _) =>
                    (
                        (
                            await _services.Of(LeaseKind.Semaphore).ReadAsync(name, CancellationToken.None).ConfigureAwait(false),
                            outcome.Stat.CreatedZxid
                        ),
                        true
                    )
            )
            .ConfigureAwait(false);
        if (after is not var (queue, setBy))
        {
            return null;
        }

        try
        {
            // Somebody may have set something else since. The answer, also that to a repetition, has what this request has set.
            LockState present = await new LeaseReader(_services)
                .DescribeAsync(resource, queue, withWaiters: true, cancellation)
                .ConfigureAwait(false);
            return SemaphoreState.Of(present) with
            {
                Version = setBy,
                Limit = settings.Limit,
                Members = settings.Members,
                Available = Math.Max(0, settings.Limit - present.Held),
            };
        }
        catch (StoreUnavailableException e)
        {
            // That would say that nothing was done.
            throw new EffectUnknownException("The semaphore was set, but could not be read.", e);
        }
    }

    /// <summary>Acquires permits, waiting in arrival order for at most <see cref="PermitOptions.Wait"/>.</summary>
    /// <param name="name">The semaphore; see <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellation">Leaves the queue; a grant that came at the same moment is given back.</param>
    /// <inheritdoc cref="Locks.AcquireAsync" path="/exception"/>
    public async Task<PermitResult> AcquireAsync(string name, PermitOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Permits, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Permits, options.Limit ?? SemaphoreSettings.MaxLimit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Limit ?? 1, SemaphoreSettings.MaxLimit);
        var asked = new AcquireOptions
        {
            Owner = options.Owner,
            Principal = options.Principal,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Priority = options.Priority,
            Metadata = options.Metadata,
            Key = options.Key,
            Liveness = options.Liveness,
            Permits = options.Permits,
            Limit = options.Limit,
        };
        asked.ThrowIfInvalid();
        AcquireResult result = await (
            options.LeaseId is { } own
                ? _leases.TakeAgainAsync(_leases.Find(name, own), options.Ttl, options.Key, cancellation)
                : _leases.AcquireAsync(name, LockMode.Exclusive, asked, cancellation)
        ).ConfigureAwait(false);
        return result switch
        {
            AcquireResult.Granted(var grant) => new PermitResult.Granted(PermitGrant.Of(grant)),
            AcquireResult.Held held => new PermitResult.NoPermits(SemaphoreState.Of(held.States[0]), held.RetryAfter),
            AcquireResult.Misfit { Limit: null } => new PermitResult.NotFound(),
            AcquireResult.Misfit { Limit: { } limit, HasWaited: var hasWaited } => new PermitResult.Misfit(
                limit,
                IsTooMany: !hasWaited && (options.Limit ?? limit) == limit
            ),
            _ => new PermitResult.Ended(),
        };
    }

    /// <summary>Renews a lease on permits: it lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="name">The semaphore.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="ttl">A new TTL, 500 ms to 24 h; null keeps the present one.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <returns>The lease, or null if it has ended, was released, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public async Task<PermitGrant?> RenewAsync(
        string name,
        string leaseId,
        TimeSpan? ttl,
        KeyedRequest? key,
        CancellationToken cancellation
    ) =>
        await _leases
            .RenewAsync(_leases.Find(name, leaseId), new RenewTerms(ttl, MayShorten: true), key, cancellation)
            .ConfigureAwait(false)
            is { } grant
            ? PermitGrant.Of(grant)
            : null;

    /// <summary>Gives permits back. Goes on after the caller has left.</summary>
    /// <returns>False if the lease had ended before, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<bool> ReleaseAsync(string name, string leaseId, KeyedRequest? key) =>
        _leases.ReleaseAsync(_leases.Find(name, leaseId), key);

    /// <summary>Reads a semaphore. Reflects every change acknowledged before the call.</summary>
    /// <returns>Null if nobody has set it and nobody uses it.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<SemaphoreState?> GetAsync(string name, CancellationToken cancellation) =>
        await ReadAsync(name, cancellation).ConfigureAwait(false) is { Limit: > 0 } state ? state : null;

    /// <summary>Lists semaphores by name, in ordinal order: those that somebody has set, and those that are in use.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="ListPage.MaxLimit"/> semaphores at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<SemaphoreState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        Page<LockState> page = await new LeaseListing(_services, LeaseKind.Semaphore, withWaiters: true)
            .ReadAsync(prefix, after, limit, cancellation)
            .ConfigureAwait(false);
        return new Page<SemaphoreState>([.. page.Items.Select(SemaphoreState.Of)], page.Next);
    }

    /// <summary>
    /// Removes a semaphore, on a condition. If somebody uses it, that is refused, or all leases on its permits end at once, and who waits is told that there is
    /// none any more. One that nobody has set, but that is in use, only loses its holders.
    /// </summary>
    /// <param name="name">The semaphore.</param>
    /// <param name="force">Who removes it although somebody uses it, and why, for the log; null not to do so.</param>
    /// <param name="condition">What must hold for it, of what somebody has set.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<RemoveResult> RemoveAsync(string name, ForceReleaseOptions? force, StateCondition condition, KeyedRequest? key)
    {
        ArgumentNullException.ThrowIfNull(condition);
        force?.ThrowIfInvalid();
        LeaseResource resource = _leases.Resource(name);
        return _services.Keyed.RunAsync(
            key?.Ending(),
            async (record, deadline) =>
            {
                var result = RemoveResult.NotFound;
                bool isUsed = false;
                await _services
                    .ChangeOneAsync(
                        resource,
                        queue =>
                        {
                            isUsed = queue.Holders.Length + queue.Waiters.Length > 0;
                            result =
                                !Holds(condition, queue)
                                    ? (queue.Limit is { IsSet: true } ? RemoveResult.ConditionFailed : RemoveResult.NotFound)
                                : queue.IsVacant ? RemoveResult.NotFound
                                : isUsed && force is null ? RemoveResult.InUse
                                : RemoveResult.Removed;
                            // Who holds permits keeps them until the next step; who waits is told that there is no semaphore any more.
                            return result == RemoveResult.Removed ? queue.SetLimit(null) : null;
                        },
                        deadline,
                        record,
                        isProvisional: () => isUsed
                    )
                    .ConfigureAwait(false);
                if (result == RemoveResult.Removed && isUsed && record is null or { IsDone: true })
                {
                    // The record comes with the end of the leases.
                    record?.Reset();
                    await new ForceRelease(_services, resource, force!, record)
                        .RunAsync(deadline)
                        .AfterEffectAsync("The semaphore was removed, but its leases could not be ended.")
                        .ConfigureAwait(false);
                }

                return result;
            },
            _ => RemoveResult.Removed
        );
    }

    /// <summary>Opens a stream of what happens to the semaphore; dispose it to stop.</summary>
    /// <param name="name">The semaphore.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<SemaphoreEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellation)
    {
        LeaseResource resource = _leases.Resource(name);
        return new Subscription<SemaphoreEvent>(
            _services,
            await _feeds
                .ListenAsync(resource.Path, () => new LeaseFeed<SemaphoreEvent>(_services, resource, SemaphoreEvent.Of), cancellation)
                .ConfigureAwait(false),
            async token => new SemaphoreEvent(LockEventType.Resync, name) { State = await ReadAsync(name, token).ConfigureAwait(false) },
            lastEventId
        );
    }

    /// <summary>Whether a condition holds for what somebody has set. What its first user wanted is not set.</summary>
    private static bool Holds(StateCondition condition, LeaseQueue queue) =>
        queue.Limit is { IsSet: true, SetBy: var version }
            ? condition.HoldsFor(true, version == 0 ? null : version)
            : condition.HoldsFor(false, null);

    /// <summary>One that nobody has set and nobody uses has a limit of 0.</summary>
    private async Task<SemaphoreState> ReadAsync(string name, CancellationToken cancellation) =>
        SemaphoreState.Of(await new LeaseReader(_services).ReadAsync(_leases.Resource(name), cancellation).ConfigureAwait(false));
}

/// <summary>What an acquisition of permits asks for.</summary>
public sealed record PermitOptions
{
    /// <summary>How many permits, all or none. Default 1, range 1 to <see cref="SemaphoreSettings.MaxLimit"/>.</summary>
    public int Permits { get; init; } = 1;

    /// <summary>
    /// How many permits there are. Default: none is named. Range 1 to <see cref="SemaphoreSettings.MaxLimit"/>. Makes the semaphore if there is none, for as
    /// long as anybody uses it; if there is one with another limit, the request is refused.
    /// </summary>
    public int? Limit { get; init; }

    /// <summary>The lease. Default 30 s, range 500 ms to 24 h. Short: a pause of the holder loses the permits. Long: a crashed holder keeps them.</summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The lease that the caller has already, and wants back: renewed for <see cref="Ttl"/>, but never to less than it has. No further permits are taken.
    /// Default: none. All other options but the key do not count then.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to wait in the queue. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>The highest is served first. Default 0, range 0 to 9; see <see cref="AcquireOptions.Priority"/>.</summary>
    public int Priority { get; init; }

    /// <summary>The caller's name, for people to read. 1 to 200 characters.</summary>
    public required string Owner { get; init; }

    /// <summary>Who the caller has proved to be, which its lease keeps. Default null: nobody has to say who they are.</summary>
    public string? Principal { get; init; }

    /// <summary>Anything the owner wants others to see. Default empty, at most 4 KiB of names and values.</summary>
    public IReadOnlyDictionary<string, string> Metadata { get; init; } = new Dictionary<string, string>();

    /// <summary>Under which key the request may be repeated. Default none. A repetition is told of the same lease, made to last as if it were new.</summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>Whether the caller is still there while it waits. Default: it is until it cancels.</summary>
    public CallerLiveness? Liveness { get; init; }
}

/// <summary>
/// The answer to an acquisition of permits: <see cref="Granted"/>, <see cref="NoPermits"/>, <see cref="Misfit"/>, <see cref="NotFound"/> or <see cref="Ended"/>.
/// </summary>
public abstract record PermitResult
{
    private PermitResult() { }

    /// <summary>The caller holds the permits.</summary>
    /// <param name="Grant">The lease.</param>
    public sealed record Granted(PermitGrant Grant) : PermitResult;

    /// <summary>There were not enough free ones in time. The caller holds none, and has left the queue.</summary>
    /// <param name="State">The holders, and how many callers wait.</param>
    /// <param name="RetryAfter">When trying again may make sense: the shortest time left of any holder, 5 s at most.</param>
    public sealed record NoPermits(SemaphoreState State, TimeSpan RetryAfter) : PermitResult;

    /// <summary>There are other permits than the caller wanted or needs, whoever holds them.</summary>
    /// <param name="Limit">How many there are.</param>
    /// <param name="IsTooMany">Whether the caller asked for more than that; false if it named another limit, or if there were enough when it came.</param>
    public sealed record Misfit(int Limit, bool IsTooMany) : PermitResult;

    /// <summary>There is no such semaphore, and the caller named no limit for it; or it was removed while the caller waited.</summary>
    public sealed record NotFound : PermitResult;

    /// <summary>The lease was granted to an earlier request under the same key, or named by the caller as its own, and has ended.</summary>
    public sealed record Ended : PermitResult;
}

/// <summary>A lease on permits.</summary>
/// <param name="Name">The semaphore.</param>
/// <param name="Permits">How many.</param>
/// <param name="Members">Of a pool, which members; null for any other semaphore.</param>
/// <param name="LeaseId">The secret that renews and releases it.</param>
/// <param name="FencingToken">Rises with every grant of one member of a pool.</param>
/// <param name="Owner">As given.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">Time from the call to the sending of the grant to ZooKeeper; zero for a renewal.</param>
/// <param name="AcquiredAt">Wall clock of the instance that granted it, for people to read.</param>
/// <param name="ExpiresAt">Wall clock of this instance, for people to read.</param>
public sealed record PermitGrant(
    string Name,
    int Permits,
    IReadOnlyList<string>? Members,
    string LeaseId,
    long FencingToken,
    string Owner,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset AcquiredAt,
    DateTimeOffset ExpiresAt
)
{
    internal static PermitGrant Of(LockGrant grant) =>
        new(
            grant.Name,
            grant.Permits,
            grant.PoolMembers,
            grant.LeaseId,
            grant.FencingToken,
            grant.Owner,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
