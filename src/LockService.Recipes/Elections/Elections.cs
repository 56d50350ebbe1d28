using System.Text;
using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;

namespace LockService.Recipes;

/// <summary>
/// Elections: one of many candidates leads, for as long as it renews its lease, and has a value that all can see. Every leader has a higher term than
/// all leaders before it; the term is its fencing token.
/// </summary>
/// <remarks>
/// An election is an exclusive lock (<see cref="Locks"/>), and all that is promised of locks holds. Besides:
/// 1. What a leader proclaims is in the queue, and not in its lease: so it does not renew that.
/// 2. A leader that resigns may name a candidate, who is granted the lease in the same write, before those who came earlier.
/// <para>It does not promise that a leader learns in time that it has lost its lease: whatever it commands must compare terms.</para>
/// </remarks>
public sealed class Elections
{
    /// <summary>The most bytes of a value as JSON in UTF-8.</summary>
    public const int MaxValueBytes = 4096;

    private readonly LeaseServices _services;
    private readonly HeldLeases _leases;
    private readonly OpenFeeds<ElectionEvent> _feeds;

    internal Elections(LeaseServices services, OpenFeeds<ElectionEvent> feeds)
    {
        _services = services;
        _leases = new HeldLeases(services, LeaseKind.Election);
        _feeds = feeds;
    }

    /// <summary>Stands as a candidate, in arrival order, for at most <see cref="CampaignOptions.Wait"/>. A candidate that campaigns twice stands twice.</summary>
    /// <param name="name">The election; see <see cref="ResourceName"/>.</param>
    /// <param name="options">What is asked for.</param>
    /// <param name="cancellation">Stands no longer; an election that came at the same moment is given back.</param>
    /// <inheritdoc cref="Locks.AcquireAsync" path="/exception"/>
    public async Task<CampaignResult> CampaignAsync(string name, CampaignOptions options, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(options);
        ResourceName.ThrowIfInvalid(options.Candidate);
        ThrowIfTooLarge(options.Value);
        var asked = new AcquireOptions
        {
            Owner = options.Candidate,
            Principal = options.Principal,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Priority = options.Priority,
            Key = options.Key,
            Liveness = options.Liveness,
            Value = Encoding.UTF8.GetString(options.Value.Span),
        };
        asked.ThrowIfInvalid();
        if (options.LeaseId is { } leaseId)
        {
            return await LeadOnAsync(_leases.Find(name, leaseId), asked).ConfigureAwait(false) is { } leading
                ? new CampaignResult.Elected(Leadership.Of(leading, asked.Value))
                : new CampaignResult.Ended();
        }

        return await _leases.AcquireAsync(name, LockMode.Exclusive, asked, cancellation).ConfigureAwait(false) switch
        {
            AcquireResult.Granted(var grant) => new CampaignResult.Elected(
                await WithValueAsync(grant, asked.Key is { Replayed: true } ? null : asked.Value).ConfigureAwait(false)
            ),
            AcquireResult.Held held => new CampaignResult.NotElected(ElectionState.Of(held.States[0]).Leader, held.RetryAfter),
            _ => new CampaignResult.Ended(),
        };
    }

    /// <summary>Renews the leader's lease: it lasts its TTL from the moment this request was sent, at least.</summary>
    /// <param name="name">The election.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="ttl">A new TTL, 500 ms to 24 h; null keeps the present one.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer.</param>
    /// <returns>The lease, or null if it has ended, was given back, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public async Task<Leadership?> RenewAsync(string name, string leaseId, TimeSpan? ttl, KeyedRequest? key, CancellationToken cancellation)
    {
        LockGrant? grant = await _leases
            .RenewAsync(_leases.Find(name, leaseId), new RenewTerms(ttl, MayShorten: true), key, cancellation)
            .ConfigureAwait(false);
        return grant is null ? null : await WithValueAsync(grant, value: null).ConfigureAwait(false);
    }

