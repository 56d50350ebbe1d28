using LockService.Client.Calls;
using LockService.Contracts;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Leasing;

/// <summary>Gets leases of all kinds, has them renewed, and gives them back.</summary>
internal sealed partial class LeaseService : IAsyncDisposable
{
    /// <summary>The longest time for which the service keeps a place in a line.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromMilliseconds(LeaseLimits.MaxWaitMs);

    /// <summary>How long a release is tried at least.</summary>
    private static readonly TimeSpan s_shortest = TimeSpan.FromSeconds(1);

    /// <summary>How the service says that others went on holding what is wanted for all the time to wait.</summary>
    private static readonly string[] s_notInTime =
    [
        LockErrorCodes.Held,
        SemaphoreErrorCodes.NoPermits,
        ElectionErrorCodes.NotElected,
        OnceErrorCodes.NotLoaded,
    ];

    private readonly TimeProvider _clock;
    private readonly TimeSpan _retryTimeout;
    private readonly ILogger _logger;
    private readonly Renewals _renewals;
    private readonly BrokenLeases _broken;
    private readonly Lock _gate = new();
    private Task _returns = Task.CompletedTask;
    private int _renewing;

    internal LeaseService(ServiceCaller calls, EventStream events, TimeSpan retryTimeout, TimeProvider clock, ILogger logger)
    {
        (Calls, _retryTimeout, _clock, _logger) = (calls, retryTimeout, clock, logger);
        _renewals = new Renewals(RenewAsync, RenewLeasesRequest.MaxLeases, clock, logger);
        _broken = new BrokenLeases(events, _renewals, clock);
    }

    internal ServiceCaller Calls { get; }

