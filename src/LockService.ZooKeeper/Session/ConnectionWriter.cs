using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Transport;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Sends a session's requests on one connection. It batches queued requests into few socket writes, pings after a third of the session
/// timeout without traffic, and aborts the connection if a request gets no reply within the request timeout.
/// </summary>
/// <remarks>
/// Sending runs on a dedicated thread, so that a starved thread pool cannot delay pings. On an in-process connection a write never blocks,
/// so a thread that commits a transaction sends it itself instead of waking the writer thread. The <c>_sending</c> lock ensures that only
/// one thread at a time acts as the writer.
/// </remarks>
internal sealed class ConnectionWriter : IDisposable
{
    /// <summary>
    /// The target size of one socket write. It fills several TCP segments; a larger batch would only delay its first request.
    /// </summary>
    private const int BatchBytes = 64 * 1024;

    /// <summary>How often an idle writer checks the oldest in-flight request against the request timeout.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(250);

    private readonly FrameConnection _connection;
    private readonly RequestQueue _queue;
    private readonly LivenessTracker _liveness;
    private readonly ZooKeeperOptions _options;
    private readonly TimeSpan _pingInterval;
    private readonly Thread _thread;
    private readonly Lock _sending = new();
    private readonly JuteWriter _frames = new();
    private long _lastSent;
    private volatile bool _stopped;
    private volatile Exception? _failure;

    internal ConnectionWriter(
        FrameConnection connection,
        RequestQueue queue,
        LivenessTracker liveness,
        ZooKeeperOptions options,
        TimeSpan pingInterval
    )
    {
        _connection = connection;
        _queue = queue;
        _liveness = liveness;
        _options = options;
        _pingInterval = pingInterval;
        _lastSent = options.Clock.GetTimestamp();
        _thread = new Thread(Run) { IsBackground = true, Name = "zookeeper-writer" };
    }

    /// <summary>The error that made the writer abort the connection, or null.</summary>
    internal Exception? Failure => _failure;

    internal void Start()
    {
        // On an in-process connection (the embedded store), let a thread that queues a transaction also send it. Waking the writer thread
        // instead would add about 10 % to the latency of a write.
        _queue.SendInline = _options.InProcess is null ? null : SendInline;
        _thread.Start();
    }

    /// <summary>
    /// Stops the writer thread and waits for it to exit. Abort the connection first, or the thread may stay blocked in a write.
    /// </summary>
    public void Dispose()
    {
        _stopped = true;
        _queue.Wake();
        _thread.Join();
        lock (_sending)
        {
            _frames.Dispose();
        }
    }

    private void Run()
    {
        try
        {
            while (!_stopped)
            {
                TimeSpan untilPing;
                lock (_sending)
                {
                    untilPing = Send();
                }

                if (untilPing > TimeSpan.Zero)
                {
                    _queue.WaitForWork(untilPing < s_checkInterval ? untilPing : s_checkInterval);
                    ThrowIfUnanswered();
                    _queue.YieldIfPipelined();
                }
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException or TimeoutException)
        {
            Break(e);
        }
    }

    private bool SendInline()
    {
        lock (_sending)
        {
            try
            {
                if (_stopped)
                {
                    return false;
                }

                bool hasSent = Send() == TimeSpan.Zero;
                return hasSent && !_queue.HasWork;
            }
            catch (IOException e)
            {
                Break(e);
                return false;
            }
        }
    }

    /// <summary>Sends a batch of requests, or a ping if one is due.</summary>
    /// <returns>Zero if something was sent; otherwise the time until the next ping is due.</returns>
    private TimeSpan Send()
    {
        _frames.Clear();
        if (!_queue.TakeBatch(_frames, BatchBytes, _options.MaxRequestBytes))
        {
            TimeSpan left = _pingInterval - _options.Clock.GetElapsedTime(_lastSent);
            if (left > TimeSpan.Zero)
            {
                return left;
            }

            WritePing(_frames);
            _liveness.PingSent();
        }

        _connection.Send(_frames.Written);
        _lastSent = _options.Clock.GetTimestamp();
        return TimeSpan.Zero;
    }

    /// <summary>
    /// Aborts the connection. The session thread, which is reading from the connection, then gets an error and fails the in-flight
    /// requests.
    /// </summary>
    private void Break(Exception failure)
    {
        _failure = failure;
        _connection.Abort();
    }

    internal static void WritePing(JuteWriter writer)
    {
        int frame = writer.BeginFrame();
        writer.WriteInt(Xid.Ping);
        writer.WriteInt((int)OpCode.Ping);
        writer.EndFrame(frame);
    }

    /// <summary>
    /// Enforces the request timeout. The connection's idle timeout is not enough, because a server can reply to pings while a request is
    /// stuck.
    /// </summary>
    private void ThrowIfUnanswered()
    {
        if (_queue.OldestSentAt() is { } sentAt && _options.Clock.GetElapsedTime(sentAt) > _options.RequestTimeout)
        {
            throw new TimeoutException($"A request stayed unanswered for more than {_options.RequestTimeout.TotalSeconds} s.");
        }
    }
}