    /// <summary>Changes the leader's value. Does not renew its lease.</summary>
    /// <param name="name">The election.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="value">Any JSON, <see cref="MaxValueBytes"/> at most.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Gives up waiting for the answer; the value may be changed all the same.</param>
    /// <returns>The lease, or null if it has ended, was given back, or never was: nothing was changed.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<Leadership?> ProclaimAsync(
        string name,
        string leaseId,
        ReadOnlyMemory<byte> value,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ThrowIfTooLarge(value);
        Lease? lease = _leases.Find(name, leaseId);
        string text = Encoding.UTF8.GetString(value.Span);
        return _services.Keyed.RunAsync(
            key,
            async (record, deadline) =>
            {
                bool leads = false;
                await (
                    lease is null
                        ? Task.CompletedTask
                        : _services.ChangeOneAsync(
                            lease.Resource,
                            queue => (leads = queue.HolderOf(lease.Node) is not null) ? queue with { Value = text } : null,
                            deadline,
                            record
                        )
                ).ConfigureAwait(false);
                try
                {
                    return leads && await ReadAsync(lease!).ConfigureAwait(false) is { } leading ? leading with { Value = value } : null;
                }
                catch (StoreUnavailableException e)
                {
                    // That would say that nothing was done.
                    throw new EffectUnknownException("The value was changed, but the lease could not be read.", e);
                }
            },
            async (_, _) =>
            {
                Leadership? leading = lease is null ? null : await ReadAsync(lease).ConfigureAwait(false);
                return (leading, leading is not null);
            }
        );
    }

    /// <summary>Ends the leader's lease. Goes on after the caller has left.</summary>
    /// <param name="name">The election.</param>
    /// <param name="leaseId">The lease.</param>
    /// <param name="successor">The candidate that is to lead next, if it stands; otherwise, or if null, the first in the queue is next.</param>
    /// <param name="key">Under which key the request may be repeated; null for none. A repetition is told that it was done, too.</param>
    /// <param name="principal">Who the caller has proved to be; null if nobody has to. Any candidate can choose any name: one of the caller's own comes first.</param>
    /// <returns>False if it had ended before, or never was.</returns>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task<bool> ResignAsync(string name, string leaseId, string? successor, KeyedRequest? key, string? principal = null)
    {
        // One of the caller's own comes first.
        return _leases.ReleaseAsync(
            _leases.Find(name, leaseId),
            key,
            successor is null
                ? null
                : queue =>
                    queue.Name(one => one.Lease.Owner == successor && one.Lease.Principal == principal, one => one.Lease.Owner == successor)
        );
    }

    /// <summary>Ends the lease of the present leader, whoever it is, who learns it when they renew. The next candidate leads. Goes on after the caller has left.</summary>
    /// <inheritdoc cref="Locks.RenewAsync" path="/exception"/>
    public Task DeposeAsync(string name, ForceReleaseOptions options) => _leases.ForceReleaseAsync(name, options);

    /// <summary>Reads the leader and the candidates. Reflects every change acknowledged before the call.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    public async Task<ElectionState> GetAsync(string name, CancellationToken cancellation) =>
        ElectionState.Of(await new LeaseReader(_services).ReadAsync(_leases.Resource(name), cancellation).ConfigureAwait(false));

    /// <summary>The same once there is a leader of a later term, or when the time is over.</summary>
    /// <param name="name">The election.</param>
    /// <param name="after">The term that the leader's must be above.</param>
    /// <param name="wait">How long to wait for that.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many listeners as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public Task<ElectionState> WaitForLeaderAsync(string name, long after, TimeSpan wait, CancellationToken cancellation)
    {
        LeaseResource resource = _leases.Resource(name);
        return _feeds.WaitUntilAsync(
            resource.Path,
            () => NewFeed(resource),
            token => GetAsync(name, token),
            state => state.Leader?.Term > after,
            wait,
            cancellation
        );
    }

    /// <summary>Lists elections that have a leader, by name, in ordinal order.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="ListPage.MaxLimit"/> elections at most.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<ElectionState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellation)
    {
        Page<LockState> page = await new LeaseListing(_services, LeaseKind.Election, withWaiters: true)
            .ReadAsync(prefix, after, limit, cancellation)
            .ConfigureAwait(false);
        return new Page<ElectionState>([.. page.Items.Select(ElectionState.Of)], page.Next);
    }

    /// <summary>Opens a stream of what happens in the election; dispose it to stop.</summary>
    /// <param name="name">The election.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<ElectionEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellation)
    {
        LeaseResource resource = _leases.Resource(name);
        return new Subscription<ElectionEvent>(
            _services,
            await _feeds.ListenAsync(resource.Path, () => NewFeed(resource), cancellation).ConfigureAwait(false),
            async token => new ElectionEvent(ElectionEventType.Resync, name) { State = await GetAsync(name, token).ConfigureAwait(false) },
            lastEventId
        );
    }

    private LeaseFeed<ElectionEvent> NewFeed(LeaseResource resource) => new(_services, resource, ElectionEvent.Of);

    private static void ThrowIfTooLarge(ReadOnlyMemory<byte> value) =>
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, MaxValueBytes, nameof(value));

    /// <summary>Renews the lease of a leader that comes again, and gives it another value.</summary>
    /// <returns>Null if it leads no more.</returns>
    private Task<LockGrant?> LeadOnAsync(Lease? lease, AcquireOptions asked) => _leases.GrantAsync(asked.Key, async (record, deadline) =>
        {
            bool leads = false;
            await (
                lease is null
                    ? Task.CompletedTask
                    : _services.ChangeOneAsync(
                        lease.Resource,
                        queue => (leads = queue.HolderOf(lease.Node) is not null) ? queue with { Value = asked.Value } : null,
                        deadline
                    )
            ).ConfigureAwait(false);
            return leads
                ? await new Renewal(_services, lease!, new RenewTerms(asked.Ttl, MayShorten: false) { IsTakenAgain = true }, record)
                    .RunAsync(deadline, CancellationToken.None)
                    .AfterEffectAsync("The value was changed, but the lease could not be renewed.")
                    .ConfigureAwait(false)
                : null;
        });

    /// <summary>The lease with its value, which is read unless it is known.</summary>
    private async Task<Leadership> WithValueAsync(LockGrant grant, string? value)
    {
        try
        {
            return value is not null ? Leadership.Of(grant, value)
                : await ReadAsync(Lease.Parse(_services.Options.Root, grant.LeaseId)!).ConfigureAwait(false) is { } leading
                    ? Leadership.Of(grant, Encoding.UTF8.GetString(leading.Value.Span))
                : Leadership.Of(grant, value: null);
        }
        catch (StoreUnavailableException e)
        {
            // That would say that nothing was done.
            throw new EffectUnknownException("The lease was renewed, but the leader's value could not be read.", e);
        }
    }

    /// <summary>The lease as it is; null if it has ended.</summary>
    private async Task<Leadership?> ReadAsync(Lease lease)
    {
        if (
            await new LeaseReader(_services).FindAsync(lease, CancellationToken.None).ConfigureAwait(false)
            is not
            (var leader, { Held: var held })
        )
        {
            return null;
        }

        DateTimeOffset expiresAt = _services.Clock.GetUtcNow() + (leader.Remaining ?? TimeSpan.Zero);
        return Leadership.Of(
            lease.ToGrant(held.Record, held.Token, TimeSpan.FromMilliseconds(held.Record.TtlMs), TimeSpan.Zero, expiresAt),
            await ReadValueAsync(lease).ConfigureAwait(false) ?? held.Record.Value
        );
    }

    /// <summary>What a leader has proclaimed; null if that is what it came with.</summary>
    private async Task<string?> ReadValueAsync(Lease lease) =>
        await _services.Of(LeaseKind.Election).ReadAsync(lease.Resource.Name, CancellationToken.None).ConfigureAwait(false)
            is { Value: var value } queue
        && queue.HolderOf(lease.Node) is not null
            ? value
            : null;
}