    /// <summary>Asks for a lease until there is one or the time to wait is over.</summary>
    /// <param name="path">Where to ask.</param>
    /// <param name="request">The request for so many milliseconds of waiting.</param>
    /// <param name="terms">What the answer says of the lease.</param>
    /// <param name="refusal">The code of the refusal that is an answer, since others hold what is wanted; null if each is an exception.</param>
    /// <param name="options">How long to wait, and how long the lease lasts.</param>
    /// <param name="cancellation">Leaves the queue. What was granted at that moment is given back.</param>
    /// <param name="giveBack">Gives back a lease that nobody has used; null for a release.</param>
    /// <returns>Null if others held it for all that time.</returns>
    /// <exception cref="LockServiceException">The service refused for another reason, or was away for too long.</exception>
    internal async Task<Granted<TReply>?> AcquireAsync<TRequest, TReply>(
        string path,
        Func<long, TRequest> request,
        Func<TReply, LeaseTerms> terms,
        string? refusal,
        LeaseOptions options,
        CancellationToken cancellation,
        Func<Lease, Task>? giveBack = null
    )
        where TReply : class
    {
        giveBack ??= ReleaseAsync;
        options.ThrowIfInvalid();
        long start = _clock.GetTimestamp();
        while (true)
        {
            TimeSpan left = options.Wait == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : options.Wait - _clock.GetElapsedTime(start);
            TimeSpan wait =
                left < TimeSpan.Zero ? TimeSpan.Zero
                : left < s_longestWait ? left
                : s_longestWait;
            Call call = Call.Post(path, request((long)Math.Ceiling(wait.TotalMilliseconds)), wait);
            Answer answer;
            try
            {
                answer = await Calls.SendAsync(call, cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                GiveBackLater(() => WithdrawAsync(call, terms, giveBack));
                throw;
            }

            if (answer.Problem is null)
            {
                TReply reply = answer.Read<TReply>();
                LeaseTerms granted = terms(reply);
                var lease = new Lease(granted.LeaseId, answer.SentAt, granted.Lasting, options.MarginOrDefault, _clock);
                if (lease.IsHeld)
                {
                    return new Granted<TReply>(reply, lease);
                }

                // The answer, or this process, took so long that the lease is nearly over. It would be in the way of the next one.
                await giveBack(lease).ConfigureAwait(false);
                ThrowIfVain(left, options.Ttl);
            }
            else if (answer.Problem.Code != ErrorCodes.LeaseLost && (left <= wait || !s_notInTime.Contains(answer.Problem.Code)))
            {
                return answer.Problem.Code == refusal ? null : throw new LockServiceException(answer.Problem);
            }
        }
    }

    /// <summary>Asks for another mode of a lock that is held. Its lease is renewed with that.</summary>
    /// <returns>Null if others went on sharing it for all that time.</returns>
    /// <exception cref="LockServiceException">The service refused for another reason, or was away for too long.</exception>
    internal async Task<LeaseReply?> ConvertAsync(string name, Lease lease, LockMode mode, TimeSpan wait, CancellationToken cancellation)
    {
        var request = new ConvertRequest
        {
            LeaseId = lease.Id,
            Mode = mode,
            WaitMs = (long)wait.TotalMilliseconds,
        };
        Answer answer = await Calls
            .SendAsync(Call.Post($"{ResourcePath.Of("locks", name)}/convert", request, wait), cancellation)
            .ConfigureAwait(false);
        switch (answer.Problem?.Code)
        {
            case LockErrorCodes.Held:
                return null;
            case ErrorCodes.LeaseLost:
                lease.End();
                break;
        }

        answer.ThrowIfRefused();
        LeaseReply reply = answer.Read<LeaseReply>();
        lease.Extend(answer.SentAt, new LeaseTerms(reply.LeaseId, reply.TtlMs, reply.WaitedMs).Lasting);
        return reply;
    }

    /// <summary>Has a lease renewed until it is lost or released.</summary>
    internal void Keep(Lease lease, TimeSpan ttl, LeaseHandle holder)
    {
        _renewals.Add(lease, ttl, holder);
        _broken.Listen();
    }

    /// <summary>Ends a lease, unless the service stays away: then it ends by itself.</summary>
    internal async Task ReleaseAsync(Lease lease)
    {
        Forget(lease);
        await ReleaseAsync([lease]).ConfigureAwait(false);
    }

    /// <summary>The same in the background. Whoever kept only the lease's token hears that it is over.</summary>
    internal void Abandon(Lease lease)
    {
        lease.Lose();
        GiveBackLater(() => ReleaseAsync(lease));
    }

    /// <summary>The same for a lock whose minimum hold is to end, too; it does so if the lease ends by itself.</summary>
    internal async Task ReopenAsync(string name, Lease lease)
    {
        Forget(lease);
        await ReleaseAsync(
                [lease],
                Call.Post($"{ResourcePath.Of("locks", name)}/release", new ReleaseLockRequest { LeaseId = lease.Id, Reopen = true })
            )
            .ConfigureAwait(false);
    }

    /// <summary>Stops the renewals of a lease that was ended in another way.</summary>
    internal void Forget(Lease lease)
    {
        _renewals.Remove(lease);
        lease.Dispose();
    }

    /// <summary>Gives everything back that is still held, in one request.</summary>
    public async ValueTask DisposeAsync()
    {
        IReadOnlyList<Lease> held = _renewals.RemoveAll();
        _renewals.Dispose();
        _broken.Dispose();
        foreach (Lease[] part in held.Chunk(RenewLeasesRequest.MaxLeases))
        {
            Array.ForEach(part, lease => lease.Lose());
            await ReleaseAsync(part).ConfigureAwait(false);
            Array.ForEach(part, lease => lease.End());
        }

        Task returns;
        lock (_gate)
        {
            returns = _returns;
        }

        await returns.ConfigureAwait(false);
    }

    private Task ReleaseAsync(Lease[] leases) =>
        ReleaseAsync(
            leases,
            Call.Post("/v1/leases/release", new ReleaseLeasesRequest { LeaseIds = [.. leases.Select(lease => lease.Id)] })
        );

    private async Task ReleaseAsync(Lease[] leases, Call call)
    {
        if (Array.TrueForAll(leases, lease => lease.HasEnded))
        {
            return;
        }

        // The service counts from when it heard of a lease, and may hold it for others still when it is over here.
        TimeSpan left = leases.Max(lease => lease.Remaining);
        using var limit = new CancellationTokenSource(
            left < s_shortest ? s_shortest
            : left < _retryTimeout ? left
            : _retryTimeout
        );
        try
        {
            // Without a key, of which the service would keep a record: what is released twice is released.
            Answer answer = await Calls.SendAsync(call with { Key = null }, limit.Token).ConfigureAwait(false);
            _ = answer.IsUnless(ErrorCodes.LeaseLost);
        }
        catch (Exception e) when (e is LockServiceException or OperationCanceledException or ObjectDisposedException)
        {
            Log.NotReleased(_logger, leases.Length, e.Message);
        }
    }

    private async Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, CancellationToken cancellation)
    {
        if (Interlocked.Increment(ref _renewing) > 1)
        {
            // The instance that was asked last is silent. Others may not be, and the lease may be over before that request is.
            Calls.TryNextInstance();
        }

        try
        {
            // Without a key: a renewal that is sent twice is one renewal.
            Call call = Call.Post("/v1/leases/renew", new RenewLeasesRequest { LeaseIds = ids }) with { Key = null };
            Answer answer = await Calls.SendOnceAsync(call, cancellation).ConfigureAwait(false);
            return answer
                .Read<RenewLeasesReply>()
                .Renewed.ToDictionary(one => one.LeaseId, one => (TimeSpan?)TimeSpan.FromMilliseconds(one.TtlMs));
        }
        finally
        {
            Interlocked.Decrement(ref _renewing);
        }
    }

