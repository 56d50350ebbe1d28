using System.Net;
using System.Net.Sockets;
using LockService.Node.Connections;
using LockService.Node.Storage;
using Microsoft.Extensions.Logging;

namespace LockService.Node;

/// <summary>
/// A single ZooKeeper server in this process, for laptops, edges and tests. Clients of ZooKeeper 3.4 to 3.9 work with it, in this process or over TCP.
/// </summary>
/// <remarks>
/// What it acknowledges is on this machine's disk. There is no second copy: whoever needs one, or must go on when this machine does not, takes an
/// ensemble of Apache ZooKeeper. It has no TLS, no SASL, no quotas and no reconfiguration.
/// </remarks>
public sealed partial class ZooKeeperNode : IDisposable
{
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly NodeLoop _loop;
    private readonly TcpListener? _listener;
    private readonly ManualResetEventSlim _disposing = new();

    /// <summary>Reads the directory, and serves from then on.</summary>
    /// <param name="options">The settings.</param>
    /// <param name="clock">Source of all time.</param>
    /// <param name="logger">Receives failures of the disk.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of its range.</exception>
    /// <exception cref="IOException">The directory cannot be used, for instance because another process uses it.</exception>
    /// <exception cref="SocketException">The port is taken.</exception>
    public ZooKeeperNode(NodeOptions options, TimeProvider clock, ILogger<ZooKeeperNode> logger)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(clock);
        ArgumentNullException.ThrowIfNull(logger);
        options.ThrowIfInvalid();
        if (options.Port is { } port)
        {
            _listener = new TcpListener(IPAddress.Loopback, port);
            _listener.Start();
        }

        try
        {
            _loop = new NodeLoop(options, clock, logger);
        }
        catch
        {
            _listener?.Dispose();
            throw;
        }

        if (_listener is not null)
        {
            new Thread(Accept) { IsBackground = true, Name = "zookeeper-node-accept" }.Start();
        }

        if (options.Directory is { } directory)
        {
            if (EndOf(directory) is { } end)
            {
                Log.Perishable(logger, directory, end);
            }

            if (PrivateFiles.IsOpenToOthers(directory))
            {
                // No reason not to start: what the node makes there is its owner's alone, and a volume of a container may have no other mode.
                Log.Open(logger, directory);
            }
        }
    }

    /// <summary>In the form that clients take apart, who look for what a server of that version can do.</summary>
    private static string Version { get; } = $"3.9.0-LockService.Node-{typeof(ZooKeeperNode).Assembly.GetName().Version}";

    /// <summary>Where ZooKeeper's own clients are served; null if they are not.</summary>
    public int? Port => (_listener?.LocalEndpoint as IPEndPoint)?.Port;

    /// <summary>Opens a connection within this process: a stream that speaks the protocol. Sessions on it end with the process.</summary>
    public Stream Connect() => new InProcessConnection(_loop.Outbox, _loop.Inbox).Client;

    /// <summary>Cuts all clients off and closes the store. Sessions and all nodes are there again after the next start.</summary>
    public void Dispose()
    {
        _disposing.Set();
        _listener?.Dispose();
        _loop.Dispose();
    }

    /// <summary>When the system throws the directory away; null if it keeps it, as far as can be told.</summary>
    public static string? EndOf(string directory) =>
        !OperatingSystem.IsLinux()
            ? null
            : new DriveInfo(directory).DriveFormat switch
            {
                "tmpfs" or "ramfs" => "after a restart, since it is in memory only",
                // What a container writes where no volume is mounted.
                "overlay" or "overlayfs" or "aufs" => "with this container, since no volume is mounted there",
                _ => null,
            };

    private void Accept()
    {
        while (true)
        {
            try
            {
                Socket socket = _listener!.AcceptSocket();
                socket.NoDelay = true;
                new SocketConnection(socket, _loop.Outbox, _loop.Inbox, Answer).Start();
            }
            catch (Exception e) when (e is ObjectDisposedException or InvalidOperationException || _disposing.IsSet)
            {
                return;
            }
            catch (SocketException)
            {
                // The client left before it was accepted. Or the process has no more handles, which fails at once, again and again.
                _disposing.Wait(s_pauseAfterFailure);
            }
        }
    }

    /// <summary>The four-letter words that clients and people use to see whether a server is well.</summary>
    private string? Answer(string command) =>
        command switch
        {
            "ruok" => "imok",
            "isro" => "rw",
            "envi" =>
                $"Environment:\nzookeeper.version={Version}\nhost.name={Environment.MachineName}\nos.name={Environment.OSVersion.Platform}\nuser.name={Environment.UserName}\n",
            "mntr" =>
                $"zk_version\t{Version}\nzk_server_state\tstandalone\nzk_num_alive_connections\t{_loop.Core.SessionCount}\nzk_znode_count\t{_loop.Core.NodeCount}\n",
            "srvr" or "stat" => $"Zookeeper version: {Version}\n"
                + $"Sessions: {_loop.Core.SessionCount}\nZxid: 0x{_loop.Core.Zxid:x}\nMode: standalone\nNode count: {_loop.Core.NodeCount}\n",
            _ => null,
        };

    private static partial class Log
    {
        [LoggerMessage(
            3,
            LogLevel.Warning,
            "State is kept inside, in {Directory}, and all of it is gone {End}. To keep it, set LockService__DataDirectory to a directory on a disk or a volume"
        )]
        internal static partial void Perishable(ILogger logger, string directory, string end);

        [LoggerMessage(
            4,
            LogLevel.Warning,
            "Other users of this machine have rights in {Directory}, where secrets are. Take them away: chmod -R go= {Directory}"
        )]
        internal static partial void Open(ILogger logger, string directory);
    }
}
