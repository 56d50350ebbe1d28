using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;

namespace LockService.Client.Calls;

/// <summary>
/// A WebSocket that multiplexes requests. Requests that queue up while a message is being sent are batched into the next message. If the
/// connection breaks, pending requests fail with an unknown outcome, as they would over HTTP.
/// </summary>
internal sealed class ServiceSocket : IDisposable
{
    /// <summary>Below the service's limit per connection, to leave capacity for requests that are being cancelled.</summary>
    private const int MaxRequests = 5_000;

    /// <summary>The size at which a batch is closed.</summary>
    private const int MessageBytes = 64 * 1024;

    /// <summary>A safety limit, far above the largest message that the service sends.</summary>
    private const int MaxResponseBytes = 128 * 1024 * 1024;

    private const int BufferBytes = 16 * 1024;

    /// <summary>A receive buffer that has grown beyond this size is replaced.</summary>
    private const int KeptBytes = 1024 * 1024;

    /// <summary>The interval between pings on an idle connection, and the timeout for each pong.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_progressInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan s_openingTime = TimeSpan.FromSeconds(5);

    /// <summary>The connection is closed after being unused for this long.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromMinutes(1);

    /// <summary>The maximum lifetime, in multiples of the idle time. Reconnecting lets a load balancer redistribute clients.</summary>
    private const int MaxAge = 5;

    private readonly ClientWebSocket _socket;
    private readonly TimeProvider _clock;
    private readonly Channel<PendingRequest> _toSend = Channel.CreateUnbounded<PendingRequest>(
        new UnboundedChannelOptions { SingleReader = true }
    );
    private readonly ConcurrentDictionary<long, PendingRequest> _open = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _retired = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;
    private long _last;

    private ServiceSocket(ClientWebSocket socket, Uri instance, TimeProvider clock) =>
        (_socket, Instance, _clock) = (socket, instance, clock);

    /// <summary>The instance at the other end.</summary>
    internal Uri Instance { get; }

    /// <summary>Whether the connection accepts another request.</summary>
    internal bool HasCapacity => !Retired.IsCompleted && Volatile.Read(ref _count) < MaxRequests;

    /// <summary>Completes when the connection stops accepting requests. It closes after the pending responses have arrived.</summary>
    internal Task Retired => _retired.Task;

    /// <summary>Opens a connection with the client's handler and credentials.</summary>
    /// <param name="http">The client's HTTP client.</param>
    /// <param name="instance">The instance's base URL.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="end">Closes the connection and fails its pending requests.</param>
    /// <exception cref="WebSocketException">The service is unreachable, or it or a proxy does not support WebSockets.</exception>
    /// <exception cref="OperationCanceledException">The handshake timed out.</exception>
    internal static async Task<ServiceSocket> OpenAsync(HttpClient http, Uri instance, TimeProvider clock, CancellationToken end)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(end);
        limit.CancelAfter(s_openingTime);
        var socket = new ClientWebSocket();
        try
        {
            socket.Options.AddSubProtocol("lockservice.v1");
            socket.Options.KeepAliveInterval = s_pingInterval;
#if NET9_0_OR_GREATER
            // On .NET 8, a dead peer is detected only by request timeouts.
            socket.Options.KeepAliveTimeout = s_pingInterval;
#endif
            var address = new UriBuilder(Instances.Resolve(instance, "/v1/socket"));
            address.Scheme = address.Scheme == Uri.UriSchemeHttps ? Uri.UriSchemeWss : Uri.UriSchemeWs;
            await socket.ConnectAsync(address.Uri, http, limit.Token).ConfigureAwait(false);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        var opened = new ServiceSocket(socket, instance, clock);
        _ = opened.RunAsync(end);
        return opened;
    }

    /// <summary>Sends a request and waits for its response.</summary>
    /// <exception cref="IOException">The connection closed before the response arrived.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    internal async Task<SocketResponse> SendAsync(Call call, Action onProgress, CancellationToken cancellationToken)
    {
        var request = new PendingRequest(
            Interlocked.Increment(ref _last),
            call,
            Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity ? activity.Id : null,
            onProgress
        );
        Interlocked.Increment(ref _count);
        _open[request.Id] = request;
        if (!_toSend.Writer.TryWrite(request))
        {
            Forget(request.Id);
            throw new IOException("The connection is closed.");
        }

        try
        {
            return await request.Completion.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            if (Forget(request.Id) is not null)
            {
                _toSend.Writer.TryWrite(request with { Call = null });
            }

            throw;
        }
    }

