using System.Collections.Concurrent;
using System.Diagnostics;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Elections;
using LockService.Contracts.Leases;
using LockService.Contracts.Locks;
using LockService.Contracts.Preview.Once;
using LockService.Contracts.Semaphores;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Leasing;

/// <summary>Acquires, renews and releases leases of every kind.</summary>
internal sealed partial class LeaseService : IAsyncDisposable
{
    /// <summary>The name of the log event for the loss of a lease other than a message's.</summary>
    internal const string LostEvent = "LeaseLost";

    private const int MaxNamedLeases = 10;

    /// <summary>How long disposal waits for work that it has asked to stop.</summary>
    internal static readonly TimeSpan MaxStopTime = TimeSpan.FromSeconds(5);

    /// <summary>A release is attempted for at least this long, even if the lease seems to have expired.</summary>
    private static readonly TimeSpan s_minReleaseTime = TimeSpan.FromSeconds(1);

    /// <summary>How long disposal waits for <see cref="Cleanup"/>: enough for one failover, but not for an outage.</summary>
    private static readonly TimeSpan s_maxCleanupTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_waitWarningDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_waitWarningInterval = TimeSpan.FromMinutes(1);

    /// <summary>The error codes which mean that the resource was still taken when the wait ended.</summary>
    private static readonly string[] s_timeoutCodes =
    [
        LockErrorCodes.Held,
        SemaphoreErrorCodes.NoPermits,
        ElectionErrorCodes.NotElected,
        OnceErrorCodes.NotLoaded,
    ];

    private readonly TimeProvider _clock;
    private readonly TimeSpan _retryTimeout;
    private readonly ILogger _logger;
    private readonly LogThrottle _waitWarnings;
    private readonly Renewals _renewals;
    private readonly RevokedLeases _revoked;
    private readonly CancellationTokenSource _stopConsumers = new();
    private readonly CancellationTokenSource _disposing = new();

    /// <summary>Runs <see cref="StopWorkAsync"/> once, so that concurrent disposals cannot reorder its steps.</summary>
    private readonly Lazy<Task> _stopWork;

    internal LeaseService(ServiceCaller calls, EventStream events, TimeSpan retryTimeout, TimeProvider clock, ILogger logger)
    {
        (Calls, _retryTimeout, _clock, _logger) = (calls, retryTimeout, clock, logger);
        _waitWarnings = new LogThrottle(s_waitWarningInterval, clock);
        _renewals = new Renewals(RenewAsync, RenewLeasesRequest.MaxLeases, clock, logger);
        _revoked = new RevokedLeases(events, _renewals, clock);
        _stopWork = new Lazy<Task>(StopWorkAsync);
    }

    internal ServiceCaller Calls { get; }

    /// <summary>Cancelled when the client's disposal begins.</summary>
    internal CancellationToken StopConsumers => _stopConsumers.Token;

    /// <summary>The running consumers. Each limits the time that it takes to stop.</summary>
    internal WaitGroup Consumers { get; } = new();

    /// <summary>The running message handlers, so that disposal can recognize one as its caller.</summary>
    internal WaitGroup Handlers { get; } = new();

    /// <summary>The application's other work: undisposed handles, and functions that run under a lease.</summary>
    internal WaitGroup Work { get; } = new();

    /// <summary>What disposal lets finish: releases, acks, nacks, warnings, and acquires until they are withdrawn.</summary>
    internal WaitGroup Cleanup { get; } = new();

    /// <summary>The messages whose handlers are running, by lease id.</summary>
    internal ConcurrentDictionary<string, HeldLease> Messages { get; } = new();

