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

/// <summary>One client's connection.</summary>
/// <remarks>
/// 1. A message is read as a whole, and its requests begin in their order, without waiting for each other.
/// 2. Each goes the way of a request of its own, with the connection's credentials, and is answered when it is ready.
/// 3. A client that leaves cancels all of them. If the instance shuts down, or the client's permission ends, they are answered, and then the connection is closed:
/// what has no answer then was not begun.
/// </remarks>
internal sealed partial class SocketSession(HttpContext opened, WebSocket socket, RequestDelegate pipeline, CancellationToken closing)
{
    /// <summary>Requests that may be under way at one moment.</summary>
    private const int MaxRequests = 10_000;

    /// <summary>The most bytes of a message: a few of the largest bodies, or thousands of usual requests.</summary>
    private const int MaxMessageBytes = 4 * 1024 * 1024;

    /// <summary>What a buffer has at first.</summary>
    private const int BufferBytes = 16 * 1024;

    /// <summary>A buffer that was larger is not used again.</summary>
    private const int KeptBytes = 64 * 1024;

    /// <summary>How long a client may take to answer that the connection is closed.</summary>
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, SocketExchange> _open = new(StringComparer.Ordinal);
    private readonly IServiceScopeFactory _scopes = opened.RequestServices.GetRequiredService<IServiceScopeFactory>();
    private readonly TimeProvider _clock = opened.RequestServices.GetRequiredService<TimeProvider>();
    private readonly ILogger _log = opened.RequestServices.GetRequiredService<ILogger<SocketSession>>();
    private readonly FeatureCollection _connection = ConnectionOf(opened.Features);
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SocketOutput _output = null!;
    private volatile bool _hasLeft;

    /// <summary>Requests whose answers are not with the output yet. Far below zero once no other one may begin.</summary>
    private int _serving;

    internal async Task RunAsync()
    {
        UnreadAnswers unread = opened.RequestServices.GetRequiredService<UnreadAnswers>();
        var waiting = new UnreadAnswer(CallerAddress.NameOf(opened), opened.Abort);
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
                        "The instance shuts down, or the permission has ended. Connect again.",
                        opened.RequestAborted
                    )
                    .WaitAsync(s_farewell, _clock);
            }

            await receiving.WaitAsync(_idle.Task.IsCompleted ? s_farewell : Timeout.InfiniteTimeSpan, _clock);
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or TimeoutException)
        {
            // The client has gone without a word, or does not read any more.
        }
        finally
        {
            if (!receiving.IsCompleted)
            {
                // It was told that the connection is closed, and says nothing.
                opened.Abort();
            }

            _hasLeft = true;
            Task sending = _output.EndAsync();
            foreach (SocketExchange exchange in _open.Values)
            {
                exchange.Cancel();
            }

            // The server takes the connection back afterwards, and requests use it for as long as they last.
            EndIfIdle();
            await Task.WhenAll(_idle.Task, sending);
            unread.Forget(waiting);
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>What requests know of the connection that they came through.</summary>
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

    private async Task ReceiveAsync(CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>(BufferBytes);
        LongBody? longMessage = null;
        try
        {
            while (true)
            {
                ValueWebSocketReceiveResult received = await socket.ReceiveAsync(
                    buffer.GetMemory(BufferBytes),
                    longMessage?.Over ?? cancellation
                );
                buffer.Advance(received.Count);
                if (received.MessageType == WebSocketMessageType.Close)
                {
                    await CloseAsync(cancellation);
                    return;
                }

                if (buffer.WrittenCount > MaxMessageBytes)
                {
                    await socket.CloseOutputAsync(
                        WebSocketCloseStatus.MessageTooBig,
                        $"A message has {MaxMessageBytes} bytes at most.",
                        cancellation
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
            await socket.CloseOutputAsync(WebSocketCloseStatus.PolicyViolation, e.Problem.Kind.Code, cancellation);
        }
        finally
        {
            longMessage?.Dispose();
        }
    }

    /// <summary>The client has closed its side.</summary>
    private async Task CloseAsync(CancellationToken cancellation)
    {
        await _output.EndAsync();
        if (socket.State == WebSocketState.CloseReceived)
        {
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, cancellation);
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
                Refuse(request, new InvalidRequest(request.Errors));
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
                Refuse(request, new QuotaExceeded("requests of one connection", MaxRequests, MaxRequests));
            }
            else
            {
                await ExchangeAsync(request);
            }
        }
        catch (Exception e)
        {
            // The pipeline answers whatever goes wrong in it. This went wrong around it.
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
            request.Errors.Add("id", "is that of another request, which is not answered yet.");
            Refuse(request, new InvalidRequest(request.Errors));
            return;
        }

        // Who the client is was said when the connection was opened, and to whom it speaks.
        request.Headers.Host = opened.Request.Headers.Host;
        request.Headers.Authorization = opened.Request.Headers.Authorization;
        await exchange.RunAsync(pipeline, _connection, _scopes, () => _open.TryRemove(id, out _));
    }

    private void Refuse(SocketRequest request, ProblemResult problem)
    {
        var headers = new HeaderDictionary { [HeaderNames.ContentType] = ProblemResult.ContentType };
        _output.Add(
            static (output, one) => SocketAnswer.Write(output, one.Id.Span, one.Problem.Kind.Status, one.Headers, one.Body),
            (request.Id, Problem: problem, Headers: headers, Body: problem.ToJson(opened.TraceIdentifier))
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
        [LoggerMessage(1, LogLevel.Error, "A {Method} that came through a socket failed; the connection is ended")]
        internal static partial void Failed(ILogger log, Exception exception, string method);
    }
}
