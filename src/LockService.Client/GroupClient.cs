using System.Runtime.CompilerServices;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Workers;
using LockService.Contracts;
using LockService.Contracts.Preview.Groups;

namespace LockService.Client;

/// <summary>Group membership and partition assignment. Preview: the API may change in a minor release.</summary>
public class GroupClient
{
    private readonly ClientContext? _context;

    /// <summary>Creates an instance without a service, for test doubles that override its methods.</summary>
    protected GroupClient() { }

    internal GroupClient(ClientContext context) => _context = context;

    /// <summary>Joins a group. A process that restarts and joins under the same member name replaces its earlier membership.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="member">The member's name, which must be unique to this process.</param>
    /// <param name="options">The TTL, the weight and the data to publish. The wait does not apply.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>The membership. Dispose it to leave the group.</returns>
    /// <exception cref="LockServiceException">The group is full, or the request failed.</exception>
    public virtual async Task<MemberHandle> JoinAsync(
        string name,
        string member,
        MemberOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        options ??= new MemberOptions();
        JoinRequest Request(long waitMs) =>
            new()
            {
                Member = member,
                Data = options.Data,
                Weight = options.Weight,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
            };
        Granted<MemberLeaseReply>? granted = await Context()
            .Leases.AcquireAsync<JoinRequest, MemberLeaseReply>(
                $"{ResourcePath.Of("groups", name)}/join",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                isTry: false,
                options,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new MemberHandle(Context().Leases, granted!, options.Ttl);
    }

    /// <summary>Reads a group's members.</summary>
    public virtual Task<GroupReply> GetAsync(string name, CancellationToken cancellationToken = default) =>
        Context().Calls.ReadAsync<GroupReply>(ResourcePath.Of("groups", name), cancellationToken);

    /// <summary>Lists the groups that have members, ordered by name.</summary>
    /// <param name="prefix">Lists only names that start with this prefix.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    public virtual ResourceList<GroupReply> ListAsync(string prefix = "", CancellationToken cancellationToken = default) =>
        Context()
            .Calls.ListAsync<GroupListReply, GroupReply>(
                "/v1/groups",
                prefix,
                page => new(page.Items, page.Next, page.Prefixes),
                cancellationToken
            );

    /// <summary>Revokes one membership, and never a later one under the same name. Requires the admin permission.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="member">The member's name.</param>
    /// <param name="fencingToken">The member's fencing token, or that of one of <see cref="GroupReply.Delays"/> to end only that delay.</param>
    /// <param name="reason">The reason to record in the audit log; null for none.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>False if that membership or delay has ended, so that nothing was changed.</returns>
    public virtual Task<bool> RemoveAsync(
        string name,
        string member,
        long fencingToken,
        string? reason = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(member);
        string path = ResourcePath.WithQuery(ResourcePath.Of("groups", name), ("member", member));
        return Context()
            .Calls.RevokeAsync(HttpMethod.Delete, ResourcePath.WithToken(path, fencingToken), force: false, reason, cancellationToken);
    }

    /// <summary>Revokes a member's lease, so that its partitions are reassigned. Requires the admin permission.</summary>
    /// <param name="name">The group's name.</param>
    /// <param name="member">The member's name.</param>
    /// <param name="reason">The reason to record in the audit log; null for none.</param>
    /// <param name="cancellationToken">Stops waiting for the response.</param>
    /// <returns>False if the group has no such member.</returns>
    public virtual Task<bool> RemoveAsync(
        string name,
        string member,
        string? reason = null,
        CancellationToken cancellationToken = default
    ) =>
        Context()
            .Calls.RemoveAsync(
                ResourcePath.WithQuery(ResourcePath.Of("groups", name), ("member", member), ("reason", reason)),
                cancellationToken
            );

    /// <summary>Streams the group's state and then its events until cancelled. Reconnects after any outage.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<GroupReply, GroupEventReply>> WatchAsync(
        string name,
        CancellationToken cancellationToken = default
    ) => Context().Events.WatchAsync<GroupReply, GroupEventReply>($"{ResourcePath.Of("groups", name)}/events", cancellationToken);

    private ClientContext Context([CallerMemberName] string member = "") => _context ?? throw TestDoubles.NotOverridden(this, member);
}

/// <summary>Options for joining a group.</summary>
public sealed record MemberOptions : LeaseOptions
{
    /// <summary>A JSON value of at most 4 KiB that the member publishes, such as its address. Default: none.</summary>
    public JsonText Data { get; init; }

    /// <summary>The member's share of the partitions, relative to the other members. Default 1, range 1 to 1,000.</summary>
    public int Weight { get; init; } = 1;

    internal override TimeSpan DefaultWait => TimeSpan.Zero;
}

/// <summary>A membership in a group. Disposing it leaves the group.</summary>
public class MemberHandle : LeaseHandle
{
    private readonly string _path = "";

    internal MemberHandle(LeaseService leases, Granted<MemberLeaseReply> granted, TimeSpan ttl)
        : base(leases, granted.Lease, granted.Reply.FencingToken, ttl) => _path = ResourcePath.Of("groups", granted.Reply.Name);

    /// <summary>Creates a handle without a service, for test doubles that override its members.</summary>
    protected MemberHandle()
        : this(fencingToken: 0) { }

    /// <summary>Creates a handle for unit tests, without a service.</summary>
    /// <param name="fencingToken">The fencing token.</param>
    /// <param name="lost">Cancel this token to simulate the loss of the membership.</param>
    public MemberHandle(long fencingToken, CancellationToken lost = default)
        : base(fencingToken, lost) { }

    private protected override bool HasConcurrentFunctions => true;

    /// <summary>
    /// Runs a function for each partition assigned to this member, until cancelled or until the membership is lost. Each partition has one
    /// owner at a time: on a rebalance its token is cancelled, and it moves only after the function has ended.
    /// </summary>
    /// <param name="partitions">The number of partitions, the same for all members. They are numbered from 0.</param>
    /// <param name="work">
    /// Processes one partition until its token is cancelled. The partition's fencing token is higher than that of every earlier owner. If
    /// the function returns early, the partition stays assigned but idle. If it throws, all partitions stop and this call throws.
    /// </param>
    /// <param name="cancellationToken">Stops the work. The partitions are reassigned when the membership ends.</param>
    /// <exception cref="LeaseLostException">The membership was lost or released. All functions have ended.</exception>
    /// <exception cref="LockServiceException">
    /// Other members use a different number of partitions, or the service rejected the request.
    /// </exception>
    public virtual async Task ShareWorkAsync(
        int partitions,
        Func<AssignedPartition, CancellationToken, Task> work,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(work);
        var worker = new PartitionWorker(Leases().Calls, $"{_path}/assignment", Lease, partitions, work);
        await TrackAsync(() => worker.RunAsync(cancellationToken)).ConfigureAwait(false);
    }
}
