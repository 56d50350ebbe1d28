using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>At most so many permits are out at a time; those of a pool are its members.</summary>
public class Semaphores
{
    private readonly ServiceCaller _calls = null!;
    private readonly LeaseService _leases = null!;
    private readonly EventStream _events = null!;
    private readonly string _owner = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Semaphores() { }

    internal Semaphores(ServiceCaller calls, LeaseService leases, EventStream events, string owner) =>
        (_calls, _leases, _events, _owner) = (calls, leases, events, owner);

    /// <summary>Gets permits, all or none, at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <returns>The permits, held until the handle is disposed.</returns>
    /// <exception cref="LockServiceException">
    /// There were not enough in time: then <see cref="LockServiceException.Problem"/> is a <see cref="NoPermitsProblem"/>. Or there is no such semaphore and the options name
    /// no limit, or there is another limit; or the service refused, or was away for too long.
    /// </exception>
    public virtual async Task<PermitHandle> AcquireAsync(
        string name,
        PermitOptions? options = null,
        CancellationToken cancellation = default
    ) => (await AcquireAsync(name, options ?? new PermitOptions(), refusal: null, cancellation).ConfigureAwait(false))!;

    /// <summary>Gets permits, all or none, at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <returns>The permits, held until the handle is disposed; null if there were not enough in time.</returns>
    /// <exception cref="LockServiceException">
    /// There is no such semaphore and the options name no limit, or there is another limit; or the service refused, or was away for too long.
    /// </exception>
    public virtual Task<PermitHandle?> TryAcquireAsync(
        string name,
        PermitOptions? options = null,
        CancellationToken cancellation = default
    ) => AcquireAsync(name, options ?? new PermitOptions(), SemaphoreErrorCodes.NoPermits, cancellation);

    /// <summary>Sets how many permits there are, or the members of a pool. Holders keep what they have.</summary>
    public virtual async Task<SemaphoreReply> SetAsync(string name, SetSemaphoreRequest settings, CancellationToken cancellation = default)
    {
        Call call = Call.Post(ResourcePath.Of("semaphores", name), settings) with { Method = HttpMethod.Put };
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<SemaphoreReply>();
    }

    /// <summary>Removes a semaphore.</summary>
    /// <param name="name">The semaphore.</param>
    /// <param name="force">Whether also while somebody holds permits, who learns it with the next renewal.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <returns>False if there was none.</returns>
    /// <exception cref="LockServiceException">Somebody holds permits; or the service refused, or was away for too long.</exception>
    public virtual Task<bool> RemoveAsync(
        string name,
        bool force = false,
        string? reason = null,
        CancellationToken cancellation = default
    ) =>
        _calls.RemoveAsync(
            ResourcePath.WithQuery(ResourcePath.Of("semaphores", name), ("force", force ? "true" : null), ("reason", reason)),
            cancellation
        );

    /// <summary>Who holds permits, and who waits; null if there is no such semaphore.</summary>
    public virtual Task<SemaphoreReply?> FindAsync(string name, CancellationToken cancellation = default) =>
        _calls.FindAsync<SemaphoreReply>(ResourcePath.Of("semaphores", name), cancellation);

    /// <summary>The semaphores that were set or are in use, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<SemaphoreReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<SemaphoreListReply, SemaphoreReply>(
            "/v1/semaphores",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );

    /// <summary>Follows the semaphore, over all interruptions, until the reader stops.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<SemaphoreReply, SemaphoreEventReply>> FollowAsync(
        string name,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<SemaphoreReply, SemaphoreEventReply>($"{ResourcePath.Of("semaphores", name)}/events", cancellation);

    private async Task<PermitHandle?> AcquireAsync(string name, PermitOptions options, string? refusal, CancellationToken cancellation)
    {
        AcquirePermitsRequest Request(long waitMs) =>
            new()
            {
                WaitMs = waitMs,
                Priority = options.Priority,
                Permits = options.Permits,
                Limit = options.Limit,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
                Owner = _owner,
                Metadata = options.Metadata,
            };
        Granted<PermitLeaseReply>? granted = await _leases
            .AcquireAsync<AcquirePermitsRequest, PermitLeaseReply>(
                $"{ResourcePath.Of("semaphores", name)}/acquire",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                refusal,
                options,
                cancellation
            )
            .ConfigureAwait(false);
        return granted is null ? null : new PermitHandle(_leases, granted, options.Ttl);
    }
}

/// <summary>How to hold permits.</summary>
public sealed record PermitOptions : LeaseOptions
{
    /// <summary>How many, all or none. Default 1, range 1 to 1,000,000.</summary>
    public int Permits { get; init; } = 1;

    /// <summary>
    /// How many there shall be if nobody has set it; another number than the one in force is refused. Default: null, for one that exists; range 1 to 1,000,000.
    /// </summary>
    public int? Limit { get; init; }
}

/// <summary>Permits that are held.</summary>
public class PermitHandle : LeaseHandle
{
    internal PermitHandle(LeaseService leases, Granted<PermitLeaseReply> granted, TimeSpan ttl)
        : base(leases, granted.Lease, granted.Reply.FencingToken, ttl) =>
        (Permits, Members) = (granted.Reply.Permits, granted.Reply.Members ?? []);

    /// <summary>For tests: a handle without permits.</summary>
    /// <param name="permits">How many it says it holds.</param>
    /// <param name="fencingToken">Its token.</param>
    /// <param name="lost">Makes it lost.</param>
    public PermitHandle(int permits, long fencingToken, CancellationToken lost = default)
        : base(fencingToken, lost) => (Permits, Members) = (permits, []);

    /// <summary>How many.</summary>
    public int Permits { get; }

    /// <summary>Of a pool: which members are this holder's alone.</summary>
    public IReadOnlyList<string> Members { get; }
}
