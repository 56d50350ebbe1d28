using LockService.ZooKeeper.Protocol;

namespace LockService.EmbeddedStore.Connections;

/// <summary>
/// A connection to a client in the same process. <see cref="Client"/> is the client's end, a blocking stream like that of a socket.
/// </summary>
/// <remarks>
/// The client's threads write requests to the inbox and read responses from a buffer that the server thread fills. A lock protects that
/// buffer.
/// </remarks>
internal sealed class InProcessConnection : ClientConnection
{
    /// <summary>The client is disconnected if the responses that it has not yet read exceed this many bytes.</summary>
    private const int MaxUnread = 256 * 1024 * 1024;

    private readonly object _gate = new();
    private readonly Inbox _inbox;
    private byte[] _unread = new byte[16 * 1024];
    private int _start;
    private int _end;
    private bool _closed;

    internal InProcessConnection(Outbox outbox, Inbox inbox)
        : base(outbox, address: null)
    {
        _inbox = inbox;
        Client = new ClientStream(this);
    }

    internal Stream Client { get; }

    internal override void Close()
    {
        lock (_gate)
        {
            if (_closed)
            {
                return;
            }

            _closed = true;
            Monitor.PulseAll(_gate);
        }

        _inbox.Add(this, null);
    }

    protected override void Send(ReadOnlySpan<byte> bytes)
    {
        lock (_gate)
        {
            int unread = _end - _start;
            if (unread + bytes.Length <= MaxUnread)
            {
                if (_unread.Length - _end < bytes.Length)
                {
                    byte[] target =
                        unread + bytes.Length <= _unread.Length ? _unread : new byte[Math.Max(_unread.Length * 2, unread + bytes.Length)];
                    _unread.AsSpan(_start, unread).CopyTo(target);
                    (_unread, _start, _end) = (target, 0, unread);
                }

                bytes.CopyTo(_unread.AsSpan(_end));
                _end += bytes.Length;
                Monitor.Pulse(_gate);
                return;
            }
        }

        Close();
    }

    private int Read(Span<byte> buffer, int timeoutMs)
    {
        lock (_gate)
        {
            while (_start == _end && !_closed)
            {
                if (!Monitor.Wait(_gate, timeoutMs))
                {
                    throw new IOException($"The embedded store sent nothing for {timeoutMs} ms.");
                }
            }

            int count = Math.Min(buffer.Length, _end - _start);
            _unread.AsSpan(_start, count).CopyTo(buffer);
            _start += count;
            if (_start == _end)
            {
                _start = _end = 0;
            }

            return count;
        }
    }

    private sealed class ClientStream(InProcessConnection connection) : Stream
    {
        private readonly FrameBuffer _frames = new();

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override bool CanTimeout => true;

        public override int ReadTimeout { get; set; } = Timeout.Infinite;

        public override int WriteTimeout { get; set; } = Timeout.Infinite;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(Span<byte> buffer) => connection.Read(buffer, ReadTimeout);

        public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (Volatile.Read(ref connection._closed))
            {
                throw new IOException("The embedded store closed the connection.");
            }

            try
            {
                _frames.Add(buffer);
            }
            catch (ProtocolException e)
            {
                connection.Close();
                throw new IOException(e.Message, e);
            }

            if (_frames.TryTake(out FrameBatch frames))
            {
                connection._inbox.Add(connection, frames);
            }
        }

        public override void Flush() { }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            connection.Close();
            base.Dispose(disposing);
        }
    }
}
