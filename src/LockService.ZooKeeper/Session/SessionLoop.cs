using System.Net;
using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;
using LockService.ZooKeeper.Transport;
using Microsoft.Extensions.Logging;

namespace LockService.ZooKeeper.Session;

/// <summary>Runs a ZooKeeper session over a series of connections, until it is closed, expires or fails to authenticate.</summary>
/// <remarks>
/// <para>
/// Each iteration of the loop does the following:
/// <list type="number">
/// <item>Connect to the next server that the <see cref="EnsemblePin"/> accepts, and run the <see cref="Handshake"/>.</item>
/// <item>Start a <see cref="ConnectionWriter"/>, and pass received frames to the <see cref="ConnectionReader"/> until the connection
/// breaks.</item>
/// <item>Stop the writer, and fail the in-flight requests with an unknown outcome.</item>
/// <item>Wait for the <see cref="Backoff"/> delay.</item>
/// </list>
/// </para>
/// <para>
/// Threading: the loop runs on a dedicated session thread, which also reads the socket and is the only thread that changes the status. It
/// never runs callers' continuations. Other threads only queue requests, change watches, replace the server list, or move or
/// close the session.
/// </para>
/// <para>
/// Invariants: at most one connection is open at a time, no request is resent, and an ended session is never replaced by a new one.
/// </para>
/// </remarks>
internal sealed partial class SessionLoop : ClientSession
{
    /// <summary>
    /// The timeout for the TCP connect, so that an address that drops packets cannot use up the session timeout. Waiting longer would gain
    /// little: TCP retransmits a lost SYN only after one second, and the next attempt on this address sends a new SYN anyway.
    /// </summary>
    private static readonly TimeSpan s_connectLimit = TimeSpan.FromSeconds(1);

    /// <summary>See <see cref="ModeLimit"/>.</summary>
    private static readonly TimeSpan s_firstModeLimit = TimeSpan.FromMilliseconds(250);

    private readonly ILogger _logger;
    private readonly ConnectionReader _reader;
    private readonly ServerList _servers;
    private readonly Backoff _backoff;
    private readonly SilentRefusalDetector _refusals;
    private readonly object _pause = new();
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile FrameConnection? _connection;

    /// <summary>The server to try next, if <see cref="Move"/> has dropped the connection.</summary>
    private ServerAddress? _moveTo;
    private long _disconnectedAt;
    private bool _stopped;
    private long? _connectedSince;
    private int _consecutiveTimeouts;
    private string? _failure;
    private bool _hasReportedTls;
    private bool _everConnected;
    private int _losses;

    internal SessionLoop(ZooKeeperOptions options, ILogger logger)
        : base(options)
    {
        _logger = logger;
        _disconnectedAt = options.Clock.GetTimestamp();
        _reader = new ConnectionReader(Requests, Watches, Liveness, logger);
        _backoff = new Backoff(options.Clock);
        _refusals = new SilentRefusalDetector(options.Clock);
        _servers = new ServerList(options.Servers.Servers, options.Names);
        Telemetry.Started(this);
        new Thread(Run) { IsBackground = true, Name = "zookeeper-session" }.Start();
    }

    /// <summary>
    /// Whether the client has been closed. The flag is read under the lock to avoid a race with a new connection: either
    /// <see cref="CloseAsync"/> sees that connection and aborts it, or the session thread sees the flag and does not open it.
    /// </summary>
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

    internal override void Move(SessionStatus from, ServerAddress to)
    {
        // Read the connection before the status, so that a newer connection is never dropped.
        FrameConnection? connection = _connection;
        if (Status == from)
        {
            Log.Moving(_logger, from.Server, Identity.Id, to.EndPoint);
            Volatile.Write(ref _moveTo, to);
            connection?.Abort();
        }
    }

    internal override async ValueTask CloseAsync()
    {
        if (Status.State == SessionState.Connected && !Stopped)
        {
            string? doubt = await AskToCloseAsync().ConfigureAwait(false);
            if (doubt is not null)
            {
                Log.CloseUnconfirmed(_logger, Identity.Id, doubt);
            }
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
                ServerAddress? chosen = Interlocked.Exchange(ref _moveTo, null);
                server = chosen ?? _servers.Next(out roundEnded);
                if (Options.Pin is { } pin)
                {
                    pin.Check(AskSrvr(server, pin.IsPinned && chosen is null ? ModeLimit() : AttemptLimit()));
                }

                end = WithConnection(server, AttemptLimit(), connection => Establish(connection) ?? Serve(connection, server.Host));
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
                TimeSpan connectedFor = _connectedSince is { } since ? Options.Clock.GetElapsedTime(since) : TimeSpan.Zero;
                Pause(_backoff.After(connectedFor, roundEnded));
            }
        }

