using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using LockService.Testing.Histories;

namespace LockService.Testing;

/// <summary>
/// An Apache ZooKeeper server in a child process, standalone or part of a <see cref="ZooKeeperEnsemble"/>, with its own port and data
/// directory. A watchdog shell kills it when the pipe from the test process closes, so that a crashed test run leaves no server behind.
/// </summary>
public sealed class ZooKeeperServer : TestServer
{
    /// <summary>
    /// The watchdog script starts the server, prints its process id, and reads one line. On "keep" it kills the server and keeps its data.
    /// On anything else, including end of input, it also deletes the directory. The server's output goes through a FIFO, so that it is
    /// still logged when a test makes the server's file writes fail.
    /// </summary>
    private const string Watchdog = """
        directory=$1; shift
        [ -p "$directory/output" ] || mkfifo "$directory/output"
        cat <"$directory/output" >>"$directory/log" &
        "$@" </dev/null >"$directory/output" 2>&1 &
        echo $!
        read -r order
        kill -9 $! 2>/dev/null
        wait 2>/dev/null
        [ "$order" = keep ] || rm -rf "$directory"
        """;

    private static readonly TimeSpan s_commandTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For commands that the caller repeats until it gets the expected response.</summary>
    private static readonly TimeSpan s_pollTimeout = TimeSpan.FromMilliseconds(300);

    private readonly string _directory;
    private Process? _watchdog;
    private int _processId;

    internal ZooKeeperServer(ZooKeeperServerOptions options, int port)
    {
        Options = options;
        _directory = Directory.CreateTempSubdirectory("lockservice-zookeeper-").FullName;
        Port = port;
        SecurePort = FreePort.Next();
    }

    /// <inheritdoc/>
    public override int Port { get; }

    /// <summary>The TLS port, which is open only if <see cref="ZooKeeperServerOptions.Authority"/> is set.</summary>
    public int SecurePort { get; }

    /// <summary>Whether the server was started and has not been stopped by the test.</summary>
    public bool IsRunning => _watchdog is not null;

    /// <summary>Whether the process has exited on its own since it was started.</summary>
    public bool HasEnded => _watchdog is not null && !ProcessExists();

    /// <summary>Whether the process is suspended by <see cref="FreezeAsync"/>.</summary>
    public bool IsFrozen { get; private set; }

    /// <summary>Raised with false just before the server is stopped, and with true once it is listening again.</summary>
    public event Action<bool>? Serves;

    /// <summary>Additional environment variables as <c>NAME=value</c>, applied at the next start.</summary>
    public IReadOnlyList<string> Environment { get; set; } = [];

    /// <summary>The server's settings. After the first start, only changes to JVM settings have an effect, at the next start.</summary>
    public ZooKeeperServerOptions Options { get; set; }

    /// <summary>The process id of the most recently started JVM.</summary>
    public int ProcessId => _processId;

    private string LogFile => Path.Combine(_directory, "log");

    /// <summary>The server's <c>dataDir</c>.</summary>
    public string DataDirectory => Path.Combine(_directory, "data");

    /// <summary>Starts a new, empty server and waits until it is serving.</summary>
    public static async Task<ZooKeeperServer> StartNewAsync(ZooKeeperServerOptions? options = null)
    {
        for (int attempt = 1; ; attempt++)
        {
            var server = new ZooKeeperServer(options ?? new ZooKeeperServerOptions(), FreePort.Next());
            try
            {
                await server.StartAsync();
                return server;
            }
            catch (InvalidOperationException e) when (attempt < 5 && e.Message.Contains("Address already in use", StringComparison.Ordinal))
            {
                // Another process took the port after it was chosen. Retry with a new port.
                await server.DisposeAsync();
            }
            catch
            {
                await server.DisposeAsync();
                throw;
            }
        }
    }

    /// <summary>Starts the stopped server with the same port and data, and waits until it is serving.</summary>
    /// <exception cref="InvalidOperationException">The server did not start. The message ends with the tail of its log.</exception>
    public override async Task StartAsync()
    {
        try
        {
            await LaunchAsync();
            await Eventually.TrueAsync("ZooKeeper responds", IsServingAsync, TimeSpan.FromSeconds(60));
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            throw new InvalidOperationException($"ZooKeeper did not start: {e.Message}\n{LogTail()}", e);
        }
    }