    /// <summary>Stops accepting requests, and closes the connection once none is pending.</summary>
    internal void Retire()
    {
        _retired.TrySetResult();
        EndIfIdle();
    }

    /// <summary>Closes the connection immediately. Pending requests fail.</summary>
    public void Dispose() => _end.Cancel();

    private async Task RunAsync(CancellationToken end)
    {
        using CancellationTokenRegistration cut = end.UnsafeRegister(static socket => ((ServiceSocket)socket!).Dispose(), this);
        Task sending = SendLoopAsync();
        Task receiving = ReceiveLoopAsync();
        Task aging = AgeAsync();
        Task first = await Task.WhenAny(sending, receiving).ConfigureAwait(false);
        _retired.TrySetResult();
        _toSend.Writer.Complete();
        await _end.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(sending, receiving, aging).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _socket.Dispose();
        foreach (long id in _open.Keys)
        {
            Forget(id)
                ?.Completion.TrySetException(
                    new IOException("The connection closed before the response arrived.", first.Exception?.GetBaseException())
                );
        }
    }

    private async Task AgeAsync()
    {
        long before = -1;
        for (int age = 0; age < MaxAge && before != Volatile.Read(ref _last); age++)
        {
            before = Volatile.Read(ref _last);
            await Task.Delay(s_idleTime, _clock, _end.Token).ConfigureAwait(false);
        }

        Retire();
    }

    private async Task SendLoopAsync()
    {
        var message = new ArrayBufferWriter<byte>(BufferBytes);
        using var json = new Utf8JsonWriter(message);
        while (await _toSend.Reader.WaitToReadAsync(_end.Token).ConfigureAwait(false))
        {
            json.WriteStartArray();
            while (json.BytesPending + json.BytesCommitted < MessageBytes && _toSend.Reader.TryRead(out PendingRequest? next))
            {
                if (next.Call is null)
                {
                    SocketMessage.WriteCancel(json, next.Id);
                }
                else if (_open.ContainsKey(next.Id))
                {
                    SocketMessage.WriteRequest(json, next.Id, next.Call, next.Trace);
                }
            }

            json.WriteEndArray();
            json.Flush();
            await _socket.SendAsync(message.WrittenMemory, WebSocketMessageType.Text, endOfMessage: true, _end.Token).ConfigureAwait(false);
            message.ResetWrittenCount();
            json.Reset();
        }
    }

    private async Task ReceiveLoopAsync()
    {
        var message = new ArrayBufferWriter<byte>(BufferBytes);
        long progressAt = 0;
        while (true)
        {
            ValueWebSocketReceiveResult received = await _socket
                .ReceiveAsync(message.GetMemory(BufferBytes), _end.Token)
                .ConfigureAwait(false);
            if (message.WrittenCount == 0)
            {
                progressAt = _clock.GetTimestamp();
            }
            else if (_clock.GetElapsedTime(progressAt) > s_progressInterval)
            {
                // A large message is arriving slowly. Every pending response is queued behind it, so none of them may time out.
                progressAt = _clock.GetTimestamp();
                foreach (PendingRequest pending in _open.Values)
                {
                    pending.OnProgress();
                }
            }

            message.Advance(received.Count);
            if (received.MessageType == WebSocketMessageType.Close || message.WrittenCount > MaxResponseBytes)
            {
                return;
            }

            if (received.EndOfMessage)
            {
                SocketMessage.ReadResponses(message.WrittenSpan, response => Forget(response.Id)?.Completion.TrySetResult(response));
                message.ResetWrittenCount();
                if (message.Capacity > KeptBytes)
                {
                    message = new ArrayBufferWriter<byte>(BufferBytes);
                }
            }
        }
    }

    /// <returns>Null if the request has already completed or been cancelled.</returns>
    private PendingRequest? Forget(long id)
    {
        if (!_open.TryRemove(id, out PendingRequest? request))
        {
            return null;
        }

        Interlocked.Decrement(ref _count);
        EndIfIdle();
        return request;
    }

    private void EndIfIdle()
    {
        if (Retired.IsCompleted && Volatile.Read(ref _count) == 0)
        {
            _end.Cancel();
        }
    }

    /// <summary>A request to send. With a null <see cref="Call"/>, it is the cancellation of an earlier request.</summary>
    private sealed record PendingRequest(long Id, Call? Call, string? Trace, Action OnProgress)
    {
        internal TaskCompletionSource<SocketResponse> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
