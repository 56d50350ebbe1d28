using System.Net;
using System.Net.Sockets;
using System.Numerics;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Transport;
using Microsoft.Extensions.Logging;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Decides over a session's life, on a thread of its own: connect, resume or end, read until the connection breaks, settle what was in
/// flight, connect again. <see cref="ConnectionReader"/> and <see cref="ConnectionWriter"/> are the two halves of one connection.
/// </summary>
internal sealed partial class SessionLoop : ClientSession
{
    /// <summary>
    /// How long TCP may take to connect, within the attempt's share of the session timeout: an address that swallows packets must not use
    /// up what is left of the session. One second is the first retransmission of a lost SYN, which the next round makes anyway.
    /// </summary>
    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger;
    private readonly ConnectionReader _reader;
    private readonly ServerList _servers;
    private readonly Backoff _backoff;
    private readonly SilentRefusals _refusals;
    private readonly object _pause = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile FrameConnection? _connection;
    private bool _stopped;
    private long? _connectedSince;
    private int _unanswered;
    private string? _failure;
    private bool _everConnected;
    private int _losses;

    internal SessionLoop(ZooKeeperOptions options, ILogger logger)
        : base(options)
    {
        _logger = logger;
        _reader = new ConnectionReader(Requests, Watches, Life, logger);
        _backoff = new Backoff(options.Clock);
        _refusals = new SilentRefusals(options.Clock);
        _servers = new ServerList(options.Servers.Servers, new NameResolver());
        Telemetry.Started(this);
        new Thread(Run) { IsBackground = true, Name = "zookeeper-session" }.Start();
    }

    /// <summary>Read under the lock: whoever stops either sees the connection and aborts it, or is seen here.</summary>
    private bool Stopped
    {
        get
        {
            lock (_pause)
            {
                return _stopped;
            }
        }
    }

    internal override void UpdateServers(IReadOnlyList<ServerName> servers) => _servers.Replace(servers);

    internal override async ValueTask CloseAsync()
    {
        if (Status.State == SessionState.Connected && !Stopped && await AskToCloseAsync().ConfigureAwait(false) is { } doubt)
        {
            Log.CloseUnconfirmed(_logger, Identity.Id, doubt);
        }

        lock (_pause)
        {
            _stopped = true;
            Monitor.Pulse(_pause);
        }

        _connection?.Abort();
        await _finished.Task.ConfigureAwait(false);
    }

    private void Run()
    {
        SessionEnd? end = null;
        while (end is null && !Stopped)
        {
            bool roundEnded = false;
            ServerAddress? server = null;
            _connectedSince = null;
            try
            {
                server = _servers.Next(out roundEnded);
                end = Attempt(server);
            }
            catch (AuthenticationRefusedException e)
            {
                Log.AuthenticationFailed(_logger, server?.EndPoint, Identity.Id, e.Message);
                _failure = e.Message;
                end = SessionEnd.AuthenticationFailed;
            }
            catch (Exception e) when (IsConnectionFailure(e))
            {
                Report(server?.EndPoint, e);
            }

            if (end is null)
            {
                TimeSpan lasted = _connectedSince is { } since ? Options.Clock.GetElapsedTime(since) : TimeSpan.Zero;
                Pause(_backoff.After(lasted, roundEnded));
            }
        }

        Finish(end ?? SessionEnd.Closed);
    }

    /// <summary>The whole life of one connection.</summary>
    /// <returns>Why the session has ended; null if it was stopped before the connection was made.</returns>
    private SessionEnd? Attempt(ServerAddress server)
    {
        using var connection = new FrameConnection(server, Options.MaxReplyBytes, Options.Clock, Options.InProcess);
        _connection = connection;
        try
        {
            if (Stopped)
            {
                return null;
            }

            TimeSpan limit = AttemptLimit();
            connection.Open(limit < s_connectLimit ? limit : s_connectLimit, limit, Options.Tls);
            return Establish(connection) ?? Serve(connection);
        }
        finally
        {
            _connection = null;
        }
    }

    private void Report(IPEndPoint? server, Exception failure)
    {
        if (Stopped)
        {
            return;
        }

        if (BitOperations.IsPow2(++_losses))
        {
            // Less and less often: as long as ZooKeeper is away there is a failure each second.
            Log.ConnectionLost(_logger, server?.ToString() ?? "any address", Identity.Id, failure.Message);
        }

        _unanswered = _connectedSince is null && failure is SocketException { SocketErrorCode: SocketError.TimedOut } ? _unanswered + 1 : 0;
        if (_connectedSince is null)
        {
            SetStatus(new SessionStatus(SessionState.Connecting, null, null, Status.Since) { Failure = failure.Message });
        }

        if (failure is not SilentRefusalException)
        {
            _refusals.Reset();
        }
        else if (Identity.Id != 0 && _refusals.Add(Identity.Timeout))
        {
            Log.RefusedByAll(_logger, Identity.Id, _reader.LastZxid, Identity.Timeout.TotalSeconds);
        }
    }

    /// <summary>
    /// Leaves every server its share of the session timeout, so that all can be tried before the session is lost; and a third at most, since
    /// a server that is just starting now and then accepts a connection and never answers, and may be the only one. After a round
    /// in which nobody answered in time the next shares are larger: a machine with too much to do may need longer for every answer.
    /// </summary>
    private TimeSpan AttemptLimit()
    {
        TimeSpan timeout = Identity.Timeout > TimeSpan.Zero ? Identity.Timeout : Options.SessionTimeout;
        int shares = Math.Max(_servers.Count, 3);
        return timeout / shares * Math.Min(1 + (_unanswered / shares), shares);
    }

