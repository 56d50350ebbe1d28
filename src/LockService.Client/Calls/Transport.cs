using System.Buffers;
using LockService.Contracts;
using LockService.Contracts.Service;

namespace LockService.Client.Calls;

/// <summary>Sends single requests to single instances, and ends those that stay silent. It never retries. Thread-safe.</summary>
internal sealed class Transport : IDisposable
{
    /// <summary>How long an attempt or a stream may be silent. A healthy instance sends a response or a heartbeat within 3 s.</summary>
    internal static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(8);

    /// <summary>A large upload would delay the other requests on a shared connection, and on HTTP/2 it cannot wait for a slot at the service.</summary>
    private const int MaxSharedBodyBytes = 16 * 1024;

    /// <summary>A wait beyond <see cref="Call.MaxWait"/> is resent after this time, before it would lose its queue position.</summary>
    private static readonly TimeSpan s_resendAfter = TimeSpan.FromMinutes(9);

    private static readonly string s_userAgent = $"lockservice-dotnet/{typeof(Transport).Assembly.GetName().Version!.ToString(3)}";

    private readonly HttpMessageHandler? _ownHandler;
    private readonly HttpClient _http;
    private readonly Instances _instances;
    private readonly InstanceProbes _probes;
    private readonly CallQueue _queue;
    private readonly TimeProvider _clock;

    internal Transport(LockServiceOptions options, Instances instances, CallQueue queue, TimeProvider clock, CancellationToken closed)
    {
        (_instances, _queue, _clock) = (instances, queue, clock);
        _ownHandler = options.Handler is null ? DefaultHandler.Create(options) : null;
        _http = new HttpClient(new BearerTokenHandler(options.Handler ?? _ownHandler!, options), disposeHandler: false)
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _http.DefaultRequestHeaders.UserAgent.ParseAdd(s_userAgent);
        _probes = new InstanceProbes(_http, instances, clock, closed);
    }

    internal Instances Instances => _instances;

    /// <summary>Sends one attempt, and records its result for the instance and for the queued calls.</summary>
    /// <param name="call">The request.</param>
    /// <param name="target">The instance, against which a failure counts.</param>
    /// <param name="maxSilence">How long the attempt may be inactive before its response begins.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <returns>Null if the request is still waiting and must be resent now (<see cref="s_resendAfter"/>).</returns>
    internal async Task<CallResult?> SendAsync(Call call, Target target, TimeSpan maxSilence, CancellationToken cancellationToken)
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
        catch (Exception e) when (NetworkFailure.Matches(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            result = new CallResult(sentAt, NetworkFailure.ToProblem(target.Instance, e), [])
            {
                WasInterrupted = hasStartedSending || !NetworkFailure.CanPrecedeSending(e),
                HasTimedOut = e is OperationCanceledException,
                IsOutOfFiles = NetworkFailure.IsOutOfFiles(e),
            };
            if (NetworkFailure.IsLocal(e))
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

    /// <summary>Sends one attempt of a background renewal, on a connection that no other call uses or closes.</summary>
    /// <param name="call">The request.</param>
    /// <param name="dueAt">The timestamp from which a missing response counts against the instance, although the attempt continues.</param>
    /// <param name="cancellationToken">Cancels the attempt.</param>
    /// <exception cref="OperationCanceledException">The caller cancelled. The request may have been applied.</exception>
    internal async Task<CallResult> SendRenewalAsync(Call call, long dueAt, CancellationToken cancellationToken)
    {
        Target target = _instances.Select(call.Path, isRenewal: true);
        _instances.SetDeadline(target, dueAt);
        try
        {
            return (await SendAsync(call, target, MaxSilence, cancellationToken).ConfigureAwait(false))!;
        }
        finally
        {
            _instances.ClearDeadline(target);
        }
    }

    /// <summary>Reads a path from one instance. A failure does not count against that instance.</summary>
    /// <returns>The parsed response, or else the problem. A 200 from something else, such as a proxy's login page, is a problem too.</returns>
    internal async Task<(T? Reply, Problem? Problem)> TryReadAsync<T>(string path, Target target, CancellationToken cancellationToken)
        where T : class
    {
        using var timeout = new InactivityTimeout(cancellationToken);
        timeout.Restart(MaxSilence);
        try
        {
            using HttpRequestMessage request = Call.Get(path).ToRequest(target.Instance, onSending: () => { });
            using HttpResponseMessage response = await OpenAsync(request, target, timeout).ConfigureAwait(false);
            byte[] body = await response.Content.ReadAsByteArrayAsync(timeout.Token).ConfigureAwait(false);
            return (CallResult.Of(target.Instance, response, body, sentAt: 0).Read<T>(), null);
        }
        catch (LockServiceException e)
        {
            return (null, e.Problem);
        }
        catch (Exception e) when (NetworkFailure.Matches(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (null, NetworkFailure.ToProblem(target.Instance, e));
        }
    }

    /// <inheritdoc cref="LockServiceClient.PingAsync"/>
    internal async Task PingAsync(CancellationToken cancellationToken)
    {
        var pending = _instances
            .SelectAll()
            .ToDictionary(target => TryReadAsync<ProbeReply>("/readyz?authenticate=true", target, cancellationToken));
        Dictionary<Target, Problem> problems = [];
        await foreach (Task<(ProbeReply?, Problem?)> finished in Task.WhenEach(pending.Keys).ConfigureAwait(false))
        {
            (_, Problem? problem) = await finished.ConfigureAwait(false);
            if (problem is null)
            {
                // The slower requests continue, because cancelling them would close their connections.
                return;
            }

            problems.Add(pending[finished], problem);
        }

        // A recorded failure replaces all connections, so it must not happen on every check while another instance is healthy.
        foreach (Target target in problems.Keys.Where(target => LockServiceException.IsTransientProblem(problems[target])))
        {
            _instances.RecordFailure(target);
        }

        // A permanent error, such as a wrong key, says more than another instance's outage.
        throw new LockServiceException(problems.Values.MinBy(LockServiceException.IsTransientProblem)!);
    }

    /// <summary>Sends a request, and waits until its response begins. If the caller cancels before that, the instance gets a probe.</summary>
    internal async Task<HttpResponseMessage> OpenAsync(HttpRequestMessage request, Target target, InactivityTimeout timeout)
    {
        request.Options.Set(ConnectionPool.Attempt, target);
        try
        {
            return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception) when (timeout.IsCancelledByCaller)
        {
            _probes.AfterCancellation(target);
            throw;
        }
    }

    /// <summary>Closes the connections. Later requests use temporary ones.</summary>
    public void Dispose() => _ownHandler?.Dispose();
}
