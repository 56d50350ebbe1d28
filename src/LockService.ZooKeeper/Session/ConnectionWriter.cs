using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Transport;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// The sending half of a connection, on a thread of its own: gathers waiting requests into few writes, pings when nothing was sent for a
/// third of the session timeout, and breaks a connection on which a request has stayed unanswered for too long.
/// Within one process sending never blocks, so that the caller of a transaction sends it itself.
/// </summary>
internal sealed class ConnectionWriter : IDisposable
{
    /// <summary>Enough to fill a few segments; more would only delay the first request of the batch.</summary>
    private const int BatchBytes = 64 * 1024;

    /// <summary>How often the oldest request's age is looked at while there is nothing to send.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(250);

    private readonly FrameConnection _connection;
    private readonly RequestQueue _queue;
    private readonly SignsOfLife _life;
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
        SignsOfLife life,
        ZooKeeperOptions options,
        TimeSpan pingInterval
    )
    {
        _connection = connection;
        _queue = queue;
        _life = life;
        _options = options;
        _pingInterval = pingInterval;
        _lastSent = options.Clock.GetTimestamp();
        _thread = new Thread(Run) { IsBackground = true, Name = "zookeeper-writer" };
    }

    /// <summary>Why this half broke the connection; null if it did not.</summary>
    internal Exception? Failure => _failure;

    internal void Start()
    {
        // To wake the thread takes a tenth of all the time of a change.
        _queue.SendAtOnce = _options.InProcess is null ? null : SendAtOnce;
        _thread.Start();
    }

    /// <summary>Ends the thread and waits for it; the connection must have been aborted.</summary>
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
                    _queue.GiveWayIfPipelined();
                }
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException or TimeoutException)
        {
            Break(e);
        }
    }

    private bool SendAtOnce()
    {
        lock (_sending)
        {
            try
            {
                return !_stopped && Send() == TimeSpan.Zero && !_queue.HasWork;
            }
            catch (IOException e)
            {
                Break(e);
                return false;
            }
        }
    }

    /// <summary>Sends a batch of requests, or a ping if it is time.</summary>
    /// <returns>How long it is until the next ping if there was nothing to send; otherwise zero.</returns>
    private TimeSpan Send()
    {
        _frames.Clear();
        if (!_queue.TakeBatch(_frames, BatchBytes, _options.MaxRequestBytes))
        {
            if (_pingInterval - _options.Clock.GetElapsedTime(_lastSent) is var left && left > TimeSpan.Zero)
            {
                return left;
            }

            WritePing(_frames);
            _life.PingSent();
        }

        _connection.Send(_frames.Written);
        _lastSent = _options.Clock.GetTimestamp();
        return TimeSpan.Zero;
    }

    /// <summary>The reader sees the broken connection and tells what was lost.</summary>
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

    /// <summary>A missing reply need not mean a dead connection: pings may still be answered.</summary>
    private void ThrowIfUnanswered()
    {
        if (_queue.OldestSentAt() is { } sentAt && _options.Clock.GetElapsedTime(sentAt) > _options.RequestTimeout)
        {
            throw new TimeoutException($"A request stayed unanswered for more than {_options.RequestTimeout.TotalSeconds} s.");
        }
    }
}
