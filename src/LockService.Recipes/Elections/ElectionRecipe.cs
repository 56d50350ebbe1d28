using System.Diagnostics;
using System.Text;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Persistence;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Locks;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.Store.Requests;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Elections;

/// <summary>
/// Leader election. One candidate leads for as long as it renews its lease, and publishes a value such as its address. Each leader has a
/// higher term than all earlier ones; the term is its fencing token.
/// </summary>
/// <remarks>
/// An election is an exclusive lock, with the layout and the guarantees of <see cref="LockRecipe"/>:
/// <code>
/// &lt;root&gt;/elections/&lt;name&gt;           persistent; data = the leader, its proclaimed value and the candidates
/// &lt;root&gt;/elections/&lt;name&gt;/&lt;lease&gt;   persistent; the leader's lease
/// </code>
/// <list type="number">
/// <item>A campaign acquires the lock. The zxid of the grant is the term.</item>
/// <item>Proclaiming changes the leader's published value. It writes the election's document and leaves the lease's znode alone, because
/// any write to that znode would count as a renewal.</item>
/// <item>Resigning releases the lock. The same write elects the first waiting candidate.</item>
/// </list>
/// <para>A paused leader may keep working after its lease has expired. The systems that it controls must therefore reject requests with a
/// lower term than the highest they have seen. The operations follow etcd's election API (campaign, proclaim, resign, observe).</para>
/// </remarks>
internal sealed class ElectionRecipe(
    [FromKeyedServices("election")] LeaseManager leaseManager,
    LeaseFeeds<ElectionEvent> feeds,
    Renewer renewer,
    LeaseStore leaseStore,
    LeaseReader leaseReader,
    IdempotentRequests idempotency,
    TimeProvider clock
)
{
    /// <summary>The maximum size of a value, in bytes of UTF-8 JSON.</summary>
    public const int MaxValueBytes = 4096;

    /// <summary>
    /// Campaigns for leadership, waiting in the queue for at most <see cref="CampaignOptions.Wait"/>. Two campaigns with the same
    /// candidate name are separate entries in the queue.
    /// </summary>
    /// <param name="cancellationToken">
    /// Withdraws the candidacy. A lease that was granted concurrently is released, or kept for a retry if the request has an idempotency
    /// key.
    /// </param>
    /// <inheritdoc cref="LockRecipe.AcquireAsync" path="/exception"/>
    public async Task<CampaignResult> CampaignAsync(string name, CampaignOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        ResourceName.ThrowIfInvalid(options.Candidate);
        ThrowIfTooLarge(options.Value);
        var acquireOptions = new AcquireOptions
        {
            Owner = options.Candidate,
            Principal = options.Principal,
            Ttl = options.Ttl,
            Wait = options.Wait,
            Key = options.Key,
            Liveness = options.Liveness,
            Value = Encoding.UTF8.GetString(options.Value.Span),
        };
        acquireOptions.ThrowIfInvalid();
        if (options.LeaseId is { } leaseId)
        {
            LeaseGrant? leading = await CampaignAgainAsync(leaseManager.ParseId(name, leaseId), acquireOptions);
            return leading is not null
                ? new CampaignResult.Elected(Leadership.Of(leading, acquireOptions.Value))
                : new CampaignResult.Ended();
        }

        AcquireResult result = await leaseManager.AcquireAsync(name, acquireOptions, cancellationToken);
        string? knownValue = acquireOptions.Key is { Replayed: true } ? null : acquireOptions.Value;
        return result switch
        {
            AcquireResult.Granted(var grant) => new CampaignResult.Elected(await WithValueAsync(grant, knownValue)),
            AcquireResult.Held held => new CampaignResult.NotElected(ElectionState.Of(held.State).Leader, held.RetryAfter)
            {
                IsDelayed = held.State.Delays.Count > 0,
            },
            AcquireResult.Ended => new CampaignResult.Ended(),
            AcquireResult.LimitConflict or AcquireResult.OtherMode => throw new UnreachableException("An election has no limit or mode."),
        };
    }

    /// <summary>Renews the leader's lease for at least its TTL, counted from when this request was sent.</summary>
    /// <param name="ttl">500 ms to 24 h. Null or a shorter time keeps the current TTL.</param>
    /// <param name="cancellationToken">Cancels the call, at the latest when its write has ended. The write may still be applied.</param>
    /// <returns>The lease; null if it has ended or never existed.</returns>
    public async Task<Leadership?> RenewAsync(string name, string leaseId, TimeSpan? ttl, CancellationToken cancellationToken)
    {
        LeaseGrant? grant = await leaseManager.RenewAsync(leaseManager.ParseId(name, leaseId), new RenewTerms(ttl), cancellationToken);
        if (grant is null)
        {
            return null;
        }

        return await WithValueAsync(grant, value: null);
    }

    /// <summary>Changes the leader's value. Does not renew its lease.</summary>
    /// <param name="value">Any JSON of at most <see cref="MaxValueBytes"/> bytes.</param>
    /// <param name="cancellationToken">Cancels the request until its first write.</param>
    /// <returns>The lease; null if it has ended or never existed, in which case nothing was changed.</returns>
    public Task<Leadership?> ProclaimAsync(
        string name,
        string leaseId,
        ReadOnlyMemory<byte> value,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        ThrowIfTooLarge(value);
        LeaseId? parsedId = leaseManager.ParseId(name, leaseId);
        string text = Encoding.UTF8.GetString(value.Span);
        return idempotency.RunAsync(
            key,
            async (record, deadline) =>
            {
                if (parsedId is null)
                {
                    return null;
                }

                (bool isChanged, _) = await leaseStore.ChangeAndGrantAsync(
                    parsedId.Resource,
                    document => document.HolderOf(parsedId.Node) is null ? (false, document) : (true, document with { Value = text }),
                    deadline,
                    record,
                    withdrawal: cancellationToken
                );
                if (!isChanged)
                {
                    return null;
                }

                try
                {
                    Leadership? leading = await ReadAsync(parsedId);
                    return leading is null ? null : leading with { Value = value };
                }
                catch (StoreUnavailableException e)
                {
                    // StoreUnavailableException would mean that nothing was changed, but the write has already happened.
                    throw new OutcomeUnknownException("The value was changed, but the lease could not be read.", e);
                }
            },
            async (_, _) =>
            {
                if (parsedId is null)
                {
                    return (null, false);
                }

                Leadership? leading = await ReadAsync(parsedId);
                return (leading, leading is not null);
            }
        );
    }

    /// <summary>Releases the leader's lease, and elects the first waiting candidate. Cannot be cancelled.</summary>
    /// <returns>False if the lease had already ended or never existed.</returns>
    public Task<bool> ResignAsync(string name, string leaseId) => leaseManager.ReleaseAsync(leaseManager.ParseId(name, leaseId));

    /// <summary>
    /// Revokes the current leader's lease, or ends the delay after an earlier revocation. The deposed leader's next renewal fails. The next
    /// candidate is elected when the lease would have expired, unless <see cref="ForceReleaseOptions.HasStopped"/> is set. Can be
    /// cancelled until its first write.
    /// </summary>
    /// <inheritdoc cref="LockRecipe.ForceReleaseAsync" path="/returns|/exception"/>
    public Task<ForceReleaseResult?> DeposeAsync(string name, ForceReleaseOptions options, CancellationToken cancellationToken = default) =>
        leaseManager.ForceReleaseAsync(name, options, cancellationToken);

    /// <summary>Reads the leader and the candidates. The read is linearizable.</summary>
    public async Task<ElectionState> GetAsync(string name, CancellationToken cancellationToken) =>
        ElectionState.Of(await leaseReader.ReadAsync(leaseManager.ResourceNamed(name), cancellationToken));

    /// <summary>Waits until there is a leader with a later term, or until the timeout, and returns the current state.</summary>
    /// <param name="after">The term that the leader's term must exceed.</param>
    /// <param name="wait">The timeout.</param>
    public async Task<ElectionState> WaitForLeaderAsync(string name, long after, TimeSpan wait, CancellationToken cancellationToken)
    {
        return ElectionState.Of(
            await feeds.WaitUntilAsync(leaseManager.ResourceNamed(name), ElectionEvent.Of, HasNewLeader, wait, cancellationToken)
        );

        bool HasNewLeader(LeaseResourceState state) => ElectionState.Of(state).Leader?.Term > after;
    }

    /// <summary>Lists the elections that have a leader or a delay, sorted by name.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="PageRequest.MaxLimit"/>.</param>
    public async Task<Page<ElectionState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        Page<LeaseResourceState> page = await new LeaseListing(leaseStore, leaseReader, LeaseKind.Election, withWaiters: true).ReadAsync(
            prefix,
            after,
            limit,
            cancellationToken
        );
        return page.Select(ElectionState.Of);
    }

    /// <summary>Subscribes to the events of an election. Dispose the subscription to stop.</summary>
    /// <param name="lastEventId">
    /// The id of the last event received, to resume after it if it is still buffered; null to start with the current state.
    /// </param>
    public Task<Subscription<ElectionEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellationToken) =>
        feeds.SubscribeAsync(leaseManager.ResourceNamed(name), ElectionEvent.Of, lastEventId, cancellationToken);

    private static void ThrowIfTooLarge(ReadOnlyMemory<byte> value) =>
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Length, MaxValueBytes, nameof(value));

    /// <summary>Renews the lease of a leader that campaigns again and replaces its value, in one transaction.</summary>
    /// <returns>Null if the lease has ended.</returns>
    private Task<LeaseGrant?> CampaignAgainAsync(LeaseId? leaseId, AcquireOptions acquireOptions)
    {
        var terms = new RenewTerms(acquireOptions.Ttl);
        return leaseManager.GrantAsync(acquireOptions.Key, async (record, deadline) =>
        {
            if (leaseId is null)
            {
                return null;
            }

            return await renewer.RenewWithDocumentChangeAsync(
                leaseId,
                terms.WithRecord(record, leaseId),
                document => document with { Value = acquireOptions.Value },
                deadline
            );
        });
    }

    /// <summary>Combines a grant with the leader's value, which is read if the caller does not supply it.</summary>
    private async Task<Leadership> WithValueAsync(LeaseGrant grant, string? value)
    {
        try
        {
            if (value is null)
            {
                Leadership? leading = await ReadAsync(leaseManager.ParseId(grant.LeaseId)!);
                value = leading is null ? null : Encoding.UTF8.GetString(leading.Value.Span);
            }

            return Leadership.Of(grant, value);
        }
        catch (StoreUnavailableException e)
        {
            // StoreUnavailableException would mean that nothing was changed, but the write has already happened.
            throw new OutcomeUnknownException("The lease was renewed, but the leader's value could not be read.", e);
        }
    }

    /// <summary>Reads the current state of a leader's lease; null if it has ended.</summary>
    private async Task<Leadership?> ReadAsync(LeaseId leaseId)
    {
        if (await leaseReader.FindAsync(leaseId, CancellationToken.None) is not (var leader, { Content: var held }))
        {
            return null;
        }

        DateTimeOffset expiresAt = clock.GetUtcNow() + (leader.Remaining ?? TimeSpan.Zero);
        LeaseGrant grant = leaseId.ToGrant(held.Record, held.Token, TimeSpan.FromMilliseconds(held.Record.TtlMs), TimeSpan.Zero, expiresAt);
        string? value = await ReadValueAsync(leaseId);
        return Leadership.Of(grant, value ?? held.Record.Value);
    }

    /// <summary>The value that the leader last proclaimed; null if it still has the value from its campaign.</summary>
    private async Task<string?> ReadValueAsync(LeaseId leaseId)
    {
        LeaseDocument document = await leaseStore.Of(LeaseKind.Election).ReadAsync(leaseId.Resource.Name, CancellationToken.None);
        return document.HolderOf(leaseId.Node) is null ? null : document.Value;
    }
}
