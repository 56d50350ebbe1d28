using System.Net;
using System.Net.Sockets;

namespace LockService.Testing;

/// <summary>
/// A TCP proxy that injects network faults without parsing the traffic. Faults can be set and cleared at any time, from any thread, and
/// apply to existing connections too. To target individual ZooKeeper requests, use <see cref="ZooKeeperProxy"/>.
/// </summary>
public sealed class Link : IDisposable
{
    private readonly Lock _gate = new();
    private readonly HashSet<LinkConnection> _connections = [];
    private TcpListener? _listener;
    private volatile int _targetPort;
    private volatile bool _refuses;
    private volatile bool _slices;
    private long _toServerDelayTicks;
    private long _toClientDelayTicks;
    private TaskCompletionSource _toServerOpen = Opened();
    private TaskCompletionSource _toClientOpen = Opened();

    /// <summary>Starts listening on a free port.</summary>
    /// <param name="targetPort">The port to forward to. It need not be open yet.</param>
    /// <param name="timeout">
    /// How long a connection keeps trying to reach the target before it is reset. Default: no retries. A reset makes a request's outcome
    /// unknown to the client, so use this, or <see cref="Close"/>, to cover a restart of the target.
    /// </param>
    public Link(int targetPort, TimeSpan timeout = default)
    {
        _targetPort = targetPort;
        ConnectTimeout = timeout;
        Port = FreePort.Next();
        Open();
    }

    /// <summary>The port that clients connect to.</summary>
    public int Port { get; }

    /// <summary>
    /// The first bytes that each open connection delivered to its client. For ZooKeeper they contain the session id and password.
    /// </summary>
    public IReadOnlyList<byte[]> Greetings
    {
        get
        {
            lock (_gate)
            {
                return [.. _connections.Select(connection => connection.Greeting).Where(bytes => bytes.Length > 0)];
            }
        }
    }

    /// <summary>Forwards new connections to another port. Existing connections are not affected.</summary>
    public void Retarget(int port) => _targetPort = port;

    /// <summary>Closes all connections, gracefully or with a TCP reset.</summary>
    public void Cut(bool reset = true) => Array.ForEach(Connections(), connection => connection.End(reset));

    /// <summary>
    /// Resets one end of every connection and stalls the link, as a firewall does that has lost its state. The other end notices nothing
    /// until <see cref="Resume"/>, when it is reset too.
    /// </summary>
    /// <param name="end"><c>ToClient</c> to reset the clients' ends, <c>ToServer</c> to reset the target's.</param>
    public void ResetOneSide(ProxyDirections end)
    {
        Stall();
        Array.ForEach(Connections(), connection => _ = connection.ResetOneSideAsync(end));
    }

    /// <summary>Turns the proxy into a black hole: connections stay open and new ones are accepted, but no data is delivered.</summary>
    public void Stall(ProxyDirections directions = ProxyDirections.Both)
    {
        lock (_gate)
        {
            if (directions.HasFlag(ProxyDirections.ToServer) && _toServerOpen.Task.IsCompleted)
            {
                _toServerOpen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            if (directions.HasFlag(ProxyDirections.ToClient) && _toClientOpen.Task.IsCompleted)
            {
                _toClientOpen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }

    /// <summary>
    /// Simulates a target that loses power, for the rest of the link's life. Unlike after <see cref="Stall"/>, no packet is acknowledged,
    /// so connects and TCP keep-alive probes time out. Needs Linux.
    /// </summary>
    public void Vanish()
    {
        Stall();
        lock (_gate)
        {
            PacketFilter.DropAll(_listener!.Server);
        }

        Array.ForEach(Connections(), connection => connection.Vanish());
    }

    /// <summary>Ends a <see cref="Stall"/> and delivers the data that was held back.</summary>
    public void Resume()
    {
        lock (_gate)
        {
            _toServerOpen.TrySetResult();
            _toClientOpen.TrySetResult();
        }
    }

    /// <summary>Adds one-way latency in the given directions. Zero removes it.</summary>
    public void Delay(TimeSpan oneWay, ProxyDirections directions = ProxyDirections.Both)
    {
        if (directions.HasFlag(ProxyDirections.ToServer))
        {
            Interlocked.Exchange(ref _toServerDelayTicks, oneWay.Ticks);
        }

        if (directions.HasFlag(ProxyDirections.ToClient))
        {
            Interlocked.Exchange(ref _toClientDelayTicks, oneWay.Ticks);
        }
    }

    /// <summary>Turns delivery of one byte at a time on or off.</summary>
    public void SliceBytes(bool slices = true) => _slices = slices;

    /// <summary>Resets every new connection immediately, like a server that has reached its connection limit.</summary>
    public void Refuse() => _refuses = true;

    /// <summary>Accepts connections again after <see cref="Refuse"/>.</summary>
    public void Admit() => _refuses = false;

    /// <summary>Stops listening, so that new connects fail. Existing connections are not affected.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _listener?.Dispose();
            _listener = null;
        }
    }

    /// <summary>Starts listening again after <see cref="Close"/>.</summary>
    public void Open()
    {
        lock (_gate)
        {
            if (_listener is null)
            {
                _listener = new TcpListener(IPAddress.Loopback, Port);
                _listener.Start();
                _ = AcceptAsync(_listener);
            }
        }
    }

    /// <summary>Clears all faults. It does not reopen the link after <see cref="Close"/>.</summary>
    public void Heal()
    {
        Resume();
        Delay(TimeSpan.Zero);
        SliceBytes(false);
        Admit();
    }

    /// <summary>Closes all connections and stops listening.</summary>
    public void Dispose()
    {
        Close();
        Cut();
        Heal();
    }

    internal TimeSpan ConnectTimeout { get; }

    internal bool Slices => _slices;

    /// <summary>The latency added in the given direction.</summary>
    internal TimeSpan Latency(ProxyDirections direction) =>
        TimeSpan.FromTicks(Interlocked.Read(ref direction == ProxyDirections.ToServer ? ref _toServerDelayTicks : ref _toClientDelayTicks));

    /// <summary>Completes when the given direction is not stalled.</summary>
    internal Task WhenOpen(ProxyDirections direction)
    {
        lock (_gate)
        {
            return (direction == ProxyDirections.ToServer ? _toServerOpen : _toClientOpen).Task;
        }
    }

    internal void Forget(LinkConnection connection)
    {
        lock (_gate)
        {
            _connections.Remove(connection);
        }
    }

    private static TaskCompletionSource Opened()
    {
        var source = new TaskCompletionSource();
        source.SetResult();
        return source;
    }

    private LinkConnection[] Connections()
    {
        lock (_gate)
        {
            return [.. _connections];
        }
    }

    private async Task AcceptAsync(TcpListener listener)
    {
        try
        {
            while (true)
            {
                Socket client = await listener.AcceptSocketAsync();
                if (_refuses)
                {
                    client.LingerState = new LingerOption(true, 0);
                    client.Dispose();
                    continue;
                }

                var connection = new LinkConnection(this, client);
                lock (_gate)
                {
                    _connections.Add(connection);
                }

                _ = connection.RunAsync(_targetPort);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The listener was stopped. Depending on timing, accept then throws any of these exceptions.
        }
    }
}
