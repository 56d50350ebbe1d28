using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using LockService.Contracts;
using LockService.Contracts.Service;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Calls;

/// <summary>
/// Sends requests, retries transient failures with the same idempotency key, and fails over between instances, by the rules in
/// <c>clients/README.md</c>. Thread-safe.
/// </summary>
internal sealed partial class ServiceCaller : IDisposable
{
    /// <summary>How long an attempt or a stream may be silent. A healthy instance sends a response or a heartbeat within 3 s.</summary>
    internal static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(8);

    /// <summary>A large upload would delay the other requests on a shared connection, and on HTTP/2 it cannot wait for a slot at the service.</summary>
    private const int MaxSharedBodyBytes = 16 * 1024;

    private static readonly TimeSpan s_withdrawalTime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_restartDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_warningInterval = TimeSpan.FromSeconds(30);

    /// <summary>The timeout of an attempt at the call's deadline. Aborting a write sooner would needlessly leave its outcome unknown.</summary>
    private static readonly TimeSpan s_minSilence = TimeSpan.FromSeconds(1);

    /// <summary>A wait beyond <see cref="Call.MaxWait"/> is resent after this time, before it would lose its queue position.</summary>
    private static readonly TimeSpan s_resendAfter = TimeSpan.FromMinutes(9);

    private readonly HttpMessageHandler? _ownHandler;
    private readonly HttpClient _http;

    /// <summary>Ends all calls except those that serve a lease.</summary>
    private readonly CancellationTokenSource _disposed = new();
    private readonly CancellationTokenSource _waitsEnded = new();
    private readonly CallQueue _queue;
    private readonly InstanceProbes _probes;
    private readonly Instances _instances;
    private readonly TimeSpan _retryTimeout;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly LogThrottle _retryWarnings;

    internal ServiceCaller(LockServiceOptions options, TimeProvider clock, ILogger logger)
    {
        (_retryTimeout, _clock, _logger) = (options.RetryTimeout, clock, logger);
        _ownHandler = options.Handler is null ? DefaultHandler.Create(options) : null;
        _http = new HttpClient(new BearerTokenHandler(options.Handler ?? _ownHandler!, options), disposeHandler: false)
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _instances = new Instances(options.AllUrls, clock);
        _queue = new CallQueue(clock, WaitsEnded);
        _probes = new InstanceProbes(_http, _instances, clock, WaitsEnded);
        _retryWarnings = new LogThrottle(s_warningInterval, clock);
        Waits = new WaitLimiter(this, _queue, clock);
    }

    internal WaitLimiter Waits { get; }

    /// <summary>Cancelled by <see cref="EndWaitsAsync"/> and by disposal.</summary>
    internal CancellationToken WaitsEnded => _waitsEnded.Token;

    /// <summary>Sends a request and retries transient failures until the deadline of its <see cref="RetrySchedule"/>.</summary>
    /// <exception cref="OperationCanceledException">The caller cancelled. The request may have been applied.</exception>
    internal Task<CallResult> SendAsync(Call call, CancellationToken cancellationToken) =>
        SendAsync(call, _retryTimeout, cancellationToken);

    /// <summary>
    /// Sends a request and retries transient failures until the caller cancels. The retries can outlast the idempotency record, so the
    /// request must be harmless to apply twice.
    /// </summary>
    internal Task<CallResult> SendUntilCancelledAsync(Call call, CancellationToken cancellationToken) =>
        SendAsync(call with { IsDuplicateHarmless = true }, Durations.Forever, cancellationToken);