        Finish(end ?? SessionEnd.Closed);
    }

    /// <summary>Opens a connection that <see cref="CloseAsync"/> can abort, uses it, and closes it.</summary>
    private T WithConnection<T>(ServerAddress server, TimeSpan limit, Func<FrameConnection, T> use)
    {
        using var connection = new FrameConnection(server, Options.MaxReplyBytes, Options.Clock, Options.InProcess);
        _connection = connection;
        try
        {
            ObjectDisposedException.ThrowIf(Stopped, this);
            connection.Open(limit < s_connectLimit ? limit : s_connectLimit, limit, Options.Tls);
            return use(connection);
        }
        finally
        {
            _connection = null;
        }
    }

    private string AskSrvr(ServerAddress server, TimeSpan limit) => WithConnection(server, limit, connection => connection.Ask("srvr"u8));

    private void Report(IPEndPoint? server, Exception failure)
    {
        if (Stopped || Volatile.Read(ref _moveTo) is not null)
        {
            return;
        }

        _losses++;
        if (failure is TlsRefusedException { IsPermanent: true })
        {
            if (!_hasReportedTls)
            {
                _hasReportedTls = true;
                Log.TlsFailed(_logger, server, failure.Message);
            }
        }
        else if (_losses == 1)
        {
            // An outage causes about one failure per second, so log only the first. The status has the latest.
            if (Options.InProcess is null)
            {
                Log.ConnectionLost(_logger, server?.ToString() ?? "any address", Identity.Id, failure.Message);
            }
            else
            {
                Log.EmbeddedConnectionLost(_logger, failure.Message);
            }
        }

        _consecutiveTimeouts =
            _connectedSince is null && failure is SocketException { SocketErrorCode: SocketError.TimedOut } ? _consecutiveTimeouts + 1 : 0;
        if (_connectedSince is null)
        {
            SetStatus(new SessionStatus(SessionState.Connecting, null, null, Status.Since) { Failure = failure.Message });
        }

        if (failure is not SilentRefusalException)
        {
            _refusals.AddOtherFailure(server);
        }
        else if (Identity.Id != 0)
        {
            bool isPersistent = _refusals.Add(server, Identity.Timeout);
            if (isPersistent)
            {
                Log.SessionRejected(_logger, Identity.Id, _reader.LastZxid, Identity.Timeout.TotalSeconds);
            }
        }
    }

    /// <summary>Returns the timeout for one connection attempt.</summary>
    /// <remarks>
    /// One unresponsive server must not use up the session timeout, so the timeout is divided evenly among the servers. With fewer than
    /// three servers it is still divided by three. That leaves time to retry the same server, because a server that is starting sometimes
    /// accepts a connection and never responds. For example, a 12 s session allows 4 s per attempt with one to three servers. An overloaded
    /// machine may need longer than that for every handshake, so the limit grows while attempts keep timing out: in the example, to 8 s
    /// after three timeouts in a row, and to the whole 12 s after six.
    /// </remarks>
    private TimeSpan AttemptLimit()
    {
        TimeSpan timeout = Identity.Timeout > TimeSpan.Zero ? Identity.Timeout : Options.SessionTimeout;
        int shares = Math.Max(_servers.Count, 3);
        return timeout / shares * Math.Min(1 + (_consecutiveTimeouts / shares), shares);
    }

    /// <summary>Returns the timeout for the <c>srvr</c> with which a pinned client starts a connection attempt.</summary>
    /// <remarks>
    /// When the leader freezes, its followers drop their clients and elect a new leader within a second. A client that meanwhile tries the
    /// frozen server must not spend a whole <see cref="AttemptLimit"/> there. A short timeout for the handshake itself would do harm,
    /// because an abandoned handshake that a slow server processes later takes the session away from its new server. <c>srvr</c> has no
    /// such effect. The timeout grows with the outage, in case all servers are slow or far away.
    /// </remarks>
    private TimeSpan ModeLimit()
    {
        TimeSpan limit = s_firstModeLimit + (Options.Clock.GetElapsedTime(_disconnectedAt) / 4);
        return limit < AttemptLimit() ? limit : AttemptLimit();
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

    /// <summary>Runs the handshake, which makes the connection ready for requests.</summary>
    /// <returns>Null on success, or <see cref="SessionEnd.Expired"/> if the session could not be resumed.</returns>
    private SessionEnd? Establish(FrameConnection connection)
    {
        using var handshake = new Handshake(connection, Options);
        long sentAt = Options.Clock.GetTimestamp();
        if (handshake.OpenSession(Identity, _reader.LastZxid) is not { } identity)
        {
            return SessionEnd.Expired;
        }

        Identity = identity;
        Liveness.Answered(sentAt);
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
            throw new AuthenticationRefusedException($"{e.Reason}, on several attempts in a row.");
        }
    }

    /// <summary>Runs an established connection until it breaks or the session ends.</summary>
    private SessionEnd? Serve(FrameConnection connection, string host)
    {
        _connectedSince = Options.Clock.GetTimestamp();
        if (_everConnected)
        {
            Telemetry.Reconnected();
        }

        _everConnected = true;
        _refusals.Reset();
        string server = Options.InProcess is null ? $"ZooKeeper at {connection.Server}" : "the embedded store";
        // Log at Information level only after a failure, so that an operator who saw the warning also sees the recovery.
        Log.Connected(
            _logger,
            _losses > 0 ? LogLevel.Information : LogLevel.Debug,
            server,
            Identity.Id,
            Identity.Timeout.TotalMilliseconds
        );
        _losses = 0;
        _hasReportedTls = false;
        SetStatus(new SessionStatus(SessionState.Connected, connection.Server, null, Options.Clock.GetTimestamp()) { Host = host });
        var writer = new ConnectionWriter(connection, Requests, Liveness, Options, Identity.Timeout / 3);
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
            reason = Volatile.Read(ref _moveTo) is null ? cause.Message : "the session left a slow server.";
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
            _disconnectedAt = Options.Clock.GetTimestamp();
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
                Requests.YieldIfPipelined();
            }

            var frame = new JuteReader(connection.ReadFrame());
            if (_reader.ProcessFrame(ref frame) is { } end)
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
        [LoggerMessage(EventId = 1, Message = "Connected to {Server}, session 0x{SessionId:x}, timeout {TimeoutMs} ms")]
        internal static partial void Connected(ILogger logger, LogLevel level, string server, long sessionId, double timeoutMs);

        [LoggerMessage(
            2,
            LogLevel.Warning,
            "No connection to ZooKeeper at {Server}, session 0x{SessionId:x}. If this lasts, check that it runs and can be reached: {Reason}"
        )]
        internal static partial void ConnectionLost(ILogger logger, string server, long sessionId, string reason);

        [LoggerMessage(9, LogLevel.Warning, "The embedded store does not respond. Check whether its disk is stalled or full: {Reason}")]
        internal static partial void EmbeddedConnectionLost(ILogger logger, string reason);

        [LoggerMessage(8, LogLevel.Warning, "ZooKeeper at {Server} is slow or frozen, so session 0x{SessionId:x} moves to {Faster}")]
        internal static partial void Moving(ILogger logger, EndPoint? server, long sessionId, IPEndPoint faster);

        [LoggerMessage(3, LogLevel.Information, "ZooKeeper session 0x{SessionId:x} ended: {End}")]
        internal static partial void Ended(ILogger logger, long sessionId, SessionEnd end);

        [LoggerMessage(7, LogLevel.Error, "The TLS settings do not work with ZooKeeper at {Server}: {Reason}")]
        internal static partial void TlsFailed(ILogger logger, IPEndPoint? server, string reason);

        // Not an error here: the owner of the client gets the reason too, and only the owner knows whether it is a repetition.
        [LoggerMessage(6, LogLevel.Information, "ZooKeeper at {Server}, session 0x{SessionId:x}: {Reason}")]
        internal static partial void AuthenticationFailed(ILogger logger, IPEndPoint? server, long sessionId, string reason);

        [LoggerMessage(4, LogLevel.Warning, "Closing ZooKeeper session 0x{SessionId:x} was not confirmed: {Reason}")]
        internal static partial void CloseUnconfirmed(ILogger logger, long sessionId, string reason);

        [LoggerMessage(
            5,
            LogLevel.Critical,
            "ZooKeeper has rejected session 0x{SessionId:x} without a response for {Seconds} s. Unless the ensemble has lost its quorum, "
                + "its data is older than zxid 0x{Zxid:x}, which this session has seen: it may have been restored from a plain copy of its files, "
                + "or a server may have started with an empty disk. "
                + "In that case do not just restart the service, because fencing tokens would go back. "
                + "Stop all instances, then run `lockctl backup` on ZooKeeper's data and `lockctl restore` (docs/operations/backup-and-restore.md)"
        )]
        internal static partial void SessionRejected(ILogger logger, long sessionId, long zxid, double seconds);
    }
}
