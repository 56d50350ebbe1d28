using System.Buffers;
using System.Collections.Concurrent;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using LockService.Api.Guards;
using LockService.Api.Problems;
using LockService.Api.Requests;
using LockService.Recipes;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace LockService.Api.Sockets;

/// <summary>Serves the requests of one WebSocket connection.</summary>
/// <remarks>
/// <list type="number">
/// <item>Each message is read completely. Its requests start in order and then run concurrently.</item>
/// <item>Each request passes through the normal pipeline with the connection's credentials, and its response is sent when it
/// completes.</item>
/// <item>If the client disconnects, all its requests are cancelled.</item>
/// <item>If the instance shuts down or the client's credential ends, the requests in flight get their responses and the connection is then
/// closed. A request that got no response was never started.</item>
/// </list>
/// </remarks>
internal sealed partial class SocketSession(HttpContext opened, WebSocket socket, RequestDelegate pipeline, CancellationToken closing)
{
    /// <summary>The maximum number of requests in flight on one connection.</summary>
    private const int MaxRequests = 10_000;

    /// <summary>The maximum size of a message: enough for a few of the largest JSON bodies, or thousands of typical requests.</summary>
    private const int MaxMessageBytes = 4 * 1024 * 1024;

    /// <summary>The initial size of the receive buffer.</summary>
    private const int BufferBytes = 16 * 1024;

    /// <summary>Buffers that grew beyond this size are not reused.</summary>
    private const int KeptBytes = 64 * 1024;

    /// <summary>The timeout for the client's part of the close handshake.</summary>
    private static readonly TimeSpan s_closeTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, SocketExchange> _open = new(StringComparer.Ordinal);
    private readonly IServiceScopeFactory _scopes = opened.RequestServices.GetRequiredService<IServiceScopeFactory>();
    private readonly TimeProvider _clock = opened.RequestServices.GetRequiredService<TimeProvider>();
    private readonly ILogger _log = opened.RequestServices.GetRequiredService<ILogger<SocketSession>>();
    private readonly FeatureCollection _connection = ConnectionOf(opened.Features);
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SocketOutput _output = null!;
    private volatile bool _hasLeft;

    /// <summary>
    /// The number of requests whose responses are not queued yet. It is set to int.MinValue when the session stops accepting requests.
    /// </summary>
    private int _serving;

