using System.Net;
using System.Net.Sockets;
using LockService.EmbeddedStore.Connections;
using LockService.EmbeddedStore.Storage;
using Microsoft.Extensions.Logging;

namespace LockService.EmbeddedStore;

/// <summary>
/// An in-process, single-server implementation of the ZooKeeper protocol that stores its data in SQLite. Clients for ZooKeeper 3.4 to 3.9
/// can connect in-process or over loopback TCP.
/// </summary>
/// <remarks>
/// <para>
/// A write is acknowledged only after it is durable on the local disk. There is no replication; use an Apache ZooKeeper ensemble for high
/// availability. TLS, SASL, quota enforcement and reconfiguration are not supported.
/// </para>
/// <para>All members are thread-safe. Requests are executed one at a time on a dedicated thread.</para>
/// </remarks>
public sealed partial class EmbeddedServer : IDisposable
{
    private static readonly TimeSpan s_pauseAfterFailure = TimeSpan.FromMilliseconds(10);

    private readonly ServerLoop _loop;
    private readonly TcpListener? _listener;
    private readonly ManualResetEventSlim _disposing = new();

    /// <summary>Loads and verifies the data directory, and starts serving.</summary>
    /// <param name="clock">The clock for session timeouts and znode timestamps.</param>
    /// <param name="logger">Receives disk failures and warnings about the directory.</param>
    /// <exception cref="ArgumentOutOfRangeException">A setting is out of range.</exception>
    /// <exception cref="StoreDamagedException">A file in the directory is damaged.</exception>
    /// <exception cref="InvalidDataException">The directory was written in another format version.</exception>
    /// <exception cref="IOException">The directory cannot be used, for example because another process has it open.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    /// <exception cref="SocketException">The port is in use.</exception>
    public EmbeddedServer(EmbeddedStoreOptions options, TimeProvider clock, ILogger<EmbeddedServer> logger)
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
            _loop = new ServerLoop(options, clock, logger);
        }
        catch
        {
            _listener?.Dispose();
            throw;
        }

        if (_listener is not null)
        {
            new Thread(Accept) { IsBackground = true, Name = "embedded-store-accept" }.Start();
        }

        if (options.Directory is { } directory)
        {
            if (DescribeDataLoss(directory) is { } when)
            {
                Log.TemporaryDirectory(logger, directory, when);
            }

            if (PrivateFiles.IsAccessibleToOthers(directory))
            {
                // Only a warning: the store's own files are private anyway, and the mode of a container volume often cannot be changed.
                Log.DirectoryNotPrivate(logger, directory);
            }
        }
    }

    /// <summary>
    /// The version that four-letter commands report. It begins with a ZooKeeper version number, because clients parse that number to detect
    /// which features the server has.
    /// </summary>
    private static string Version { get; } = $"3.9.0-LockService-embedded-{typeof(EmbeddedServer).Assembly.GetName().Version}";

    /// <summary>The TCP port that the server listens on, or null if it accepts only in-process connections.</summary>
    public int? Port => (_listener?.LocalEndpoint as IPEndPoint)?.Port;

    /// <summary>
    /// How many more bytes in-process clients may store while the disk is full, or null while the disk has space. This allowance starts at
    /// 1 MiB, and exists because even starting up or deleting data can require creating a few znodes. TCP clients cannot add any data while
    /// the disk is full.
    /// </summary>
    public long? DiskHeadroom => _loop.DiskHeadroom;

    /// <summary>Opens an in-process connection that speaks the ZooKeeper wire protocol. Its sessions end when the store restarts.</summary>
    public Stream Connect() => new InProcessConnection(_loop.Outbox, _loop.Inbox).Client;

    /// <summary>
    /// Disconnects all clients and closes the files. With a data directory, the znodes and the sessions of TCP clients are kept, and the
    /// next start loads them again.
    /// </summary>
    public void Dispose()
    {
        _disposing.Set();
        _listener?.Dispose();
        _loop.Dispose();
    }

    /// <summary>Whether the directory holds a store, or any part of one.</summary>
    public static bool HasStore(string directory) => new DataDirectory(directory).HasStore;

    /// <summary>Detects a directory on a temporary file system, such as tmpfs or a container's overlay. Works only on Linux.</summary>
    /// <returns>A phrase that says when the data will be lost, or null if the file system appears to be persistent.</returns>
    public static string? DescribeDataLoss(string directory)
    {
        try
        {
            return (OperatingSystem.IsLinux() ? new DriveInfo(directory).DriveFormat : null) switch
            {
                "tmpfs" or "ramfs" => "when the machine restarts, because the directory is in memory",
                // A container's root file system, used wherever no volume is mounted.
                "overlay" or "overlayfs" or "aufs" => "when the container is removed, because no volume is mounted there",
                _ => null,
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // In a chroot, the mount table may have no entry for the directory. A missing hint must not keep the service from starting.
            return null;
        }
    }

    private void Accept()
    {
        while (true)
        {
            try
            {
                Socket socket = _listener!.AcceptSocket();
                socket.NoDelay = true;
                new SocketConnection(socket, _loop.Outbox, _loop.Inbox, RunFourLetterCommand).Start();
            }
            catch (Exception e) when (e is ObjectDisposedException or InvalidOperationException || _disposing.IsSet)
            {
                return;
            }
            catch (SocketException)
            {
                // The client disconnected before it was accepted, or the process is out of file descriptors. Pause to avoid a busy loop.
                _disposing.Wait(s_pauseAfterFailure);
            }
        }
    }

    /// <summary>
    /// Returns the response to one of ZooKeeper's four-letter monitoring commands, or null if the command is not supported.
    /// </summary>
    private string? RunFourLetterCommand(string command) =>
        command switch
        {
            "ruok" => "imok",
            "isro" => "rw",
            "envi" =>
                $"Environment:\nzookeeper.version={Version}\nhost.name={Environment.MachineName}\nos.name={Environment.OSVersion.Platform}\nuser.name={Environment.UserName}\n",
            "mntr" => $"zk_version\t{Version}\nzk_server_state\tstandalone\nzk_num_alive_connections\t{_loop.StateMachine.SessionCount}\n"
                + $"zk_znode_count\t{_loop.StateMachine.NodeCount}\nzk_watch_count\t{_loop.StateMachine.WatchCount}\n",
            "srvr" or "stat" => $"Zookeeper version: {Version}\n"
                + $"Sessions: {_loop.StateMachine.SessionCount}\nZxid: 0x{_loop.StateMachine.Zxid:x}\nMode: standalone\nNode count: {_loop.StateMachine.NodeCount}\n",
            _ => null,
        };

    private static partial class Log
    {
        [LoggerMessage(
            3,
            LogLevel.Warning,
            "The data in {Directory} will be lost {When}. To keep it, set LockService__DataDirectory to a directory on a disk or a volume"
        )]
        internal static partial void TemporaryDirectory(ILogger logger, string directory, string when);

        [LoggerMessage(
            4,
            LogLevel.Warning,
            "Other users can access {Directory}, which contains secrets. Remove their permissions with: chmod -R go= {Directory}"
        )]
        internal static partial void DirectoryNotPrivate(ILogger logger, string directory);
    }
}