    /// <summary>
    /// The caller left while it waited, and nobody knows whether it got the lease in that moment. The same request, which does not wait any more, tells: it is answered
    /// with the lease that was granted, or refused.
    /// </summary>
    private async Task WithdrawAsync<TReply>(Call call, Func<TReply, LeaseTerms> terms, Func<Lease, Task> giveBack)
    {
        using var limit = new CancellationTokenSource(_retryTimeout);
        try
        {
            Answer answer = await Calls
                .SendAsync(call with { Header = ("Prefer", "wait=0"), Wait = TimeSpan.Zero }, limit.Token)
                .ConfigureAwait(false);
            if (answer.Problem is null)
            {
                LeaseTerms granted = terms(answer.Read<TReply>());
                await giveBack(new Lease(granted.LeaseId, answer.SentAt, granted.Lasting, TimeSpan.Zero, _clock)).ConfigureAwait(false);
            }
            else if (answer.IsPassing)
            {
                Log.NotWithdrawn(_logger, answer.Problem.Detail);
            }
        }
        catch (OperationCanceledException)
        {
            Log.NotWithdrawn(_logger, "the service does not say it in time.");
        }
    }

    /// <summary>A lease that is over when its answer comes is asked for again, but not for ever.</summary>
    private void ThrowIfVain(TimeSpan left, TimeSpan ttl)
    {
        if (left < -_retryTimeout)
        {
            string detail =
                $"The service answers so slowly that a lease of {ttl.TotalSeconds} s is nearly over when the answer comes. Take a longer one.";
            throw new LockServiceException(new Problem { Code = LockServiceException.Unreachable, Detail = detail });
        }
    }

    private void GiveBackLater(Func<Task> giveBack)
    {
        lock (_gate)
        {
            _returns = Task.WhenAll(_returns, Task.Run(giveBack));
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Count} leases could not be released, and end by themselves: {Reason}")]
        internal static partial void NotReleased(ILogger logger, int count, string reason);

        [LoggerMessage(
            2,
            LogLevel.Warning,
            "Nobody knows whether a lease was granted to a caller who has left; if so, it ends by itself: {Reason}"
        )]
        internal static partial void NotWithdrawn(ILogger logger, string? reason);
    }
}

/// <summary>What an answer says of its lease.</summary>
/// <param name="LeaseId">The secret.</param>
/// <param name="TtlMs">How long it lasts.</param>
/// <param name="WaitedMs">What is added to that.</param>
internal readonly record struct LeaseTerms(string LeaseId, long TtlMs, long WaitedMs)
{
    /// <summary>How long it lasts from the sending of the request on.</summary>
    internal TimeSpan Lasting => TimeSpan.FromMilliseconds(TtlMs + WaitedMs);
}

/// <summary>A lease, and the answer that granted it.</summary>
internal sealed record Granted<TReply>(TReply Reply, Lease Lease);