    internal async Task RunAsync()
    {
        UnreadResponses unread = opened.RequestServices.GetRequiredService<UnreadResponses>();
        var waiting = new UnreadResponse(CallerAddress.NameOf(opened), opened.Abort);
        _output = new SocketOutput(socket, opened.Abort, _clock, change => unread.Count(waiting, change));
        using CancellationTokenRegistration stop = closing.UnsafeRegister(_ => EndIfIdle(), null);
        Task receiving = ReceiveAsync(opened.RequestAborted);
        try
        {
            if (await Task.WhenAny(receiving, _idle.Task) == _idle.Task)
            {
                await _output.EndAsync();
                await socket
                    .CloseOutputAsync(
                        WebSocketCloseStatus.EndpointUnavailable,
                        "The instance is shutting down, or the credential is no longer valid. Reconnect.",
                        opened.RequestAborted
                    )
                    .WaitAsync(s_closeTimeout, _clock);
            }

            await receiving.WaitAsync(_idle.Task.IsCompleted ? s_closeTimeout : Timeout.InfiniteTimeSpan, _clock);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or TimeoutException)
        {
            // The client disconnected without a close handshake, or stopped reading.
        }
        finally
        {
            if (!receiving.IsCompleted)
            {
                // The client did not complete the close handshake.
                opened.Abort();
            }

            _hasLeft = true;
            Task sending = _output.EndAsync();
            foreach (SocketExchange exchange in _open.Values)
            {
                exchange.Cancel();
            }

            // Wait for all requests to finish: they use the connection's features, which Kestrel recycles once this method returns.
            EndIfIdle();
            await Task.WhenAll(_idle.Task, sending);
            unread.Forget(waiting);
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Copies the connection-level features that tunnelled requests need.</summary>
    internal static FeatureCollection ConnectionOf(IFeatureCollection features)
    {
        var connection = new FeatureCollection();
        connection.Set(features.Get<IHttpConnectionFeature>());
        connection.Set(features.Get<ClientConnection>());
        connection.Set(features.Get<IConnectionLifetimeFeature>());
        connection.Set(features.Get<ITlsConnectionFeature>());
        connection.Set(features.Get<CallerLiveness>());
        return connection;
    }

    private async Task ReceiveAsync(CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>(BufferBytes);
        LongBody? longMessage = null;
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult received = await socket.ReceiveAsync(
                    buffer.GetMemory(BufferBytes),
                    longMessage?.Over ?? cancellationToken
                );
                buffer.Advance(received.Count);
                if (received.MessageType == WebSocketMessageType.Close)
                {
                    await CloseAsync(cancellationToken);
                    return;
                }

                if (buffer.WrittenCount > MaxMessageBytes)
                {
                    await socket.CloseOutputAsync(
                        WebSocketCloseStatus.MessageTooBig,
                        $"A message must not exceed {MaxMessageBytes} bytes.",
                        cancellationToken
                    );
                    return;
                }

                if (received.EndOfMessage)
                {
                    Begin(buffer.WrittenSpan);
                    buffer.ResetWrittenCount();
                    buffer = buffer.Capacity > KeptBytes ? new ArrayBufferWriter<byte>(BufferBytes) : buffer;
                    longMessage?.Dispose();
                    longMessage = null;
                }
                else if (longMessage is null && buffer.WrittenCount > LongBodies.LongBytes)
                {
                    longMessage = await opened.RequestServices.GetRequiredService<LongBodies>().BeginAsync(opened);
                }
            }
        }
        catch (ProblemException e)
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.PolicyViolation, e.Problem.Kind.Code, cancellationToken);
        }
        finally
        {
            longMessage?.Dispose();
        }
    }

    /// <summary>Completes a close handshake that the client started.</summary>
    private async Task CloseAsync(CancellationToken cancellationToken)
    {
        await _output.EndAsync();
        if (socket.State == WebSocketState.CloseReceived)
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellationToken);
        }
    }

    private void Begin(ReadOnlySpan<byte> message)
    {
        List<SocketRequest> requests;
        try
        {
            requests = SocketMessage.Read(message);
        }
        catch (JsonException)
        {
            var broken = new SocketRequest();
            broken.Errors.Add("message", "must be JSON.");
            requests = [broken];
        }

        foreach (SocketRequest request in requests)
        {
            if (!request.Errors.None)
            {
                Reject(request, new InvalidRequest(request.Errors));
            }
            else if (!request.Cancelled.IsEmpty)
            {
                _open.GetValueOrDefault(Encoding.UTF8.GetString(request.Cancelled.Span))?.Cancel();
            }
            else
            {
                _ = ServeAsync(request);
            }
        }
    }

    private async Task ServeAsync(SocketRequest request)
    {
        int serving = Interlocked.Increment(ref _serving);
        if (serving < 0)
        {
            // The connection is being closed.
            return;
        }

        try
        {
            if (serving > MaxRequests)
            {
                Reject(request, new QuotaExceeded("requests in flight on one WebSocket", MaxRequests, MaxRequests));
            }
            else
            {
                await ExchangeAsync(request);
            }
        }
        catch (Exception e)
        {
            // The pipeline handles its own exceptions, so this is a bug in the tunnel itself.
            Log.Failed(_log, e, request.Method);
            opened.Abort();
        }

        Interlocked.Decrement(ref _serving);
        EndIfIdle();
    }

    private async Task ExchangeAsync(SocketRequest request)
    {
        string id = Encoding.UTF8.GetString(request.Id.Span);
        using var exchange = new SocketExchange(request, _output, opened.Abort);
        if (!_open.TryAdd(id, exchange))
        {
            request.Errors.Add("id", "is already used by a request that is still in flight.");
            Reject(request, new InvalidRequest(request.Errors));
            return;
        }

        // The host, the path base and the credentials come from the request that opened the connection.
        request.Headers.Host = opened.Request.Headers.Host;
        request.Headers.Authorization = opened.Request.Headers.Authorization;
        IHttpRequestFeature tunnelled = exchange;
        tunnelled.Scheme = opened.Request.Scheme;
        tunnelled.PathBase = opened.Request.PathBase.Value ?? "";
        tunnelled.RawTarget = tunnelled.PathBase + request.Target;
        await exchange.RunAsync(pipeline, _connection, _scopes, () => _open.TryRemove(id, out _));
    }

    private void Reject(SocketRequest request, ProblemResult problem)
    {
        var headers = new HeaderDictionary { [HeaderNames.ContentType] = ProblemResult.ContentType };
        _output.Add(
            static (output, one) => SocketResponse.Write(output, one.Id.Span, one.Problem.Kind.Status, one.Headers, one.Body),
            (request.Id, Problem: problem, Headers: headers, Body: problem.ToJson(opened.TraceIdentifier, opened.Request.PathBase))
        );
    }

    private void EndIfIdle()
    {
        if ((_hasLeft || closing.IsCancellationRequested) && Interlocked.CompareExchange(ref _serving, int.MinValue, 0) == 0)
        {
            _idle.TrySetResult();
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Error, "A {Method} request over a WebSocket failed; the connection is aborted")]
        internal static partial void Failed(ILogger log, Exception exception, string method);
    }
}
