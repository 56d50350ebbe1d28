using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Holding;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Locks;
using LockService.Store;
using LockService.Store.Feeds;
using LockService.Store.Reads;
using LockService.Store.Requests;
using Microsoft.Extensions.DependencyInjection;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Group membership and partition assignment. A process is a member for as long as it renews its lease. The members can divide a fixed
/// number of partitions among themselves. Each partition has at most one owner, provided that every member counts its lease's TTL from when
/// it sent the join or renewal, and stops working when the TTL has passed. Fencing tokens protect against owners that stall.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/groups/&lt;name&gt;             container; data = "group", followed by the partitions' owners (PartitionAssignment)
/// &lt;root&gt;/groups/&lt;name&gt;/&lt;member&gt;=   persistent; the member znode: data, weight and current lease (MemberRecord)
/// &lt;root&gt;/groups/&lt;name&gt;/&lt;lease&gt;     persistent; the lease znode, as for a lock (LeaseRecord)
/// </code>
/// <list type="number">
/// <item>A join creates the member znode and the lease znode in one transaction. The member znode keeps names unique.</item>
/// <item>A join with the name of an existing member replaces that member's lease and updates its member znode, again in one transaction.
/// So a process that restarts is never seen to leave. The old lease's partitions stay unassigned for one of its TTLs
/// (<see cref="PartitionDelay"/>).</item>
/// <item>A renewal rewrites the lease znode. Leaving, removal and expiry delete both znodes.</item>
/// <item>An assignment request updates the group's znode with a version check. The member gets free partitions up to its proportional
/// number, and any partitions above that number are revoked.</item>
/// <item>A revoked partition becomes free when its owner releases it in a later request, or is no longer a member.</item>
/// <item>A long poll watches the group's znodes, and repeats its read or assignment request after every change.</item>
/// </list>
/// <para>Leases survive a connection loss, a session expiry and the crash of an instance, as with <see cref="LockRecipe"/>. Every
/// assignment response lists all of the member's partitions, so a lost response needs no recovery.</para>
/// <para>Not guaranteed: a member that renews its lease but sends no more assignment requests keeps its partitions.</para>
/// <para>Source: ZooKeeper's group membership recipe, with leases in place of ephemeral znodes. Revoking a partition before reassigning it
/// follows the incremental rebalancing of Kafka's consumer groups (KIP-429 and KIP-848).</para>
/// </remarks>
internal sealed class GroupRecipe(
    [FromKeyedServices("group")] LeaseManager leaseManager,
    JoinRunner joins,
    GroupReader reader,
    GroupPageReader pages,
    GroupWatches watches,
    AssignmentDispatcher assignments,
    ZnodeStore store,
    TimeProvider clock
)
{
    /// <summary>The maximum number of members in a group.</summary>
    public const int MaxMembers = 1_000;

    /// <summary>The maximum partition count of a group.</summary>
    public const int MaxPartitions = 4_096;

    /// <summary>The maximum size of a member's data, in bytes of UTF-8 JSON.</summary>
    public const int MaxDataBytes = 4_096;

    /// <summary>
    /// The number of consecutive conflicts after which <see cref="RemoveAsync"/> backs off. A conflict here means that the member rejoined
    /// with a new lease before its old lease could be released.
    /// </summary>
    private const int ConflictsBeforeBackoff = 4;

    /// <summary>
    /// Joins a group. If a member with this name exists, typically the same process before a restart, its lease is revoked and the caller
    /// takes over its partitions after one TTL of that lease.
    /// </summary>
    /// <param name="cancellationToken">Stops waiting for the result. The join may still be applied; its lease then expires.</param>
    /// <returns>The lease; null if an earlier request with the same idempotency key has joined and its lease has ended.</returns>
    /// <exception cref="GroupFullException">The group has <see cref="MaxMembers"/> members. Nothing was changed.</exception>
    /// <exception cref="NameTakenException">The name belongs to a member that the caller may not replace. Nothing was changed.</exception>
    public async Task<MemberLease?> JoinAsync(string name, JoinOptions options, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        LeaseResource group = leaseManager.ResourceNamed(name);
        LeaseGrant? grant = await leaseManager.GrantAsync(options.Key, (record, deadline) =>
            joins.RunAsync(group, options, record, deadline, cancellationToken)
        );
        return grant is null ? null : MemberLease.Of(grant, GroupListing.GenerationOf(grant.FencingToken, hasMembers: true));
    }

    /// <summary>Renews a member's lease for at least its TTL, counted from when this request was sent.</summary>
    /// <param name="leaseId">The member's lease.</param>
    /// <param name="ttl">500 ms to 24 h. Null or a shorter time keeps the current TTL.</param>
    /// <param name="data">New JSON data for the member, at most <see cref="MaxDataBytes"/> bytes; null keeps the current data.</param>
    /// <param name="key">The idempotency key; null for none. Ignored without <paramref name="data"/>.</param>
    /// <param name="cancellationToken">Cancels the call, at the latest when its write has ended. The write may still be applied.</param>
    /// <returns>The lease; null if it has ended or never existed.</returns>
    public async Task<MemberLease?> RenewAsync(
        string name,
        string leaseId,
        TimeSpan? ttl,
        ReadOnlyMemory<byte>? data,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        LeaseId? parsedId = leaseManager.ParseId(name, leaseId);
        var terms = new RenewTerms(ttl);
        if (parsedId is not null && data is { } newData)
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThan(newData.Length, MaxDataBytes, nameof(data));
            if (await reader.FindMemberAsync(parsedId, cancellationToken) is var (member, stored))
            {
                terms = terms with
                {
                    ExtraOperations = write => stored.AddDataUpdate(write, parsedId.Resource, member, GroupState.ToText(newData)),
                };
            }
            else
            {
                parsedId = null;
            }
        }

        // A late duplicate of a renewal with data could overwrite newer data, so only that kind needs a record.
        LeaseGrant? grant = await leaseManager.GrantAsync(data is null ? null : key?.AsSingleWrite(), (record, _) =>
            leaseManager.RenewAsync(parsedId, parsedId is null ? terms : terms.WithRecord(record, parsedId), cancellationToken)
        );
        if (grant is null)
        {
            return null;
        }

        long generation = await reader.ReadGenerationAsync(grant);
        return MemberLease.Of(grant, generation);
    }

    /// <summary>Leaves a group by releasing the member's lease. Cannot be cancelled.</summary>
    /// <param name="leaseId">The member's lease.</param>
    /// <returns>False if the lease has already ended or never existed.</returns>
    public Task<bool> LeaveAsync(string name, string leaseId) => leaseManager.ReleaseAsync(leaseManager.ParseId(name, leaseId));

    /// <summary>Removes a member by name, which revokes its lease.</summary>
    /// <param name="key">The idempotency key; null for none. A retry of a successful request also returns true.</param>
    /// <param name="fencingTokens">The member's lease must have one of these tokens; null for any lease. The token of the member's delay ends only that delay.</param>
    /// <param name="cancellationToken">Cancels the request until its first write.</param>
    /// <returns>False if there is no such member, or if its lease has another token.</returns>
    /// <remarks>
    /// A removal looks up the member's lease and revokes it, which also deletes the configuration keys that are bound to the lease. The
    /// lookup and the revocation are not atomic. If the member rejoins with a new lease in between, the revocation finds nothing, and the
    /// removal starts again with the new lease.
    /// </remarks>
    public async Task<bool> RemoveAsync(
        string name,
        string member,
        KeyedRequest? key,
        IReadOnlyList<long>? fencingTokens = null,
        CancellationToken cancellationToken = default
    )
    {
        LeaseResource group = leaseManager.ResourceNamed(name);
        ResourceName.ThrowIfInvalid(member);
        Deadline deadline = store.NewDeadline();
        int conflicts = 0;
        LeaseId? leaseId = await reader.FindLeaseAsync(group, member, fencingTokens, deadline);
        while (!deadline.HasPassed(clock))
        {
            cancellationToken.ThrowIfCancellationRequested();

            // Call this even if the member was not found. The request may be a retry of a successful removal, and RevokeAsync then returns
            // the result that was recorded for its idempotency key.
            bool isRemoved = await leaseManager.RevokeAsync(leaseId, key);
            if (isRemoved || leaseId is null)
            {
                return isRemoved;
            }

            conflicts++;
            if (conflicts >= ConflictsBeforeBackoff)
            {
                await ConflictBackoff.WaitAsync(clock);
            }

            LeaseId? current = await reader.FindLeaseAsync(group, member, fencingTokens, deadline);

            // The lease had already ended. If the member has rejoined, try again with its new lease. If the member znode still names the
            // ended lease, that lease was deleted directly in ZooKeeper, and there is nothing to release.
            leaseId = current?.Node == leaseId.Node ? null : current;
        }

        throw StoreUnavailableException.Overtaken();
    }

    /// <summary>Reads a group's members, optionally waiting until a condition is met. The read is linearizable.</summary>
    /// <param name="condition">The condition to wait for, and the timeout.</param>
    /// <returns>The current state, even if the wait timed out before the condition was met.</returns>
    public Task<GroupState> GetAsync(string name, GroupCondition condition, CancellationToken cancellationToken) =>
        watches.GetAsync(leaseManager.ResourceNamed(name), condition, cancellationToken);

    /// <summary>Releases the given partitions, rebalances the member, and returns its partitions. Does not renew the lease.</summary>
    /// <param name="leaseId">The member's lease.</param>
    /// <param name="cancellationToken">Stops waiting for the result. The request may still be applied.</param>
    public async Task<AssignmentResult> AssignAsync(
        string name,
        string leaseId,
        AssignmentOptions options,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        options.ThrowIfInvalid();
        if (leaseManager.ParseId(name, leaseId) is not { } parsedId)
        {
            return new AssignmentResult.Ended();
        }

        return await assignments.AssignAsync(parsedId, options, cancellationToken);
    }

    /// <inheritdoc cref="GroupPageReader.ListAsync"/>
    public Task<Page<GroupState>> ListAsync(string prefix, string after, int limit, CancellationToken cancellationToken) =>
        pages.ListAsync(prefix, after, limit, cancellationToken);

    /// <summary>Subscribes to the membership events of a group. Dispose the subscription to stop.</summary>
    /// <param name="lastEventId">
    /// The id of the last event received, to resume after it if it is still buffered; null to start with the current state.
    /// </param>
    public async Task<Subscription<GroupEvent>> ListenAsync(string name, string? lastEventId, CancellationToken cancellationToken) =>
        await watches.ListenAsync(leaseManager.ResourceNamed(name), lastEventId, cancellationToken);
}
