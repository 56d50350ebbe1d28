using System.Diagnostics.CodeAnalysis;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Holds a session's unsent requests and its in-flight requests, both in FIFO order. When a connection is lost, the in-flight requests fail
/// with an unknown outcome, and the unsent ones wait for the next connection.
/// </summary>
/// <remarks>
/// <para>
/// A request moves through <c>_queued</c>, <c>_claimed</c>, <c>_encoded</c> and <c>_inFlight</c>. Callers and the writer share
/// <c>_queued</c> under <c>_gate</c>. The writer and the session thread, which reads the replies, share <c>_inFlight</c> under
/// <c>_inFlightGate</c>. The two stages in between belong to the writer, so that requests are encoded outside both locks.
/// </para>
/// <para>
/// Invariants: a request is in <c>_inFlight</c> before any of its bytes are sent, <c>_inFlight</c> is in wire order, and no request is sent
/// twice.
/// </para>
/// </remarks>
internal sealed class RequestQueue
{
    /// <summary>The number of in-flight requests from which <see cref="YieldIfPipelined"/> yields the CPU to form larger batches.</summary>
    private const int Pipelined = 8;

    /// <summary>The maximum number of requests that the writer moves to <c>_claimed</c> per lock acquisition.</summary>
    private const int MaxClaimed = 256;

    private readonly Lock _gate = new();
    private readonly Queue<PendingRequest> _queued = new();
    private readonly Lock _inFlightGate = new();
    private readonly Queue<PendingRequest> _inFlight = new();
    private readonly WorkSignal _work = new();

    /// <summary>
    /// The oldest unsent requests, which the writer has moved out of <c>_queued</c> in bulk to avoid locking once per request. Owned by the
    /// writer, or by the session thread while no writer is running.
    /// </summary>
    private readonly Queue<PendingRequest> _claimed = new();

    /// <summary>Requests that are encoded but not yet in flight. Used only within <see cref="TakeBatch"/>.</summary>
    private readonly List<PendingRequest> _encoded = [];

    private readonly Func<bool> _hasWork;
    private readonly int _maxInFlight;
    private readonly int _maxQueued;
    private readonly TimeProvider _clock;
    private (SessionEnd End, string? Reason)? _end;

    /// <summary>The request whose reply is being decoded. Owned by the session thread.</summary>
    private PendingRequest? _replyInProgress;

    private int _queuedCount;
    private int _inFlightCount;
    private int _abandoned;
    private int _xid;

    internal RequestQueue(int maxInFlight, int maxQueued, TimeProvider clock)
    {
        _maxInFlight = maxInFlight;
        _maxQueued = maxQueued;
        _clock = clock;
        _hasWork = () => HasWork;
    }

    internal int InFlight => Volatile.Read(ref _inFlightCount);

    internal int Queued => Volatile.Read(ref _queuedCount);

    /// <summary>Whether a request is waiting and the in-flight limit allows it to be sent. Called only by the writer.</summary>
    internal bool HasWork => (_claimed.Count > 0 || Queued > 0) && InFlight < _maxInFlight;

    /// <summary>
    /// A callback that sends the queued requests on the calling thread, and returns false if the writer thread must still be woken. Null
    /// except on in-process connections, where sending cannot block.
    /// </summary>
    internal Func<bool>? SendInline { get; set; }

    /// <summary>Queues a request, or fails it immediately if the session has ended or the queue is full.</summary>
    internal void Enqueue(PendingRequest request)
    {
        ZooKeeperException? rejection = null;
        lock (_gate)
        {
            if (_end is { } end)
            {
                rejection = new SessionEndedException(end.End, end.Reason);
            }
            else if (_queued.Count >= _maxQueued)
            {
                rejection = new RequestNotSentException($"{_maxQueued} requests are waiting already.");
            }
            else
            {
                _queued.Enqueue(request);
                Volatile.Write(ref _queuedCount, _queued.Count);
            }
        }

        if (rejection is not null)
        {
            request.Fail(rejection);
        }
        else if (request.Op != OpCode.Multi || SendInline?.Invoke() != true)
        {
            _work.Wake();
        }
    }

    /// <summary>
    /// Counts a request that was cancelled while queued, and purges such requests once they make up most of the queue. During an outage
    /// they would otherwise fill the queue and cause new requests to be rejected.
    /// </summary>
    internal void NoteAbandoned()
    {
        lock (_gate)
        {
            _abandoned++;
            if (_abandoned > 1_000 && _abandoned > _queued.Count / 2)
            {
                PendingRequest[] wanted = [.. _queued.Where(request => !request.IsAbandoned)];
                _abandoned = 0;
                _queued.Clear();
                foreach (PendingRequest request in wanted)
                {
                    _queued.Enqueue(request);
                }

                Volatile.Write(ref _queuedCount, _queued.Count);
            }
        }
    }

    /// <summary>Blocks until there may be work, the timeout elapses, or <see cref="Wake"/> is called. Called only by the writer.</summary>
    internal void WaitForWork(TimeSpan timeout) => _work.Wait(timeout, _hasWork);

    /// <summary>
    /// Yields the CPU when many requests are in flight, so that more requests or replies accumulate and are handled as one batch. Otherwise
    /// a busy client pays for a context switch per request. A lightly loaded client never yields.
    /// </summary>
    internal void YieldIfPipelined()
    {
        if (Volatile.Read(ref _inFlightCount) >= Pipelined)
        {
            Thread.Yield();
        }
    }