/// <summary>What a campaign asks for.</summary>
public sealed record CampaignOptions
{
    /// <summary>The candidate's name; see <see cref="ResourceName"/>.</summary>
    public required string Candidate { get; init; }

    /// <summary>Who the caller has proved to be, which its lease keeps. Default null: nobody has to say who they are.</summary>
    public string? Principal { get; init; }

    /// <summary>What all can see of the candidate while it leads: any JSON, <see cref="Elections.MaxValueBytes"/> at most. Default null.</summary>
    public ReadOnlyMemory<byte> Value { get; init; } = "null"u8.ToArray();

    /// <summary>
    /// The leader's lease. Default 30 s, range 500 ms to 24 h. Short: a pause loses leadership. Long: after a crash there is no leader for as long.
    /// </summary>
    public TimeSpan Ttl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The lease of a leader that comes again, after a restart for instance: it leads on at once with its new value, for <see cref="Ttl"/> but never less than it has.
    /// Default: none. Who stands, and for how long, does not count then.
    /// </summary>
    public string? LeaseId { get; init; }

    /// <summary>How long to stand. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>The highest is served first. Default 0, range 0 to 9; see <see cref="AcquireOptions.Priority"/>.</summary>
    public int Priority { get; init; }

    /// <summary>Under which key the request may be repeated. Default none. A repetition is told of the same lease, made to last as if it were new.</summary>
    public KeyedRequest? Key { get; init; }