    private void Pause(TimeSpan time)
    {
        lock (_pause)
        {
            if (!_stopped && time > TimeSpan.Zero)
            {
                Monitor.Wait(_pause, time);
            }
        }
    }

    /// <summary>Makes the connection ready for requests.</summary>
    /// <returns>Null once established, or why the session has ended.</returns>
    private SessionEnd? Establish(FrameConnection connection)
    {
        using var handshake = new Handshake(connection, Options);
        long asked = Options.Clock.GetTimestamp();
        if (handshake.OpenSession(Identity, _reader.LastZxid) is not { } identity)
        {
            return SessionEnd.Expired;
        }

        Identity = identity;
        Life.Answered(asked);
        Authenticate(handshake);
        connection.SetIdleLimit(Identity.Timeout * 2 / 3);
        handshake.RegisterWatches(_reader.LastZxid, Watches.Reconnect());
        Watches.ReportGap();
        return null;
    }

    private void Authenticate(Handshake handshake)
    {
        try
        {
            handshake.Authenticate(Requests.TakeXid);
            _refusals.CredentialAccepted();
        }
        catch (CredentialIgnoredException e) when (_refusals.AddIgnoredCredential())
        {
            throw new AuthenticationRefusedException($"{e.Reason}, time after time.");
        }
    }

    /// <summary>Runs an established connection until it breaks or the session ends.</summary>
    private SessionEnd? Serve(FrameConnection connection)
    {
        _connectedSince = Options.Clock.GetTimestamp();
        if (_everConnected)
        {
            Telemetry.Reconnected();
        }

        _everConnected = true;
        _refusals.Reset();
        // What goes as it should is no news, unless it did not before.
        Log.Connected(
            _logger,
            _losses > 0 ? LogLevel.Information : LogLevel.Debug,
            connection.Server,
            Identity.Id,
            Identity.Timeout.TotalMilliseconds
        );
        _losses = 0;
        SetStatus(new SessionStatus(SessionState.Connected, connection.Server, null, Options.Clock.GetTimestamp()));
        var writer = new ConnectionWriter(connection, Requests, Life, Options, Identity.Timeout / 3);
        writer.Start();
        string reason = "the connection was lost.";
        Exception? cause = null;
        try
        {
            return Read(connection);
        }
        catch (Exception e) when (IsConnectionFailure(e))
        {
            cause = writer.Failure ?? e;
            reason = cause.Message;
            throw new IOException(reason, cause);
        }
        catch (AuthenticationRefusedException e)
        {
            reason = e.Message;
            throw;
        }
        finally
        {
            connection.Abort();
            writer.Dispose();
            ConnectionLost(reason, cause);
        }
    }

    /// <summary>Reads until the session ends or the connection breaks.</summary>
    private SessionEnd Read(FrameConnection connection)
    {
        while (true)
        {
            if (!connection.HasFrame)
            {
                Requests.GiveWayIfPipelined();
            }

            var frame = new JuteReader(connection.ReadFrame());
            if (_reader.TakeIn(ref frame) is { } end)
            {
                return end;
            }
        }
    }

    private void Finish(SessionEnd end)
    {
        Log.Ended(_logger, Identity.Id, end);
        Finish(end, _failure);
        Telemetry.Ended(this, end);
        _finished.SetResult();
    }

    private static bool IsConnectionFailure(Exception e) =>
        e is SocketException or IOException or ProtocolException or ObjectDisposedException;

    private static partial class Log
    {
        [LoggerMessage(EventId = 1, Message = "Connected to ZooKeeper at {Server}, session 0x{SessionId:x}, timeout {TimeoutMs} ms")]
        internal static partial void Connected(ILogger logger, LogLevel level, IPEndPoint server, long sessionId, double timeoutMs);

        [LoggerMessage(
            2,
            LogLevel.Warning,
            "No connection to ZooKeeper at {Server}, session 0x{SessionId:x}. If this lasts, check that it runs and can be reached: {Reason}"
        )]
        internal static partial void ConnectionLost(ILogger logger, string server, long sessionId, string reason);

        [LoggerMessage(3, LogLevel.Information, "ZooKeeper session 0x{SessionId:x} ended: {End}")]
        internal static partial void Ended(ILogger logger, long sessionId, SessionEnd end);

        [LoggerMessage(6, LogLevel.Error, "ZooKeeper at {Server}, session 0x{SessionId:x}: {Reason}")]
        internal static partial void AuthenticationFailed(ILogger logger, IPEndPoint? server, long sessionId, string reason);

        [LoggerMessage(4, LogLevel.Warning, "Closing ZooKeeper session 0x{SessionId:x} was not confirmed: {Reason}")]
        internal static partial void CloseUnconfirmed(ILogger logger, long sessionId, string reason);

        [LoggerMessage(
            5,
            LogLevel.Critical,
            "Every ZooKeeper server has refused session 0x{SessionId:x} without an answer for {Seconds} s. Unless the ensemble has lost its quorum, "
                + "its data is older than zxid 0x{Zxid:x}, which this session has seen: it may have been restored from a backup"
        )]
        internal static partial void RefusedByAll(ILogger logger, long sessionId, long zxid, double seconds);
    }
}