    /// <summary>Wakes the writer even if there is nothing to send, so that it notices a stop request.</summary>
    internal void Wake() => _work.Interrupt();

    /// <summary>
    /// Encodes as many queued requests as the limits allow and marks them as in flight. From then on their outcome is unknown if the
    /// connection fails, even if the socket write itself fails. Called only by the writer.
    /// </summary>
    /// <returns>True if the buffer holds something to send.</returns>
    internal bool TakeBatch(JuteWriter writer, int batchBytes, int maxRequestBytes)
    {
        long now = _clock.GetTimestamp();
        while (writer.Length < batchBytes && Volatile.Read(ref _inFlightCount) + _encoded.Count < _maxInFlight)
        {
            if (!TryClaim(out PendingRequest? request))
            {
                break;
            }

            if (request.TryStartSending())
            {
                Encode(request, writer, now, maxRequestBytes);
            }
            else
            {
                lock (_gate)
                {
                    _abandoned = Math.Max(0, _abandoned - 1);
                }
            }
        }

        lock (_inFlightGate)
        {
            foreach (PendingRequest request in _encoded)
            {
                _inFlight.Enqueue(request);
            }

            Volatile.Write(ref _inFlightCount, _inFlight.Count);
        }

        _encoded.Clear();
        return writer.Length > 0;
    }

    /// <summary>Allocates an xid for a handshake frame. Must not be called while a writer is running.</summary>
    internal int TakeXid() => _xid = Protocol.Xid.After(_xid);

    /// <summary>Dequeues the oldest in-flight request. The server replies in request order, so the next reply must belong to it.</summary>
    /// <exception cref="ProtocolException">The reply's xid does not match that request.</exception>
    internal PendingRequest DequeueForReply(int xid)
    {
        bool wasFull;
        lock (_inFlightGate)
        {
            if (!_inFlight.TryPeek(out PendingRequest? request) || request.Xid != xid)
            {
                throw new ProtocolException($"a reply to request {xid}, which is not the oldest one");
            }

            wasFull = _inFlight.Count >= _maxInFlight;
            _replyInProgress = _inFlight.Dequeue();
            Volatile.Write(ref _inFlightCount, _inFlight.Count);
        }

        if (wasFull)
        {
            _work.Wake();
        }

        return _replyInProgress;
    }

    /// <summary>
    /// Records that the reply to the request from <see cref="DequeueForReply"/> has been decoded. Until this call,
    /// <see cref="FailInFlight"/> still treats that request as in flight.
    /// </summary>
    internal void ReplyProcessed() => _replyInProgress = null;

    /// <summary>When the oldest request in flight was sent, as a timestamp of the clock; null if there is none.</summary>
    internal long? OldestSentAt()
    {
        lock (_inFlightGate)
        {
            return _inFlight.TryPeek(out PendingRequest? oldest) ? oldest.SentAt : null;
        }
    }

    /// <summary>
    /// Fails all in-flight requests with an unknown outcome, including one whose reply was malformed. Unsent requests stay queued. The
    /// writer must have stopped, so that the callers' retries cannot be written to the dead connection.
    /// </summary>
    internal void FailInFlight(string reason, Exception? cause)
    {
        List<PendingRequest> lost = [];
        lock (_inFlightGate)
        {
            if (_replyInProgress is not null)
            {
                lost.Add(_replyInProgress);
            }

            lost.AddRange(_inFlight);
            _replyInProgress = null;
            _inFlight.Clear();
            Volatile.Write(ref _inFlightCount, 0);
        }

        foreach (PendingRequest request in lost)
        {
            request.Fail(new ConnectionLossException(reason, cause));
        }
    }

    /// <summary>Fails all unsent requests and rejects future ones. Called by the session thread after the writer has stopped.</summary>
    internal void End(SessionEnd end, string? reason)
    {
        PendingRequest[] waiting;
        lock (_gate)
        {
            _end = (end, reason);
            waiting = [.. _claimed, .. _queued];
            _claimed.Clear();
            _queued.Clear();
            Volatile.Write(ref _queuedCount, 0);
        }

        foreach (PendingRequest request in waiting)
        {
            request.Fail(new SessionEndedException(end, reason));
        }
    }

    private bool TryClaim([NotNullWhen(true)] out PendingRequest? request)
    {
        if (_claimed.Count == 0 && Volatile.Read(ref _queuedCount) > 0)
        {
            lock (_gate)
            {
                while (_claimed.Count < MaxClaimed && _queued.TryDequeue(out PendingRequest? next))
                {
                    _claimed.Enqueue(next);
                }

                Volatile.Write(ref _queuedCount, _queued.Count);
            }
        }

        return _claimed.TryDequeue(out request);
    }

    private void Encode(PendingRequest request, JuteWriter writer, long now, int maxRequestBytes)
    {
        int xid = Protocol.Xid.After(_xid);
        request.Number(xid, now);
        int frame = writer.BeginFrame();
        writer.WriteInt(xid);
        writer.WriteInt((int)request.Op);
        request.WriteTo(writer);
        int size = writer.EndFrame(frame);
        if (size > maxRequestBytes)
        {
            writer.Rewind(frame);
            request.Fail(new RequestTooLargeException(size, maxRequestBytes));
            return;
        }

        _xid = xid;
        _encoded.Add(request);
    }
}