    /// <summary>Requests a lease until it is granted or the wait ends.</summary>
    /// <param name="path">The path of the acquire operation.</param>
    /// <param name="request">Creates the request body for a wait in milliseconds.</param>
    /// <param name="terms">Extracts the lease from the response.</param>
    /// <param name="isTry">Whether to return null instead of throwing if the resource is taken.</param>
    /// <param name="options">The wait and the TTL.</param>
    /// <param name="cancellationToken">Leaves the queue. A grant that races with the cancellation is released.</param>
    /// <exception cref="LockServiceException">The service rejected the request, or was unavailable until the wait ended.</exception>
    internal async Task<Granted<TReply>?> AcquireAsync<TRequest, TReply>(
        string path,
        Func<long, TRequest> request,
        Func<TReply, LeaseTerms> terms,
        bool isTry,
        LeaseOptions options,
        CancellationToken cancellationToken
    )
        where TReply : class
    {
        options.ThrowIfInvalid();
        cancellationToken.ThrowIfCancellationRequested();
        using IDisposable acquiring = Cleanup.Add();
        ObjectDisposedException.ThrowIf(_disposing.IsCancellationRequested, typeof(LockServiceClient));
        using var stop = new LinkedCancellation(cancellationToken, _disposing.Token);
        using Activity? span = ClientTelemetry.Start("acquire", path, ActivityKind.Internal);
        using ITimer? warning = ScheduleWaitWarning(path, isTry, options);
        string kind = ClientTelemetry.KindOf(path);
        string outcome = "error";
        long start = _clock.GetTimestamp();
        try
        {
            Granted<TReply>? granted = await RequestAsync(path, request, terms, isTry, options, stop.Token).ConfigureAwait(false);
            outcome = granted is null ? "timeout" : "granted";

            // A client that only reads a cached value gets a placeholder without an id.
            if (granted is { Lease.Id.Length: > 0 })
            {
                Lease lease = granted.Lease;
                BeginHold(lease, () => Log.Lost(_logger, lease.Resource));
            }

            return granted;
        }
        catch (OperationCanceledException e)
        {
            outcome = "cancelled";
            throw stop.Translate(e);
        }
        catch (LockServiceException e) when (s_timeoutCodes.Contains(e.Code))
        {
            outcome = "timeout";
            throw;
        }
        catch (LockServiceException e)
        {
            span?.SetStatus(ActivityStatusCode.Error, e.Code);
            throw;
        }
        finally
        {
            ClientTelemetry.RecordWait(span, kind, _clock.GetElapsedTime(start), outcome);
        }
    }

    private async Task<Granted<TReply>?> RequestAsync<TRequest, TReply>(
        string path,
        Func<long, TRequest> request,
        Func<TReply, LeaseTerms> terms,
        bool isTry,
        LeaseOptions options,
        CancellationToken cancellationToken
    )
        where TReply : class
    {
        long start = _clock.GetTimestamp();
        TimeSpan totalWait = options.Wait ?? (isTry ? TimeSpan.Zero : options.DefaultWait);
        bool isUnlimited = totalWait == Timeout.InfiniteTimeSpan;
        TimeSpan wait = totalWait;
        Call? lastCall = null;
        bool wasSent = false;
        while (true)
        {
            CallResult result;
            try
            {
                result = await SendAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException e) when (lastCall is not null && wasSent && e is not CancelledInQueueException)
            {
                // Resending a join could replace a later member of the same name.
                if (options is not MemberOptions)
                {
                    StartCleanup(() => WithdrawAsync(lastCall, terms));
                }

                throw;
            }

            if (result.Problem is null)
            {
                TReply reply = result.Read<TReply>();
                LeaseTerms granted = terms(reply);
                var lease = new Lease(granted.LeaseId, result.SentAt, granted.Duration, options.MarginOrDefault, _clock) { Route = path };
                if (lease.IsHeld)
                {
                    return new Granted<TReply>(reply, lease);
                }

                // The response arrived so late that the lease has almost expired. Release it, or it would block the next attempt.
                await ReleaseAsync(lease).ConfigureAwait(false);
                if (!isUnlimited && _clock.GetElapsedTime(start) - _retryTimeout > totalWait)
                {
                    throw TtlTooShort(options.Ttl);
                }
            }
            else if (isTry && s_timeoutCodes.Contains(result.Problem.Code))
            {
                return null;
            }
            else if (result.Problem.Code != ErrorCodes.LeaseLost)
            {
                // LeaseLost is not final: an earlier attempt was granted, and that lease expired before the retry arrived.
                throw new LockServiceException(result.Problem);
            }

            if (!isUnlimited)
            {
                wait = Durations.Max(totalWait - _clock.GetElapsedTime(start), TimeSpan.Zero);
            }
        }

        Task<CallResult> SendAsync()
        {
            // A candidate must be at the service when the leader fails, and a join never waits there.
            if (wait == TimeSpan.Zero || options is CampaignOptions or MemberOptions)
            {
                return WaitAtServiceAsync(wait, cancellationToken);
            }

            return Calls.Waits.SendAsync(
                new WaitingCall(path, wait, () => CreateCall(TimeSpan.Zero), WaitAtServiceAsync),
                cancellationToken
            );
        }

        Task<CallResult> WaitAtServiceAsync(TimeSpan rest, CancellationToken stop) =>
            Calls.WaitAsync(rest, CreateCall, failed => s_timeoutCodes.Contains(failed.Problem?.Code), stop);

        Call CreateCall(TimeSpan part)
        {
            wasSent = false;
            lastCall = Call.Post(path, request((long)Math.Ceiling(part.TotalMilliseconds)), part) with
            {
                IsDuplicateHarmless = true,
                CalledAt = start,
                OnSending = () => wasSent = true,
            };
            return lastCall;
        }
    }