    /// <summary>
    /// Like <see cref="StartAsync"/>, but waits only until the server listens or exits (see <see cref="HasEnded"/>). Use it if the server
    /// cannot serve yet, for example without a quorum.
    /// </summary>
    public async Task LaunchAsync()
    {
        string config = Path.Combine(_directory, "zoo.cfg");
        ZooKeeperServerOptions options = await Options.WithSecurityAsync(_directory, SecurePort);
        if (!File.Exists(config))
        {
            // Write the file only once, because dynamic reconfiguration stores its changes there.
            await File.WriteAllLinesAsync(config, options.ConfigLines(Port, DataDirectory));
            options.CopySnapshots(DataDirectory);
        }

        string[] command = ["-c", Watchdog, "watchdog", _directory, "env", .. Environment, "java", .. options.JavaArguments(config)];
        _watchdog = Process.Start(new ProcessStartInfo("sh", command) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        _processId = int.Parse((await _watchdog.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture);
        await Eventually.TrueAsync("ZooKeeper listens", async () => HasEnded || await ListensAsync(), TimeSpan.FromSeconds(60));
        if (!HasEnded)
        {
            Serves?.Invoke(true);
        }
    }

    /// <summary>Kills the server with SIGKILL. The data and port are kept for <see cref="StartAsync"/>.</summary>
    public override Task StopAsync() => EndAsync("keep");

    /// <summary>Changes a setting in <c>zoo.cfg</c>. It takes effect at the next start.</summary>
    /// <param name="key">The setting, such as <c>maxClientCnxns</c>.</param>
    /// <param name="value">The new value.</param>
    public async Task ConfigureAsync(string key, string value)
    {
        string config = Path.Combine(_directory, "zoo.cfg");
        string[] others = [.. (await File.ReadAllLinesAsync(config)).Where(line => !line.StartsWith($"{key}=", StringComparison.Ordinal))];
        await File.WriteAllLinesAsync(config, [.. others, $"{key}={value}"]);
    }

    /// <summary>Restarts a member of an ensemble with its data, but without the <c>server.N</c> lines.</summary>
    public async Task RestartStandaloneAsync()
    {
        await StopAsync();
        string config = Path.Combine(_directory, "zoo.cfg");
        string[] dropped = ["server", "dynamicConfigFile", "reconfigEnabled", "standaloneEnabled", "clientPort", "clientPortAddress"];
        string[] kept = [.. (await File.ReadAllLinesAsync(config)).Where(line => !dropped.Contains(line.Split('.', '=')[0]))];
        await File.WriteAllLinesAsync(config, [.. kept, "clientPortAddress=127.0.0.1", $"clientPort={Port}"]);
        await StartAsync();
    }

    /// <summary>Kills the server and restarts it with existing znodes set to the given data and versions, which could take years to reach.</summary>
    public Task RestartWithVersionsAsync(params IEnumerable<(string Path, byte[] Data, int Version)> znodes) =>
        RestartWithAsync(async zxid =>
        {
            foreach ((string path, byte[] data, int version) in znodes)
            {
                await TransactionLog.WriteSetDataAsync(DataDirectory, zxid++, path, data, version);
            }
        });

    /// <summary>Restarts a standalone server from a fuzzy snapshot (see <see cref="TryBackdateSnapshot"/>).</summary>
    /// <param name="zxid">The zxid at which the snapshot claims to have begun.</param>
    public async Task RestartFromSnapshotBegunAtAsync(long zxid)
    {
        // A starting standalone server writes a snapshot of its current state.
        await RestartAsync();
        await StopAsync();
        if (!TryBackdateSnapshot(zxid))
        {
            throw new InvalidOperationException($"ZooKeeper has written no snapshot after zxid 0x{zxid:x}.");
        }

        await StartAsync();
    }

    /// <summary>
    /// Labels the stopped server's newest snapshot with an earlier zxid. The result is the fuzzy snapshot that a slow disk would have
    /// produced: it began at that zxid but contains later changes, which the next start replays from the log again. Requires
    /// <c>zookeeper.serializeLastProcessedZxid.enabled=false</c>, so that the server takes the zxid from the file name.
    /// </summary>
    /// <param name="zxid">The zxid at which the snapshot claims to have begun.</param>
    /// <returns>
    /// False if there is no later snapshot, or if the server has since received a snapshot from the leader, which leaves a gap in its log.
    /// </returns>
    public bool TryBackdateSnapshot(long zxid)
    {
        const string received = "Getting a snapshot from leader 0x";
        long newest = NewestSnapshot();
        bool hasGap = Log.Select(line => line.Split(received)).Any(parts => parts.Length == 2 && Convert.ToInt64(parts[1], 16) >= zxid);
        if (newest <= zxid || hasGap)
        {
            return false;
        }

        File.Move(SnapshotFile(newest), SnapshotFile(zxid), overwrite: true);
        foreach (long later in Snapshots().Where(other => other > zxid))
        {
            File.Delete(SnapshotFile(later));
        }

        return true;
    }

    /// <summary>The zxid at which the newest completely written snapshot began, or 0 if there is none.</summary>
    public long NewestSnapshot() =>
        Snapshots()
            .OrderDescending()
            .FirstOrDefault(zxid =>
            {
                // A complete snapshot ends with the string "/", preceded by its length.
                ReadOnlySpan<byte> seal = [0, 0, 0, 1, (byte)'/'];
                Span<byte> end = stackalloc byte[seal.Length];
                using var file = new FileStream(SnapshotFile(zxid), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                RandomAccess.Read(file.SafeFileHandle, end, Math.Max(0, file.Length - end.Length));
                return end.SequenceEqual(seal);
            });

    /// <summary>Suspends the process with SIGSTOP. Its connections stay open but get no replies.</summary>
    public async Task FreezeAsync()
    {
        await SignalAsync("STOP");
        IsFrozen = true;
        await ChildProcess.WaitUntilStoppedAsync(_processId);
    }

    /// <summary>Resumes a suspended process with SIGCONT.</summary>
    public async Task ThawAsync()
    {
        await SignalAsync("CONT");
        IsFrozen = false;
    }

    /// <summary>Returns the server's mode ("leader", "follower" or "standalone"), or null while it is not serving.</summary>
    public async Task<string?> ModeAsync()
    {
        const string prefix = "Mode: ";
        string response = await TryAskAsync("srvr", s_pollTimeout);
        return response.Split('\n').FirstOrDefault(line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..].Trim();
    }

    /// <summary>Sends a four-letter command.</summary>
    /// <returns>The response, or empty if the server closed the connection without one.</returns>
    /// <exception cref="OperationCanceledException">There was no response within 10 s.</exception>
    public Task<string> AskAsync(string command) => AskAsync(command, s_commandTimeout);

    /// <summary>Reads all transactions in the server's log files, in zxid order.</summary>
    public IReadOnlyList<LoggedTransaction> ReadTransactions() => LoggedTransaction.ReadAll(DataDirectory);

    /// <summary>The paths of the transaction log files. Each is named after its first zxid.</summary>
    public IReadOnlyList<string> TransactionLogs() => Directory.GetFiles(Path.Combine(DataDirectory, "version-2"), "log.*");

    /// <summary>The zxids of the server's snapshot files. Unfinished snapshots, which have temporary names, are skipped.</summary>
    public IReadOnlyList<long> Snapshots() =>
        [
            .. Directory
                .GetFiles(Path.Combine(DataDirectory, "version-2"), "snapshot.*")
                .Where(file => Path.GetExtension(file) != ".tmp")
                .Select(file => Convert.ToInt64(Path.GetExtension(file)[1..], 16)),
        ];

    /// <summary>Returns the server's version, such as "3.8.0", or "unknown" if it does not respond.</summary>
    public async Task<string> VersionAsync()
    {
        const string prefix = "Zookeeper version: ";
        string response = await TryAskAsync("srvr", s_commandTimeout);
        return response.StartsWith(prefix, StringComparison.Ordinal) ? response[prefix.Length..].Split('-', ',', '\n')[0] : "unknown";
    }

    /// <summary>
    /// Returns the number of transactions since the server's start after which the checksum of its tree differed from the leader's, or null
    /// if the server does not respond.
    /// </summary>
    public async Task<long?> DigestMismatchesAsync()
    {
        const string prefix = "zk_digest_mismatches_count\t";
        string response = await TryAskAsync("mntr", s_commandTimeout);
        string? line = response.Split('\n').FirstOrDefault(candidate => candidate.StartsWith(prefix, StringComparison.Ordinal));
        return line is null ? null : long.Parse(line.AsSpan(prefix.Length), CultureInfo.InvariantCulture);
    }

    /// <summary>The last lines of the server's log.</summary>
    public string LogTail() => string.Join('\n', Log.TakeLast(40).DefaultIfEmpty("(no log)"));

    /// <summary>The server's complete log, across restarts.</summary>
    public IEnumerable<string> Log => File.Exists(LogFile) ? File.ReadLines(LogFile) : [];

    /// <summary>Kills the server and removes its directory.</summary>
    public override async ValueTask DisposeAsync()
    {
        await EndAsync("remove");
        if (Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    private string SnapshotFile(long zxid) => Path.Combine(DataDirectory, "version-2", $"snapshot.{zxid:x}");

    private async Task EndAsync(string order)
    {
        if (_watchdog is { } watchdog)
        {
            _watchdog = null;
            Serves?.Invoke(false);
            IsFrozen = false;
            await watchdog.StandardInput.WriteLineAsync(order);
            watchdog.StandardInput.Close();
            await watchdog.WaitForExitAsync();
            watchdog.Dispose();
        }
    }

    /// <summary>
    /// Checks <c>/proc</c>, and treats a zombie as exited: the watchdog shell reaps the process only when the test stops the server.
    /// </summary>
    private bool ProcessExists() => ChildProcess.ReadState(_processId) is not (null or 'Z' or 'X');

    private async Task<bool> ListensAsync()
    {
        try
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync("127.0.0.1", Port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<bool> IsServingAsync()
    {
        if (!ProcessExists())
        {
            throw new InvalidOperationException("the process has ended");
        }

        return (await TryAskAsync("srvr", s_pollTimeout)).Contains("Zookeeper version", StringComparison.Ordinal);
    }

    /// <summary>
    /// Sends a four-letter command and ignores failures. A starting server sometimes accepts a command and never responds, so callers poll
    /// with a short timeout.
    /// </summary>
    /// <returns>The response, or empty on a timeout or error.</returns>
    private async Task<string> TryAskAsync(string command, TimeSpan timeout)
    {
        try
        {
            return await AskAsync(command, timeout);
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return "";
        }
    }

    private async Task<string> AskAsync(string command, TimeSpan atMost)
    {
        using var limit = new CancellationTokenSource(atMost, TimeProvider.System);
        using var socket = new TcpClient();
        await socket.ConnectAsync("127.0.0.1", Port, limit.Token);
        NetworkStream stream = socket.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(command), limit.Token);
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(limit.Token);
    }

    private async Task RestartWithAsync(Func<long, Task> write)
    {
        const string prefix = "Zxid: 0x";
        string zxid = (await AskAsync("srvr")).Split('\n').Single(line => line.StartsWith(prefix, StringComparison.Ordinal))[
            prefix.Length..
        ];
        await StopAsync();
        // Skip ahead, past any transactions logged between the zxid query and the stop.
        await write(long.Parse(zxid, NumberStyles.HexNumber, CultureInfo.InvariantCulture) + 1_000);
        await StartAsync();
    }

    private async Task SignalAsync(string signal)
    {
        using Process kill = Process.Start("sh", ["-c", "kill -$0 $1", signal, $"{_processId}"]);
        await kill.WaitForExitAsync();
        if (kill.ExitCode != 0)
        {
            throw new InvalidOperationException($"Signal {signal} could not be sent to ZooKeeper, process {_processId}.\n{LogTail()}");
        }
    }
}
