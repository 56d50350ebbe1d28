using System.Buffers;
using System.Net.WebSockets;
using LockService.Api.Guards;

namespace LockService.Api.Sockets;

/// <summary>
/// Sends what is ready: all that has become so while the last message was on its way goes as one, in an array. A client that does not read is cut off, by
/// time or by the bytes that wait for it.
/// </summary>
/// <param name="socket">The connection.</param>
/// <param name="cut">Ends it.</param>
/// <param name="clock">The clock.</param>
/// <param name="count">Hears how many bytes more, or fewer, wait to be read, but for those that a connection has room for.</param>
internal sealed class SocketOutput(WebSocket socket, Action cut, TimeProvider clock, Action<int> count)
{
    /// <summary>Long answers wait until less than this waits.</summary>
    private const int LongBytes = 1024 * 1024;

    /// <summary>More than this is not kept for anybody: an answer has little more than 4 MiB, and few of them pass while others wait.</summary>
    private const int MaxBytes = 32 * 1024 * 1024;

    /// <summary>A buffer that was larger is not used again.</summary>
    private const int KeptBytes = 1024 * 1024;

    /// <summary>Nor is one that was larger than this, if there is nothing to send for the moment: there may be thousands of silent connections.</summary>
    private const int IdleBytes = 16 * 1024;

    /// <summary>How long one message may take to be read.</summary>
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

    /// <summary>Adds one object to what is to be sent; nothing any more once that is over.</summary>
    /// <param name="write">Writes it.</param>
    /// <param name="state">What is written.</param>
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
            change = CountAnew();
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

    /// <summary>Waits until the client has read most of what it was sent.</summary>
    internal Task RoomAsync()
    {
        lock (_gate)
        {
            return _isOver || _ready.WrittenCount < LongBytes
                ? Task.CompletedTask
                : (_room ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    /// <summary>Takes nothing more, and waits until everything has been sent. Whoever waits for room need not any more.</summary>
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
        // Others that are ready at this moment come along.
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
                // The connection is over, and whoever reads from it ends the rest.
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
            change = CountAnew();
        }

        if (change != 0)
        {
            count(change);
        }
    }

    /// <returns>The change since it was counted last.</returns>
    private int CountAnew()
    {
        int before = _countedBytes;
        _countedBytes = Math.Max(0, _sentBytes + _ready.WrittenCount - UnreadAnswers.LongBytes);
        return _countedBytes - before;
    }

    /// <returns>Nothing if nothing is ready. The sending is over then, in the eyes of whoever adds something.</returns>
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
