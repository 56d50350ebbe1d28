using System.Buffers;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;

namespace LockService.Client.Calls;

/// <summary>
/// One connection for many requests at a time. All that are ready while a message is on its way go along with the next one. If the connection breaks, nobody knows what
/// became of the requests without an answer: they fail like those of any other connection.
/// </summary>
internal sealed class ServiceSocket : IDisposable
{
    /// <summary>Fewer than the service takes of one connection, with room for those that are being cancelled.</summary>
    private const int MaxRequests = 5_000;

    /// <summary>A message takes no more requests once it is this long.</summary>
    private const int MessageBytes = 64 * 1024;

    /// <summary>Far more than the service sends at a time.</summary>
    private const int MaxAnswerBytes = 128 * 1024 * 1024;

    private const int BufferBytes = 16 * 1024;

    /// <summary>A buffer that was larger is not used again.</summary>
    private const int KeptBytes = 1024 * 1024;

    /// <summary>How often a silent connection is asked whether it lives, and how long it may take to answer.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_openingTime = TimeSpan.FromSeconds(5);

    /// <summary>A connection that nobody has used for so long is closed.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromMinutes(1);

    /// <summary>After so many of these times it is closed in any case: the next one may lead to another instance.</summary>
    private const int MaxAge = 5;

    private readonly ClientWebSocket _socket;
    private readonly TimeProvider _clock;
    private readonly Channel<Question> _toSend = Channel.CreateUnbounded<Question>(new UnboundedChannelOptions { SingleReader = true });
    private readonly ConcurrentDictionary<long, Question> _open = new();
    private readonly CancellationTokenSource _end = new();
    private readonly TaskCompletionSource _retired = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count;
    private long _last;

    private ServiceSocket(ClientWebSocket socket, Uri instance, TimeProvider clock) =>
        (_socket, Instance, _clock) = (socket, instance, clock);

    /// <summary>Who answers.</summary>
    internal Uri Instance { get; }

    /// <summary>Whether it takes another request.</summary>
    internal bool HasRoom => !Retired.IsCompleted && Volatile.Read(ref _count) < MaxRequests;

    /// <summary>Completes when it takes no requests any more. Those that it has are answered, and then it is closed.</summary>
    internal Task Retired => _retired.Task;

    /// <summary>Opens a connection in the way in which the client sends its requests, with the same credentials.</summary>
    /// <param name="http">Sends the client's requests.</param>
    /// <param name="instance">Who is to answer.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="end">Closes the connection; its requests fail.</param>
    /// <exception cref="WebSocketException">There is no service, or it has no sockets, or something on the way to it does not let them through.</exception>
    /// <exception cref="OperationCanceledException">There was no answer in time.</exception>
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
            // Before, only requests notice that nobody answers.
            socket.Options.KeepAliveTimeout = s_pingInterval;
#endif
            var address = new UriBuilder(new Uri(instance, "/v1/socket"));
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

    /// <summary>Sends a request, and waits for its answer.</summary>
    /// <exception cref="IOException">The connection ended before the answer.</exception>
    /// <exception cref="OperationCanceledException">It is cancelled.</exception>
    internal async Task<SocketAnswer> AskAsync(Call call, CancellationToken cancellation)
    {
        var question = new Question(
            Interlocked.Increment(ref _last),
            call,
            Activity.Current is { IdFormat: ActivityIdFormat.W3C } activity ? activity.Id : null
        );
        Interlocked.Increment(ref _count);
        _open[question.Id] = question;
        if (!_toSend.Writer.TryWrite(question))
        {
            Forget(question.Id);
            throw new IOException("The connection is closed.");
        }

        try
        {
            return await question.Answer.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            if (Forget(question.Id) is not null)
            {
                _toSend.Writer.TryWrite(question with { Call = null });
            }

            throw;
        }
    }

    /// <summary>Takes no more requests, and closes the connection when there are no open ones.</summary>
    internal void Retire()
    {
        _retired.TrySetResult();
        EndIfIdle();
    }

    /// <summary>Closes the connection at once; open requests fail.</summary>
    public void Dispose() => _end.Cancel();

    private async Task RunAsync(CancellationToken end)
    {
        using CancellationTokenRegistration cut = end.UnsafeRegister(static socket => ((ServiceSocket)socket!).Dispose(), this);
        Task sending = SendAsync();
        Task receiving = ReceiveAsync();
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
                ?.Answer.TrySetException(new IOException("The connection ended before the answer.", first.Exception?.GetBaseException()));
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

    private async Task SendAsync()
    {
        var message = new ArrayBufferWriter<byte>(BufferBytes);
        using var json = new Utf8JsonWriter(message);
        while (await _toSend.Reader.WaitToReadAsync(_end.Token).ConfigureAwait(false))
        {
            json.WriteStartArray();
            while (json.BytesPending + json.BytesCommitted < MessageBytes && _toSend.Reader.TryRead(out Question? next))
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

    private async Task ReceiveAsync()
    {
        var message = new ArrayBufferWriter<byte>(BufferBytes);
        while (true)
        {
            ValueWebSocketReceiveResult received = await _socket
                .ReceiveAsync(message.GetMemory(BufferBytes), _end.Token)
                .ConfigureAwait(false);
            message.Advance(received.Count);
            if (received.MessageType == WebSocketMessageType.Close || message.WrittenCount > MaxAnswerBytes)
            {
                return;
            }

            if (received.EndOfMessage)
            {
                SocketMessage.ReadAnswers(message.WrittenSpan, answer => Forget(answer.Id)?.Answer.TrySetResult(answer));
                message.ResetWrittenCount();
                if (message.Capacity > KeptBytes)
                {
                    message = new ArrayBufferWriter<byte>(BufferBytes);
                }
            }
        }
    }

    /// <returns>Null if it was answered or cancelled before.</returns>
    private Question? Forget(long id)
    {
        if (!_open.TryRemove(id, out Question? question))
        {
            return null;
        }

        Interlocked.Decrement(ref _count);
        EndIfIdle();
        return question;
    }

    private void EndIfIdle()
    {
        if (Retired.IsCompleted && Volatile.Read(ref _count) == 0)
        {
            _end.Cancel();
        }
    }

    /// <summary>A request, or that it is cancelled.</summary>
    private sealed record Question(long Id, Call? Call, string? Trace)
    {
        internal TaskCompletionSource<SocketAnswer> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