    /// <summary>A caller who gave no wait may not expect one, as in a nested acquire. Candidates are expected to stand by.</summary>
    private ITimer? ScheduleWaitWarning(string path, bool isTry, LeaseOptions options)
    {
        if (isTry || options.Wait is not null || options is not (LockOptions or PermitOptions))
        {
            return null;
        }

        return _clock.CreateTimer(Warn, state: null, s_waitWarningDelay, Timeout.InfiniteTimeSpan);

        void Warn(object? state)
        {
            if (_waitWarnings.TryEnter())
            {
                string kind = options is LockOptions ? "lock" : "semaphore";
                LogInBackground(() => Log.StillWaiting(_logger, kind, ClientTelemetry.NameOf(path), s_waitWarningDelay.TotalSeconds));
            }
        }
    }

    /// <summary>Records that the application gets a lease.</summary>
    internal void BeginHold(Lease lease, Action logLoss) =>
        lease.BeginHold(ClientTelemetry.KindOf(lease.Route!), () => LogInBackground(logLoss));

    /// <summary>Renews a lease until it is lost or released.</summary>
    internal void Keep(Lease lease, TimeSpan ttl, LeaseHandle holder)
    {
        _renewals.Add(lease, ttl, holder);
        _revoked.Listen();
        if (_disposing.IsCancellationRequested)
        {
            // The grant raced with the disposal, which may not have seen this lease.
            lease.GiveUp();
        }
    }

    /// <summary>Returns the lease of one of this client's handles or messages, or null.</summary>
    internal HeldLease? Find(string leaseId)
    {
        if (Messages.TryGetValue(leaseId, out HeldLease? message))
        {
            return message;
        }

        return _renewals.FindHolder(leaseId) is LeaseHandle handle ? new(handle.Lease, handle.Forget) : null;
    }

    /// <summary>Releases a lease. If the service is unavailable, the lease is left to expire.</summary>
    internal async Task ReleaseAsync(Lease lease)
    {
        using IDisposable releasing = Cleanup.Add();
        Forget(lease);
        bool isPlaceholder = lease.Id.Length == 0;
        if (isPlaceholder || lease.HasEnded)
        {
            return;
        }

        Call call = Call.EndLease("/v1/leases/release", new ReleaseLeasesRequest { LeaseIds = [lease.Id] }) with { Route = lease.Route };

        // The service starts counting later than the client, so it may still hold a lease that has expired here.
        using var limit = new CancellationTokenSource(Durations.Max(s_minReleaseTime, lease.Remaining));
        try
        {
            CallResult result = await Calls.SendAsync(call, limit.Token).ConfigureAwait(false);
            if (WasAlreadyGone(result))
            {
                lease.LogLossOnce();
            }
        }
        catch (Exception e) when (e is LockServiceException or OperationCanceledException or ObjectDisposedException)
        {
            Log.NotReleased(_logger, e is OperationCanceledException ? "the service did not respond in time." : e.Message);
        }
    }

    /// <summary>Stops renewing a lease that another request has ended.</summary>
    internal void Forget(Lease lease)
    {
        _renewals.Remove(lease);
        lease.Dispose();
    }

    /// <summary>
    /// Stops the consumers and waits for them. Then asks all other work to stop, and waits briefly for that work and its releases. Only the
    /// end of the work releases a lease.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        _ = _stopConsumers.CancelAsync();
        bool isCalledByHandler = Handlers.IncludesCaller;
        if (!isCalledByHandler)
        {
            await Consumers.WhenIdle().ConfigureAwait(false);
        }

        Task cancelled = _stopWork.Value;
        if (!isCalledByHandler && !Work.IncludesCaller)
        {
            await Work.WhenIdle().WaitAsync(MaxStopTime).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Lease[] held = Array.FindAll(_renewals.ToArray(), lease => lease.NeedsRenewal);
            if (held.Length > 0)
            {
                Log.StillHeld(_logger, held.Length, string.Join(", ", held.Take(MaxNamedLeases).Select(lease => lease.Resource)));
            }
        }

        await Task.WhenAll(cancelled, Cleanup.WhenIdle())
            .WaitAsync(s_maxCleanupTime)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task StopWorkAsync()
    {
        Task acquiresCancelled = _disposing.CancelAsync();
        _revoked.Dispose();
        foreach (Lease lease in _renewals.ToArray())
        {
            lease.GiveUp();
        }

        // An acquire is withdrawn only if its own token ends it, so the other waits end afterwards.
        await acquiresCancelled.ConfigureAwait(false);
        await Calls.EndWaitsAsync().ConfigureAwait(false);
    }

    /// <summary>The result has no body after an attempt with an unknown outcome, which may itself have ended the lease.</summary>
    /// <exception cref="LockServiceException">The release failed.</exception>
    private static bool WasAlreadyGone(CallResult release)
    {
        if (!release.SucceededUnless(ErrorCodes.LeaseLost))
        {
            return true;
        }

        return release.Body.Length > 0 && release.Read<ReleaseLeasesReply>() is { Lost.Count: > 0 };
    }

