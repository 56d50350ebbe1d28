using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;

namespace LockService.Client;

/// <summary>Locks with one holder, or many that share.</summary>
public class Locks
{
    private readonly ServiceCaller _calls = null!;
    private readonly LeaseService _leases = null!;
    private readonly EventStream _events = null!;
    private readonly string _owner = null!;

    /// <summary>For tests that replace the methods.</summary>
    protected Locks() { }

    internal Locks(ServiceCaller calls, LeaseService leases, EventStream events, string owner) =>
        (_calls, _leases, _events, _owner) = (calls, leases, events, owner);

    /// <summary>Gets the lock, at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <returns>The lock, held until the handle is disposed.</returns>
    /// <exception cref="LockServiceException">
    /// It was not free in time: then <see cref="LockServiceException.Problem"/> is a <see cref="LockHeldProblem"/>. Or the service refused, or was away for too long.
    /// </exception>
    public virtual async Task<LockHandle> AcquireAsync(
        string name,
        LockOptions? options = null,
        CancellationToken cancellation = default
    ) => (await AcquireAsync(name, options ?? new LockOptions(), refusal: null, cancellation).ConfigureAwait(false))!;

    /// <summary>Gets the lock, at once or within <see cref="LeaseOptions.Wait"/>, first come, first served.</summary>
    /// <returns>The lock, held until the handle is disposed; null if it was not free in time.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual Task<LockHandle?> TryAcquireAsync(string name, LockOptions? options = null, CancellationToken cancellation = default) =>
        AcquireAsync(name, options ?? new LockOptions(), LockErrorCodes.Held, cancellation);

    /// <summary>Gets several locks, all or none, without deadlocks whatever their order. They are one lease.</summary>
    /// <param name="names">1 to 32 locks, each once.</param>
    /// <param name="options">As for one lock; the longest hold is not limited.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <returns>Null if they were not all free in time.</returns>
    /// <exception cref="LockServiceException">The service refused, or was away for too long.</exception>
    public virtual async Task<LockHandle?> TryAcquireAllAsync(
        IReadOnlyList<string> names,
        LockOptions? options = null,
        CancellationToken cancellation = default
    )
    {
        options ??= new LockOptions();
        MultiAcquireRequest Request(long waitMs) =>
            new()
            {
                Locks = [.. names.Select(name => new LockToAcquire { Name = name, Mode = options.Mode })],
                WaitMs = waitMs,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
                LockDelayMs = (long)options.LockDelay.TotalMilliseconds,
                Owner = _owner,
                Metadata = options.Metadata,
            };
        Granted<MultiLeaseReply>? granted = await _leases
            .AcquireAsync<MultiAcquireRequest, MultiLeaseReply>(
                "/v1/multilocks/acquire",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                LockErrorCodes.Held,
                options,
                cancellation
            )
            .ConfigureAwait(false);
        return granted is null ? null : new LockHandle(_leases, granted.Lease, granted.Reply.FencingToken, options.Ttl, names);
    }

    /// <summary>Who holds the lock, and who waits.</summary>
    public virtual Task<LockReply> GetAsync(string name, CancellationToken cancellation = default) =>
        _calls.ReadAsync<LockReply>(ResourcePath.Of("locks", name), cancellation);

    /// <summary>The locks that somebody holds, by name.</summary>
    /// <param name="prefix">What their names begin with.</param>
    /// <param name="cancellation">Stops reading.</param>
    public virtual ResourceList<HeldLockReply> ListAsync(string prefix = "", CancellationToken cancellation = default) =>
        _calls.ListAsync<LockListReply, HeldLockReply>(
            "/v1/locks",
            prefix,
            page => new(page.Items, page.Next, page.Prefixes),
            cancellation
        );

    /// <summary>Who waits for whom, over all locks, and which owners are deadlocked.</summary>
    public virtual Task<WaitsReply> GetWaitsAsync(CancellationToken cancellation = default) =>
        _calls.ReadAsync<WaitsReply>("/v1/waits", cancellation);

    /// <summary>Takes the lock from all its holders, who learn it with their next renewal.</summary>
    /// <param name="name">The lock.</param>
    /// <param name="reason">Why, for the service's log.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    public virtual async Task ForceReleaseAsync(string name, string? reason = null, CancellationToken cancellation = default)
    {
        string path = ResourcePath.WithQuery(ResourcePath.Of("locks", name), ("reason", reason));
        Answer answer = await _calls.SendAsync(Call.Change(HttpMethod.Delete, path), cancellation).ConfigureAwait(false);
        answer.ThrowIfRefused();
    }

    /// <summary>Whether somebody holds the lock with that token at this moment: for resources that ask before they write.</summary>
    public virtual async Task<bool> VerifyAsync(string name, long fencingToken, CancellationToken cancellation = default)
    {
        Call call = Call.Post($"{ResourcePath.Of("locks", name)}/verify", new VerifyRequest { FencingToken = fencingToken }) with
        {
            Key = null,
        };
        return (await _calls.SendAsync(call, cancellation).ConfigureAwait(false)).Read<VerifyReply>().Valid;
    }