    /// <summary>
    /// Waits at the service for any length of time. Transient failures are retried until the wait has elapsed, so the request must be
    /// harmless to apply twice, as a read or a request for a lease is.
    /// </summary>
    /// <param name="wait">The total time to wait, or <see cref="Timeout.InfiniteTimeSpan"/>.</param>
    /// <param name="createCall">Creates the request for a wait of at most <see cref="Call.MaxWait"/>.</param>
    /// <param name="isTimeout">Whether a result means that the wait of that request elapsed without success.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    internal async Task<CallResult> WaitAsync(
        TimeSpan wait,
        Func<TimeSpan, Call> createCall,
        Func<CallResult, bool> isTimeout,
        CancellationToken cancellationToken
    )
    {
        wait = Durations.ToFinite(wait);
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        long start = _clock.GetTimestamp();
        TimeSpan remaining = wait;
        while (true)
        {
            Call call = createCall(Durations.Min(remaining, Call.MaxWait)) with { Wait = remaining, IsDuplicateHarmless = true };
            CallResult result = await SendAsync(call, cancellationToken).ConfigureAwait(false);
            if (remaining <= Call.MaxWait || !isTimeout(result) || _clock.GetElapsedTime(start) + s_restartDelay >= wait)
            {
                return result;
            }

            // The request could not succeed within its ten minutes, or this process was suspended when the resend was due.
            await Task.Delay(s_restartDelay, _clock, cancellationToken).ConfigureAwait(false);
            remaining = Durations.Max(wait - _clock.GetElapsedTime(start), TimeSpan.Zero);
        }
    }

    /// <summary>Withdraws a cancelled call. Takes at most 2 s.</summary>
    /// <returns>The response if the call has taken effect; null if it has not, or if the service is unavailable.</returns>
    internal async Task<CallResult?> TryWithdrawAsync(Call call)
    {
        using var limit = new CancellationTokenSource(s_withdrawalTime, _clock);
        try
        {
            CallResult result = await SendAsync(call.ToWithdrawal(), limit.Token).ConfigureAwait(false);
            return result.Problem is null ? result : null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Sends one attempt of a background renewal, on a connection that no other call uses or closes.</summary>
    /// <param name="call">The request.</param>
    /// <param name="dueAt">The timestamp from which a missing response counts against the instance, although the attempt continues.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <exception cref="OperationCanceledException">The caller cancelled. The request may have been applied.</exception>
    internal async Task<CallResult> SendOnceAsync(Call call, long dueAt, CancellationToken cancellationToken)
    {
        Target target = _instances.Select(call.Path, isRenewal: true);
        _instances.SetDeadline(target, dueAt);
        try
        {
            return (await SendAttemptAsync(call, target, MaxSilence, cancellationToken).ConfigureAwait(false))!;
        }
        finally
        {
            _instances.ClearDeadline(target);
        }
    }

    /// <inheritdoc cref="LockServiceClient.PingAsync"/>
    internal async Task PingAsync(CancellationToken cancellationToken)
    {
        ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, typeof(LockServiceClient));
        var pending = _instances.SelectAll().ToDictionary(target => FindProblemAsync(target, cancellationToken));
        Dictionary<Target, Problem> problems = [];
        while (pending.Count > 0)
        {
            Task<Problem?> finished = await Task.WhenAny(pending.Keys).ConfigureAwait(false);
            Problem? problem = await finished.ConfigureAwait(false);
            if (problem is null)
            {
                // The slower requests continue, because cancelling them would close their connections.
                return;
            }

            problems.Add(pending[finished], problem);
            pending.Remove(finished);
        }

        // A recorded failure replaces all connections, so it must not happen on every check while another instance is healthy.
        foreach (Target target in problems.Keys.Where(target => LockServiceException.IsTransientProblem(problems[target])))
        {
            _instances.RecordFailure(target);
        }

        // A permanent error, such as a wrong key, says more than another instance's outage.
        throw new LockServiceException(problems.Values.MinBy(LockServiceException.IsTransientProblem)!);
    }

    /// <summary>Sends a request and parses its response.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal async Task<T> SendAsync<T>(Call call, CancellationToken cancellationToken)
    {
        CallResult result = await SendAsync(call, cancellationToken).ConfigureAwait(false);
        return result.Read<T>();
    }

    /// <summary>Reads a resource that always exists.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal Task<T> ReadAsync<T>(string path, CancellationToken cancellationToken) => SendAsync<T>(Call.Get(path), cancellationToken);

    /// <summary>Reads a resource, or returns null if it does not exist.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal async Task<T?> ReadOrNullAsync<T>(string path, CancellationToken cancellationToken)
        where T : class
    {
        CallResult result = await SendAsync(Call.Get(path), cancellationToken).ConfigureAwait(false);
        return result.SucceededUnless(ErrorCodes.NotFound) ? result.Read<T>() : null;
    }

    /// <summary>Deletes a resource, or returns false if it does not exist.</summary>
    /// <exception cref="LockServiceException">The service rejected the request or was unavailable.</exception>
    internal async Task<bool> RemoveAsync(string path, CancellationToken cancellationToken)
    {
        CallResult result = await SendAsync(Call.Change(HttpMethod.Delete, path), cancellationToken).ConfigureAwait(false);
        return result.SucceededUnless(ErrorCodes.NotFound);
    }

    /// <summary>Opens a stream of server-sent events.</summary>
    /// <returns>Null after a transient failure, once its <c>Retry-After</c> has elapsed.</returns>
    /// <exception cref="LockServiceException">The service rejected the request.</exception>
    internal async Task<(HttpResponseMessage Response, Target Target)?> OpenStreamAsync(
        string path,
        string? lastEventId,
        CancellationToken cancellationToken
    )
    {
        ObjectDisposedException.ThrowIf(_disposed.IsCancellationRequested, typeof(LockServiceClient));
        Target target = _instances.Select(path);
        Call call = Call.Get(path) with { Header = string.IsNullOrEmpty(lastEventId) ? null : ("Last-Event-ID", lastEventId) };
        using HttpRequestMessage request = call.ToRequest(target.Instance, onSending: () => { });
        request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue("text/event-stream"));
        CallResult failed;
        try
        {
            using var timeout = new InactivityTimeout(cancellationToken);
            timeout.Restart(MaxSilence);
            HttpResponseMessage response = await OpenAsync(request, target, timeout).ConfigureAwait(false);
            if (response.IsSuccessStatusCode)
            {
                return (response, target);
            }

            using (response)
            {
                byte[] body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);
                failed = CallResult.Of(target.Instance, response, body, 0);
            }
        }
        catch (Exception e) when (IsNetworkFailure(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            failed = new CallResult(0, Unreachable(target.Instance, e), []) { IsOutOfFiles = IsOutOfFiles(e) };
        }

        if (!failed.IsTransient)
        {
            throw new LockServiceException(failed.Problem!);
        }

        WarnOfRetry(failed.Problem!, "until cancelled");
        if (failed.IsInstanceUnavailable && !failed.IsOutOfFiles)
        {
            _instances.RecordFailure(target);
        }

        if (!failed.IsInstanceUnavailable || _instances.Count == 1)
        {
            await Task.Delay(failed.RetryAfter, _clock, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }

    /// <summary>Records that an open stream broke or went silent.</summary>
    internal void StreamFailed(Target target) => _instances.RecordFailure(target);

    /// <summary>Returns a list that fetches its pages while it is enumerated.</summary>
    internal ResourceList<TItem> ListAsync<TPage, TItem>(
        string path,
        string? prefix,
        Func<TPage, ListPage<TItem>> split,
        CancellationToken cancellationToken
    )
        where TItem : class => new(delimiter => ReadPagesAsync(path, prefix, delimiter, split, cancellationToken));

    /// <summary>Ends the waits, the queued calls, the streams and the probes. Work that is stopping can still make other calls.</summary>
    internal Task EndWaitsAsync() => _waitsEnded.CancelAsync();

    /// <summary>Fails all calls and closes the connections. Leases can still be renewed and released, for work that is still running.</summary>
    public void Dispose()
    {
        _waitsEnded.Cancel();
        _disposed.Cancel();
        _ownHandler?.Dispose();
    }

    /// <summary>Whether an exception means that no response arrived. A connection reset during connect throws a bare SocketException.</summary>
    internal static bool IsNetworkFailure(Exception e) =>
        e is HttpRequestException or IOException or SocketException or OperationCanceledException;

    /// <summary>Whether a failure is in this process, and so is no evidence against the instance.</summary>
    internal static bool IsLocalFailure(Exception e) => e is TokenUnavailableException || IsOutOfFiles(e);

    /// <summary>Requests the largest page size, unless the path has a query of its own.</summary>
    private async IAsyncEnumerable<ListPage<TItem>> ReadPagesAsync<TPage, TItem>(
        string path,
        string? prefix,
        string? delimiter,
        Func<TPage, ListPage<TItem>> split,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        string? limit = path.Contains('?', StringComparison.Ordinal) ? null : "1000";
        string? next = null;
        do
        {
            string address = ResourcePath.WithQuery(path, ("prefix", prefix), ("delimiter", delimiter), ("after", next), ("limit", limit));
            TPage reply = await ReadAsync<TPage>(address, cancellationToken).ConfigureAwait(false);
            ListPage<TItem> page = split(reply);
            next = page.Next;
            yield return page;
        } while (next is not null);
    }

    private async Task<CallResult> SendAsync(Call call, TimeSpan retryTimeout, CancellationToken cancellationToken)
    {
        CancellationToken disposed = call switch
        {
            { ServesLease: true } => CancellationToken.None,
            { Wait.Ticks: > 0 } => WaitsEnded,
            _ => _disposed.Token,
        };
        ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, typeof(LockServiceClient));
        using var stop = new LinkedCancellation(cancellationToken, disposed);
        try
        {
            using Turn? turn = await _queue.EnterAsync(call, retryTimeout, stop.Token).ConfigureAwait(false);
            if (turn is null)
            {
                return new CallResult(0, _queue.Unavailable, []);
            }

            return await SendWithRetriesAsync(call, turn, retryTimeout, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException e)
        {
            throw stop.Translate(e);
        }
    }

    private async Task<CallResult> SendWithRetriesAsync(Call call, Turn turn, TimeSpan retryTimeout, CancellationToken cancellationToken)
    {
        var schedule = new RetrySchedule(_clock, _clock.GetTimestamp(), call.Wait, Durations.Max(turn.RetryTimeout, call.MinRetryTime));
        bool mayHaveBeenApplied = false;
        int instanceFailures = 0;
        bool followsFailure = false;
        CallResult? reported = null;
        for (TimeSpan wait = call.Wait; reported is null || !schedule.MayHaveOutlivedRecord; wait = schedule.RemainingWait)
        {
            TimeSpan maxSilence = Durations.Min(MaxSilence, wait + Durations.Max(schedule.Remaining, s_minSilence));
            CallResult? result;
            try
            {
                Target target = _instances.Select(call.Route ?? call.Path, canRiskFailure: !followsFailure);
                result = await SendAttemptAsync(call with { Wait = wait }, target, maxSilence, cancellationToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (reported is not null)
            {
                throw CancelledAfter(reported, cancellationToken);
            }

            followsFailure = result is { IsInstanceUnavailable: true };
            if (result is null)
            {
                (mayHaveBeenApplied, reported) = (true, null);
                continue;
            }

            mayHaveBeenApplied |= result.MayHaveBeenApplied;
            if (result.MayHaveBeenApplied && call is { Key: not null, IsDuplicateHarmless: false })
            {
                schedule.LimitToRecord(result.SentAt);
            }

            // An attempt near the deadline gets less time than the service needs to report an outage, so its timeout would hide the cause.
            bool wasCutShort = result.HasTimedOut && maxSilence < MaxSilence;
            bool wouldHideCause = wasCutShort || (result.IsOutOfFiles && mayHaveBeenApplied);
            if (reported is null || !wouldHideCause)
            {
                reported = result;
            }

            // A store stays full for long, and the retries would keep a slot from the calls that still work.
            bool mustOutlastFullStore = call.EndsLease || mayHaveBeenApplied || retryTimeout == Durations.Forever;
            if (result.IsStoreFull && !mustOutlastFullStore && result.RetryAfter >= schedule.RemainingWait)
            {
                break;
            }

            if (result.IsInstanceUnavailable)
            {
                instanceFailures++;
            }

            if (!result.IsTransient)
            {
                break;
            }

            bool hasUntriedInstance = result.IsInstanceUnavailable && instanceFailures % _instances.Count != 0;
            if (schedule.DelayAfter(result, hasUntriedInstance) is not { } delay)
            {
                break;
            }

            // A resend can arrive before the service has noticed that the previous attempt was closed. That is no fault.
            if (result.Problem!.Code != ErrorCodes.IdempotencyInProgress)
            {
                WarnOfRetry(reported.Problem!, DescribeRetries(call, retryTimeout));
            }

            await DelayAfterAsync(reported, delay, cancellationToken).ConfigureAwait(false);
        }

        return mayHaveBeenApplied ? AfterUnknownOutcome(call, reported) : reported;
    }

    /// <summary>Interprets the last result of a call that has an attempt with an unknown outcome.</summary>
    private static CallResult AfterUnknownOutcome(Call call, CallResult last)
    {
        // If the earlier attempt ended the lease, the retry gets a 410, or a body that lists the lease as lost.
        if (call.EndsLease && last.Problem is null or { Code: ErrorCodes.LeaseLost })
        {
            return last with { Problem = null, Body = [] };
        }

        // The service checks the credentials before it looks for the idempotency record.
        bool isUnsettled = last.IsTransient || last.Problem?.Status is (int)HttpStatusCode.Unauthorized or (int)HttpStatusCode.Forbidden;
        bool isWrite = call.Key is not null || call.EndsLease;
        return isUnsettled && isWrite ? last with { Problem = OutcomeUnknown(last.Problem!) } : last;
    }

    /// <param name="call">The request.</param>
    /// <param name="target">The instance, against which a failure counts.</param>
    /// <param name="maxSilence">How long the attempt may be inactive before its response begins.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <returns>Null if the request is still waiting and must be resent now (<see cref="s_resendAfter"/>).</returns>
    private async Task<CallResult?> SendAttemptAsync(Call call, Target target, TimeSpan maxSilence, CancellationToken cancellationToken)
    {
        using var timeout = new InactivityTimeout(cancellationToken);
        timeout.Restart(maxSilence);
        long sentAt = _clock.GetTimestamp();
        bool hasStartedSending = false;
        CallResult result;
        try
        {
            using HttpRequestMessage request = call.ToRequest(target.Instance, OnSending);
            request.Options.Set(ConnectionPool.MayShareConnection, !target.IsRenewal && call.Body is { Length: <= MaxSharedBodyBytes });
            using HttpResponseMessage response = await OpenAsync(request, target, timeout).ConfigureAwait(false);
            hasStartedSending = true;
            if (call.Wait > TimeSpan.Zero && HeartbeatResponse.Matches(response))
            {
                _queue.RecordResponse();
            }

            Stream stream = await response.Content.ReadAsStreamAsync(timeout.Token).ConfigureAwait(false);
            var body = new ArrayBufferWriter<byte>();
            int count;
            do
            {
                if (call.Wait > Call.MaxWait && _clock.GetElapsedTime(sentAt) >= s_resendAfter)
                {
                    return null;
                }

                timeout.Restart(MaxSilence);
                count = await stream.ReadAsync(body.GetMemory(), timeout.Token).ConfigureAwait(false);
                body.Advance(count);
            } while (count > 0);

            result = CallResult.Of(target.Instance, response, body.WrittenSpan.ToArray(), sentAt);
        }
        catch (Exception e) when (IsNetworkFailure(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            result = new CallResult(sentAt, Unreachable(target.Instance, e), [])
            {
                WasInterrupted = hasStartedSending || !CanPrecedeSending(e),
                HasTimedOut = e is OperationCanceledException,
                IsOutOfFiles = IsOutOfFiles(e),
            };
            if (IsLocalFailure(e))
            {
                _queue.RecordFailure(result.Problem!);
                return result;
            }
        }

        if (result.IsInstanceUnavailable)
        {
            _instances.RecordFailure(target);
            _queue.RecordFailure(result.Problem!);
        }
        else
        {
            _queue.RecordResponse();
            _probes.AfterResponse(target);
        }

        return result;

        void OnSending()
        {
            hasStartedSending = true;
            call.OnSending?.Invoke();
            timeout.Restart(maxSilence);
        }
    }

    /// <summary>Returns null if the instance is ready and accepts the credentials.</summary>
    private async Task<Problem?> FindProblemAsync(Target target, CancellationToken cancellationToken)
    {
        using var timeout = new InactivityTimeout(cancellationToken);
        timeout.Restart(MaxSilence);
        try
        {
            using HttpRequestMessage request = Call.Get("/readyz?authenticate=true").ToRequest(target.Instance, onSending: () => { });
            using HttpResponseMessage response = await OpenAsync(request, target, timeout).ConfigureAwait(false);
            byte[] body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);

            // Parsing rejects a 200 from something else, such as a proxy's login page.
            _ = CallResult.Of(target.Instance, response, body, sentAt: 0).Read<ProbeReply>();
            return null;
        }
        catch (LockServiceException e)
        {
            return e.Problem;
        }
        catch (Exception e) when (IsNetworkFailure(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return Unreachable(target.Instance, e);
        }
    }

    /// <summary>Sends a request, and waits until its response begins. If the caller cancels before that, the instance gets a probe.</summary>
    private async Task<HttpResponseMessage> OpenAsync(HttpRequestMessage request, Target target, InactivityTimeout timeout)
    {
        request.Options.Set(ConnectionPool.Attempt, target);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception) when (timeout.IsCancelledByCaller)
        {
            _probes.Start(target);
            throw;
        }
    }

    /// <summary>Whether a failure can occur while connecting: DNS, TCP, a proxy tunnel, the TLS handshake, or a timeout in any of them.</summary>
    private static bool CanPrecedeSending(Exception e) =>
        e is SocketException or OperationCanceledException or TokenUnavailableException
        || (e as HttpRequestException)?.HttpRequestError
            is HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError
                or HttpRequestError.SecureConnectionError
                or HttpRequestError.ProxyTunnelError;

    private static bool IsOutOfFiles(Exception e) =>
        e.GetBaseException() is SocketException { SocketErrorCode: SocketError.TooManyOpenSockets };

    /// <summary>A caller whose deadline ends during an outage needs to know why the call took so long.</summary>
    private static TaskCanceledException CancelledAfter(CallResult failed, CancellationToken cancellationToken) =>
        new(
            $"The call was cancelled while it was being retried. {failed.Problem!.Detail}",
            new LockServiceException(failed.Problem),
            cancellationToken
        );

    private async Task DelayAfterAsync(CallResult failed, TimeSpan delay, CancellationToken cancellationToken)
    {
        await Task.Delay(delay, _clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (cancellationToken.IsCancellationRequested)
        {
            throw CancelledAfter(failed, cancellationToken);
        }
    }

    private static string DescribeRetries(Call call, TimeSpan retryTimeout)
    {
        if (retryTimeout == Durations.Forever)
        {
            return "until cancelled";
        }

        return Durations.Max(call.Wait, call.MinRetryTime) >= retryTimeout ? "until the wait ends" : $"for {retryTimeout.TotalSeconds:0} s";
    }

    /// <summary>Logs at most one warning every 30 s, however many calls are retrying.</summary>
    internal void WarnOfRetry(Problem problem, string howLong)
    {
        if (_retryWarnings.TryEnter())
        {
            Log.Retrying(_logger, problem.Detail, howLong);
        }
    }

    /// <summary>The result of the last attempt says nothing about an earlier attempt whose response was lost.</summary>
    private static Problem OutcomeUnknown(Problem last)
    {
        if (last.Code == ErrorCodes.OutcomeUnknown)
        {
            return last;
        }

        string detail = $"{last.Detail} An attempt may have reached the service, so the request may or may not have been applied.";
        return LocalProblems.OutcomeUnknown(detail) with { RetryAfterMs = last.RetryAfterMs };
    }

    private static Problem Unreachable(Uri instance, Exception failure)
    {
        string reason = failure switch
        {
            OperationCanceledException => "the request timed out",
            TokenUnavailableException => failure.Message.TrimEnd('.'),
            _ when IsOutOfFiles(failure) => "this process has too many open files, so nothing was sent. Raise its limit (ulimit -n)",
            _ => failure.GetBaseException().Message.TrimEnd('.'),
        };
        return LocalProblems.Unreachable($"The service at {Instances.Describe(instance)} cannot be reached: {reason}.");
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "{Reason} Retrying {HowLong}.")]
        internal static partial void Retrying(ILogger logger, string reason, string howLong);
    }
}