    private async Task<IReadOnlyDictionary<string, TimeSpan?>> RenewAsync(string[] ids, long resendAt, CancellationToken cancellationToken)
    {
        Call call = Call.Idempotent("/v1/leases/renew", new RenewLeasesRequest { LeaseIds = ids });
        CallResult result = await Calls.Transport.SendRenewalAsync(call, resendAt, cancellationToken).ConfigureAwait(false);
        return result
            .Read<RenewLeasesReply>()
            .Renewed.ToDictionary(lease => lease.LeaseId, lease => (TimeSpan?)TimeSpan.FromMilliseconds(lease.TtlMs));
    }

    /// <summary>
    /// The service keeps the queue position of a disconnected request for a retry, and cancellation races with the grant. A retry with the
    /// same idempotency key and no wait gives up the position. If it returns a lease instead, that lease is released.
    /// </summary>
    private async Task WithdrawAsync<TReply>(Call call, Func<TReply, LeaseTerms> terms)
    {
        try
        {
            CallResult result = await Calls.SendAsync(call.ToWithdrawal(), CancellationToken.None).ConfigureAwait(false);
            if (result.Problem is null)
            {
                LeaseTerms granted = terms(result.Read<TReply>());
                await ReleaseAsync(new Lease(granted.LeaseId, result.SentAt, granted.Duration, TimeSpan.Zero, _clock) { Route = call.Path })
                    .ConfigureAwait(false);
            }
            else if (result.IsTransient)
            {
                Log.NotWithdrawn(_logger, result.Problem.Detail);
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or LockServiceException)
        {
            Log.NotWithdrawn(_logger, e.Message);
        }
    }

    private static LockServiceException TtlTooShort(TimeSpan ttl)
    {
        string detail = $"Responses are so slow that a lease of {ttl.TotalSeconds} s has almost expired on arrival. Use a longer TTL.";
        return new LockServiceException(LocalProblems.Unreachable(detail));
    }

    /// <summary>Keeps the application's logger, which may block or throw, off the threads of timers and of the watchdog.</summary>
    private void LogInBackground(Action log) =>
        StartCleanup(() =>
        {
            log();
            return Task.CompletedTask;
        });

    private void StartCleanup(Func<Task> cleanUp)
    {
        IDisposable running = Cleanup.Add();
        _ = Background.Run(async () =>
        {
            using (running)
            {
                await cleanUp().ConfigureAwait(false);
            }
        });
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "A lease could not be released and will expire instead: {Reason}")]
        internal static partial void NotReleased(ILogger logger, string reason);

        [LoggerMessage(
            2,
            LogLevel.Warning,
            "Could not check whether a cancelled request was granted a lease. If it was, the lease will expire: {Reason}"
        )]
        internal static partial void NotWithdrawn(ILogger logger, string? reason);

        [LoggerMessage(
            3,
            LogLevel.Warning,
            "The client was disposed while it held {Count} lease(s): {Resources}. It keeps renewing each until its handle is disposed. "
                + "If the process exits first, other clients wait for the lease to expire."
        )]
        internal static partial void StillHeld(ILogger logger, int count, string resources);

        [LoggerMessage(
            4,
            LogLevel.Warning,
            "Lost the lease on {Resource}: it was revoked, or could not be renewed in time.",
            EventName = LostEvent
        )]
        internal static partial void Lost(ILogger logger, string? resource);

        [LoggerMessage(5, LogLevel.Warning, "Still waiting for {Kind} '{Name}' after {Seconds} s. Pass a Wait to set a limit.")]
        internal static partial void StillWaiting(ILogger logger, string kind, string name, double seconds);
    }
}

/// <summary>The lease in a response.</summary>
/// <param name="LeaseId">The lease id.</param>
/// <param name="TtlMs">The TTL.</param>
/// <param name="WaitedMs">How long the request waited at the service before the grant.</param>
internal readonly record struct LeaseTerms(string LeaseId, long TtlMs, long WaitedMs)
{
    /// <summary>How long the lease lasts from when the request was sent.</summary>
    internal TimeSpan Duration => TimeSpan.FromMilliseconds(TtlMs + WaitedMs);
}

/// <summary>A lease and the response that granted it.</summary>
internal sealed record Granted<TReply>(TReply Reply, Lease Lease);

/// <summary>A lease that a transaction can end.</summary>
/// <param name="Lease">The lease.</param>
/// <param name="Forget">Records that the transaction has ended the lease, so that it is neither renewed nor ended again.</param>
internal sealed record HeldLease(Lease Lease, Action Forget);
