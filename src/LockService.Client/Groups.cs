using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Client.Working;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Who is there, and who does what.</summary>
public class Groups
{
    private readonly ServiceCaller _calls = null!;
    private readonly LeaseService _leases = null!;
    private readonly EventStream _events = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Groups() { }

    internal Groups(ServiceCaller calls, LeaseService leases, EventStream events) => (_calls, _leases, _events) = (calls, leases, events);

    /// <summary>Joins a group. A process that restarts joins again under its name, and takes the place of its former self.</summary>
    /// <param name="name">The group.</param>
    /// <param name="member">This process: no other one may have that name.</param>
    /// <param name="options">What others see of it. There is nothing to wait for.</param>
    /// <param name="cancellation">Stops trying.</param>
    /// <returns>The membership, which lasts until the handle is disposed.</returns>
    /// <exception cref="LockServiceException">The group is full; or the service refused, or was away for too long.</exception>
    public virtual async Task<MemberHandle> JoinAsync(
        string name,
        string member,
        MemberOptions? options = null,
        CancellationToken cancellation = default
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
        Granted<MemberLeaseReply>? granted = await _leases
            .AcquireAsync<JoinRequest, MemberLeaseReply>(
                $"{ResourcePath.Of("groups", name)}/join",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                null,
                options,
                cancellation
            )
            .ConfigureAwait(false);
        return new MemberHandle(_leases, granted!, options.Ttl);
    }

    /// <summary>Who is there.</summary>
    public virtual Task<GroupReply> GetAsync(string name, CancellationToken cancellation = default) =>
        _calls.ReadAsync<GroupReply>(ResourcePath.Of("groups", name), cancellation);

    /// <summary>The groups that have members, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<GroupReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<GroupListReply, GroupReply>("/v1/groups", prefix, page => new(page.Items, page.Next, page.Prefixes), cancellation);

    /// <summary>Ends a member's lease, who learns it with their next renewal. Its work goes to others.</summary>
    /// <param name="name">The group.</param>
    /// <param name="member">The member.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>False if there is no such member.</returns>
    public virtual Task<bool> RemoveAsync(string name, string member, string? reason = null, CancellationToken cancellation = default) =>
        _calls.RemoveAsync(ResourcePath.WithQuery(ResourcePath.Of("groups", name), ("member", member), ("reason", reason)), cancellation);

    /// <summary>Follows the group, over all interruptions, until the reader stops.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<GroupReply, GroupEventReply>> FollowAsync(
        string name,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<GroupReply, GroupEventReply>($"{ResourcePath.Of("groups", name)}/events", cancellation);
}

/// <summary>How to be a member.</summary>
public sealed record MemberOptions : LeaseOptions
{
    /// <summary>What everybody sees of the member, its address for instance: any JSON of at most 4 KiB. Default: none.</summary>
    public JsonText Data { get; init; }

    /// <summary>How much of the group's work it gets, compared with others. Default 1, range 1 to 1,000.</summary>
    public int Weight { get; init; } = 1;
}

/// <summary>A membership, while it lasts.</summary>
public class MemberHandle : LeaseHandle
{
    private readonly string _path = "";

    internal MemberHandle(LeaseService leases, Granted<MemberLeaseReply> granted, TimeSpan ttl)
        : base(leases, granted.Lease, granted.Reply.FencingToken, ttl) => _path = ResourcePath.Of("groups", granted.Reply.Name);

    /// <summary>For tests: a handle without a group.</summary>
    /// <param name="fencingToken">Its token.</param>
    /// <param name="lost">Makes it lost.</param>
    public MemberHandle(long fencingToken, CancellationToken lost = default)
        : base(fencingToken, lost) { }

    /// <summary>
    /// Shares work with the other members until it is cancelled or the membership is lost: each partition is one member's at a time. When one is to go to another member,
    /// its token fires, and it goes when its work has returned.
    /// </summary>
    /// <param name="partitions">Into how many partitions the work is divided: the same for all members. They count from 0.</param>
    /// <param name="work">
    /// Works on a partition until its token fires. The fencing token is higher than all with which anybody had the partition before. If it returns before, the partition
    /// stays with this member, and nobody works on it; if it fails, all work ends, and so does this call.
    /// </param>
    /// <param name="cancellation">Ends the work. The partitions go to others when the membership ends.</param>
    /// <exception cref="LeaseLostException">The membership is lost. All work has ended.</exception>
    /// <exception cref="LockServiceException">Other members divide the work in another way; or the service refused, or was away for too long.</exception>
    public virtual async Task ShareWorkAsync(
        int partitions,
        Func<AssignedPartition, CancellationToken, Task> work,
        CancellationToken cancellation = default
    )
    {
        await new PartitionWorker(Leases.Calls, $"{_path}/assignment", Lease, partitions, work)
            .RunAsync(cancellation)
            .ConfigureAwait(false);
        // Callers may keep nothing but this task.
        GC.KeepAlive(this);
    }
}