    /// <summary>Whether the caller is still there while it waits. Default: it is until it cancels.</summary>
    public CallerLiveness? Liveness { get; init; }
}

/// <summary>The answer to a campaign: <see cref="Elected"/>, <see cref="NotElected"/> or <see cref="Ended"/>.</summary>
public abstract record CampaignResult
{
    private CampaignResult() { }

    /// <summary>The candidate leads.</summary>
    /// <param name="Leadership">The lease.</param>
    public sealed record Elected(Leadership Leadership) : CampaignResult;

    /// <summary>The candidate was not elected in time. It never led, and stands no longer.</summary>
    /// <param name="Leader">The leader; null if there was none at that moment.</param>
    /// <param name="RetryAfter">When trying again may make sense.</param>
    public sealed record NotElected(ElectionLeader? Leader, TimeSpan RetryAfter) : CampaignResult;

    /// <summary>The lease was granted to an earlier request under the same key, or named by the candidate as its own, and has ended.</summary>
    public sealed record Ended : CampaignResult;
}

/// <summary>A leader's lease.</summary>
/// <param name="Name">The election.</param>
/// <param name="Candidate">The leader's name.</param>
/// <param name="Value">What all can see of it, as JSON.</param>
/// <param name="Term">Rises with every leader; also its fencing token.</param>
/// <param name="LeaseId">The secret that renews and gives back the lease.</param>
/// <param name="Ttl">The lease lasts this long from the moment the request was sent that granted or renewed it, plus <paramref name="Waited"/>.</param>
/// <param name="Waited">Time from the call to the sending of the grant to ZooKeeper; zero for everything but a campaign.</param>
/// <param name="ElectedAt">Wall clock of the instance that granted it, for people to read.</param>
/// <param name="ExpiresAt">Wall clock of this instance, for people to read.</param>
public sealed record Leadership(
    string Name,
    string Candidate,
    ReadOnlyMemory<byte> Value,
    long Term,
    string LeaseId,
    TimeSpan Ttl,
    TimeSpan Waited,
    DateTimeOffset ElectedAt,
    DateTimeOffset ExpiresAt
)
{
    internal static Leadership Of(LockGrant grant, string? value) =>
        new(
            grant.Name,
            grant.Owner,
            Encoding.UTF8.GetBytes(value ?? "null"),
            grant.FencingToken,
            grant.LeaseId,
            grant.Ttl,
            grant.Waited,
            grant.AcquiredAt,
            grant.ExpiresAt
        );
}
