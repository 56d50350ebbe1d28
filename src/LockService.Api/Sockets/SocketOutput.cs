using System.Buffers;
using System.Net.WebSockets;
using LockService.Api.Guards;

namespace LockService.Api.Sockets;

/// <summary>
/// The output queue of a WebSocket. Responses that complete while a message is being sent are batched into the next message as an array. A
/// client that does not read is disconnected after a timeout, or when too many bytes are queued.
/// </summary>
/// <param name="socket">The connection.</param>
/// <param name="cut">Aborts the connection.</param>
/// <param name="clock">The clock.</param>
/// <param name="count">
/// Receives each change in the number of unread bytes, excluding those that fit in the connection's write buffer.
/// </param>
internal sealed class SocketOutput(WebSocket socket, Action cut, TimeProvider clock, Action<int> count)
{
    /// <summary>Writers that flush wait while at least this many bytes are queued.</summary>
    private const int LongBytes = 1024 * 1024;

    /// <summary>
    /// The connection is aborted if more than this is queued. Backpressure normally keeps the queue to a few responses of about 4 MiB.
    /// </summary>
    private const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>Buffers that grew beyond this size are not reused.</summary>
    private const int KeptBytes = 1024 * 1024;

    /// <summary>The largest buffer kept while there is nothing to send, because there may be thousands of idle connections.</summary>
    private const int IdleBytes = 16 * 1024;

    /// <summary>The deadline for the client to read one message.</summary>
    private static readonly TimeSpan s_readingTime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private ArrayBufferWriter<byte> _ready = NewBuffer();
    private ArrayBufferWriter<byte> _sent = NewBuffer();
    private int _count;
    private int _sentBytes;
    private int _countedBytes;
    private Task _sending = Task.CompletedTask;
    private TaskCompletionSource? _room;
    private bool _isOver;

    /// <summary>Queues one JSON object for sending. Does nothing after the output has ended.</summary>
    /// <param name="write">Writes the object to the buffer.</param>
    /// <param name="state">The argument for <paramref name="write"/>.</param>
    internal void Add<T>(Action<IBufferWriter<byte>, T> write, T state)
    {
        bool isTooMuch;
        int change;
        lock (_gate)
        {
            if (_isOver)
            {
                return;
            }

            _ready.Write(_count == 0 ? "["u8 : ","u8);
            write(_ready, state);
            _count++;
            isTooMuch = _ready.WrittenCount > MaxBytes;
            change = Recount();
            if (_sending.IsCompleted)
            {
                _sending = SendAsync();
            }
        }

        if (change != 0)
        {
            count(change);
        }

        if (isTooMuch)
        {
            cut();
        }
    }

    /// <summary>Waits until the queue is short enough to accept more output.</summary>
    internal Task RoomAsync()
    {
        lock (_gate)
        {
            return _isOver || _ready.WrittenCount < LongBytes
                ? Task.CompletedTask
                : (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Stops accepting output, releases blocked writers, and waits until the queue has been sent.</summary>
    internal Task EndAsync()
    {
        lock (_gate)
        {
            _isOver = true;
            _room?.TrySetResult();
            return _sending;
        }
    }

    private static ArrayBufferWriter<byte> NewBuffer() => new(4096);

    private static ArrayBufferWriter<byte> Reuse(ArrayBufferWriter<byte> buffer, int most) => buffer.Capacity > most ? NewBuffer() : buffer;

    private async Task SendAsync()
    {
        // Yield, so that other responses that complete at the same time join this batch.
        await Task.Yield();
        while (Take() is { Length: > 0 } message)
        {
            using var limit = new CancellationTokenSource(s_readingTime, clock);
            try
            {
                await socket.SendAsync(
                    message,
                    WebSocketMessageType.Text,
                    WebSocketMessageFlags.EndOfMessage | WebSocketMessageFlags.DisableCompression,
                    limit.Token
                );
                HasSent();
            }
            catch (Exception e)
                when (e is WebSocketException or OperationCanceledException or ObjectDisposedException or InvalidOperationException)
            {
                // The connection has failed. Aborting it makes the receive loop clean up the session.
                _ = EndAsync();
                cut();
                return;
            }
        }
    }

    private void HasSent()
    {
        int change;
        lock (_gate)
        {
            _sentBytes = 0;
            change = Recount();
        }

        if (change != 0)
        {
            count(change);
        }
    }

    /// <returns>The change in unread bytes since the previous call.</returns>
    private int Recount()
    {
        int before = _countedBytes;
        _countedBytes = Math.Max(0, _sentBytes + _ready.WrittenCount - UnreadResponses.LongBytes);
        return _countedBytes - before;
    }

    /// <returns>
    /// The next message, or empty if the queue is empty. In that case the send loop is marked as finished, so that the next Add restarts
    /// it.
    /// </returns>
    private ReadOnlyMemory<byte> Take()
    {
        lock (_gate)
        {
            if (_count == 0)
            {
                _sending = Task.CompletedTask;
                _ready = Reuse(_ready, IdleBytes);
                _sent = Reuse(_sent, IdleBytes);
                return default;
            }

            if (_count > 1)
            {
                _ready.Write("]"u8);
            }

            ReadOnlyMemory<byte> message = _count > 1 ? _ready.WrittenMemory : _ready.WrittenMemory[1..];
            (_ready, _sent) = (Reuse(_sent, KeptBytes), _ready);
            _ready.ResetWrittenCount();
            _sentBytes = message.Length;
            _count = 0;
            _room?.TrySetResult();
            _room = null;
            return message;
        }
    }
}
