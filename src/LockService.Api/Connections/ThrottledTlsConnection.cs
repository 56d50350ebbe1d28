using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Connections;

/// <summary>Wraps a connection to bound the CPU time that its TLS handshake can take from other clients.</summary>
/// <remarks>
/// <para>
/// The TLS library signs each handshake on a pool thread, and verifies every signature in a client's chain before any callback can look at
/// the chain. A fleet that reconnects, or a stranger who sends issuers with expensive keys, could occupy the whole pool, and holders would
/// lose their leases. The only control is over the library's input: a handshake gets at most <see cref="MaxBytes"/>, and gets them only
/// while it holds a slot. It returns the slot whenever it waits for the client, so a slow client holds none.
/// </para>
/// <para>The handshake's steps run one after another, so this class needs no lock.</para>
/// </remarks>
internal sealed class ThrottledTlsConnection : ConnectionContext
{
    /// <summary>Enough for a chain of eight certificates with RSA keys of 4096 bits.</summary>
    private const int MaxBytes = 16 * 1024;

    /// <summary>Enough for a chain of three certificates with RSA keys of 2048 bits.</summary>
    private const int MaxOrdinaryBytes = 6 * 1024;

    private readonly ConnectionContext _connection;
    private readonly Reader _reader;
    private IDuplexPipe _transport;

    internal ThrottledTlsConnection(ConnectionContext connection, IPAddress source, HandshakeLimiter limiter)
    {
        _connection = connection;
        _reader = new Reader(connection.Transport.Input, source, limiter, connection.ConnectionClosed);
        _transport = new DuplexPipe(_reader, connection.Transport.Output);
        ConnectionId = connection.ConnectionId;
        ConnectionClosed = connection.ConnectionClosed;
        Items = connection.Items;
        LocalEndPoint = connection.LocalEndPoint;
        RemoteEndPoint = connection.RemoteEndPoint;
    }

    /// <summary>Kestrel has no event for the end of a handshake, but it then replaces the transport with the decrypted one.</summary>
    public override IDuplexPipe Transport
    {
        get => _transport;
        set
        {
            _transport = value;
            _reader.End();
        }
    }

    internal bool IsInHandshake => _reader.IsLimited;

    public override string ConnectionId { get; set; }

    public override IDictionary<object, object?> Items { get; set; }

    public override IFeatureCollection Features => _connection.Features;

    public override void Abort(ConnectionAbortedException abortReason) => _connection.Abort(abortReason);

    public override ValueTask DisposeAsync()
    {
        _reader.End();
        return base.DisposeAsync();
    }

    private sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class Reader(PipeReader input, IPAddress source, HandshakeLimiter limiter, CancellationToken closed) : PipeReader
    {
        private bool _isLong;
        private long _consumed;
        private ReadOnlySequence<byte> _offered;

        /// <summary>The queue whose slot this handshake holds, or null.</summary>
        private HandshakeQueue? _slot;

        internal bool IsLimited { get; private set; } = true;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            if (IsLimited)
            {
                return ReadLimitedAsync(cancellationToken);
            }

            return input.ReadAsync(cancellationToken);
        }

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return !IsLimited && input.TryRead(out result);
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            if (IsLimited)
            {
                _consumed += _offered.Slice(0, consumed).Length;
            }

            input.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);

        internal void End()
        {
            IsLimited = false;
            ReturnSlot();
        }

        private async ValueTask<ReadResult> ReadLimitedAsync(CancellationToken cancellationToken)
        {
            if (_consumed >= MaxBytes)
            {
                throw new IOException($"The client sent more than {MaxBytes} bytes in the TLS handshake.");
            }

            if (!input.TryRead(out ReadResult read))
            {
                ReturnSlot();
                read = await input.ReadAsync(cancellationToken);
            }

            if (!_isLong && _consumed >= MaxOrdinaryBytes)
            {
                _isLong = true;
                ReturnSlot();
            }

            // A longer buffer is no error yet, because the first request can follow the handshake immediately.
            _offered = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, (_isLong ? MaxBytes : MaxOrdinaryBytes) - _consumed));
            if (_slot is null)
            {
                using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, closed);
                HandshakeQueue queue = _isLong ? limiter.Long : limiter.Ordinary;
                if (!await queue.WaitAsync(source, hasBegun: _consumed > 0, stop.Token))
                {
                    throw new IOException("The TLS handshake ended while it waited for other handshakes.");
                }

                _slot = queue;
            }

            return new ReadResult(_offered, read.IsCanceled, read.IsCompleted && _offered.Length == read.Buffer.Length);
        }

        private void ReturnSlot()
        {
            _slot?.Release();
            _slot = null;
        }
    }
}