    /// <summary>Follows the lock, over all interruptions, until the reader stops.</summary>
    public virtual IAsyncEnumerable<ServiceEvent<LockReply, LockEventReply>> FollowAsync(
        string name,
        CancellationToken cancellation = default
    ) => _events.FollowAsync<LockReply, LockEventReply>($"{ResourcePath.Of("locks", name)}/events", cancellation);

    private async Task<LockHandle?> AcquireAsync(string name, LockOptions options, string? refusal, CancellationToken cancellation)
    {
        AcquireRequest Request(long waitMs) =>
            new()
            {
                WaitMs = waitMs,
                Priority = options.Priority,
                Mode = options.Mode,
                TtlMs = (long)options.Ttl.TotalMilliseconds,
                LockDelayMs = (long)options.LockDelay.TotalMilliseconds,
                MaxHoldMs = (long?)options.MaxHold?.TotalMilliseconds,
                MinHoldMs = (long)options.MinHold.TotalMilliseconds,
                Owner = _owner,
                Metadata = options.Metadata,
            };
        Granted<LeaseReply>? granted = await _leases
            .AcquireAsync<AcquireRequest, LeaseReply>(
                $"{ResourcePath.Of("locks", name)}/acquire",
                Request,
                reply => new(reply.LeaseId, reply.TtlMs, reply.WaitedMs),
                refusal,
                options,
                cancellation,
                options.MinHold > TimeSpan.Zero ? lease => _leases.ReopenAsync(name, lease) : null
            )
            .ConfigureAwait(false);
        return granted is null ? null : new LockHandle(_leases, granted.Lease, granted.Reply.FencingToken, options.Ttl, [name]);
    }
}

/// <summary>How to hold a lock.</summary>
public sealed record LockOptions : LeaseOptions
{
    /// <summary>Whether others may share it. Default: exclusive.</summary>
    public LockMode Mode { get; init; }

    /// <summary>For how long nobody gets the lock if this holder does not release it, for writes that are still on their way. Default 0, range 0 to 10 min.</summary>
    public TimeSpan LockDelay { get; init; }

    /// <summary>How long it can be held at most. Default: null, for ever; range 500 ms to 24 h.</summary>
    public TimeSpan? MaxHold { get; init; }

    /// <summary>
    /// For how long after its grant nobody else gets the lock, although the handle was disposed. Default 0, range 0 to 31 days. It counts for one lock, and not for
    /// several at once. <see cref="LockHandle.ReopenAsync"/> ends it.
    /// </summary>
    public TimeSpan MinHold { get; init; }
}

/// <summary>A lock that is held, or several.</summary>
public class LockHandle : LeaseHandle
{
    internal LockHandle(LeaseService leases, Lease lease, long token, TimeSpan ttl, IReadOnlyList<string> names)
        : base(leases, lease, token, ttl) => Names = names;

    /// <summary>For tests: a handle without a lock.</summary>
    /// <param name="name">What it says it holds.</param>
    /// <param name="fencingToken">Its token.</param>
    /// <param name="lost">Makes it lost.</param>
    public LockHandle(string name, long fencingToken, CancellationToken lost = default)
        : base(fencingToken, lost) => Names = [name];

    /// <summary>What is held.</summary>
    public IReadOnlyList<string> Names { get; }

    /// <summary>
    /// Shares the lock with others, at once, or takes it alone as soon as the other holders have gone, before all who wait for it. It is held all the time, and has
    /// another <see cref="LeaseHandle.FencingToken"/> afterwards.
    /// </summary>
    /// <param name="mode">How to hold it from now on.</param>
    /// <param name="wait">How long to wait for the other holders. Default 0, range 0 to 10 min.</param>
    /// <param name="cancellation">Stops waiting. Perhaps the lock was converted in that moment: the next call tells.</param>
    /// <returns>False if others went on sharing it: then this handle does so, too.</returns>
    /// <exception cref="InvalidOperationException">The handle is for several locks.</exception>
    /// <exception cref="LockServiceException">Another holder waits for the same (<see cref="LockErrorCodes.ConversionConflict"/>), or the service refused for another reason.</exception>
    public virtual async Task<bool> TryConvertAsync(LockMode mode, TimeSpan wait = default, CancellationToken cancellation = default)
    {
        if (await Leases.ConvertAsync(OnlyName, Lease, mode, wait, cancellation).ConfigureAwait(false) is not { } reply)
        {
            return false;
        }

        FencingToken = reply.FencingToken;
        return true;
    }

    /// <summary>
    /// Gives the lock back, so that others get it at once although <see cref="LockOptions.MinHold"/> is not over. If the service is away, the lease ends by itself, which
    /// opens the lock, too.
    /// </summary>
    /// <exception cref="InvalidOperationException">The handle is for several locks.</exception>
    public virtual Task ReopenAsync()
    {
        string name = OnlyName;
        Forget();
        return Leases.ReopenAsync(name, Lease);
    }

    private string OnlyName =>
        Names is [var name] ? name : throw new InvalidOperationException("This is not for several locks with one lease.");
}
