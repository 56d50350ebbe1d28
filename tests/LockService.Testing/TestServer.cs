using LockService.ZooKeeper;

namespace LockService.Testing;

/// <summary>
/// One server for tests that need a ZooKeeper, whichever it is. By default it is the node of <c>LockService.Node</c>, which starts at once;
/// <c>LOCKSERVICE_TEST_ZOOKEEPER=apache</c> makes it Apache ZooKeeper.
/// </summary>
public abstract class TestServer : IAsyncDisposable
{
    private const string Switch = "LOCKSERVICE_TEST_ZOOKEEPER";

    /// <summary>The client port; the same over the server's whole life, restarts included.</summary>
    public abstract int Port { get; }

    /// <summary>Where clients connect to, without a chroot.</summary>
    public string ConnectString => $"127.0.0.1:{Port}";

    /// <summary>Starts a new, empty server that answers.</summary>
    public static async Task<TestServer> StartAnyAsync() => IsApache ? await ZooKeeperServer.StartNewAsync() : new NodeServer();

    /// <summary>As <see cref="StartAnyAsync"/>, for tests that neither stop the server nor look at other tests' nodes: all share one process of Apache's.</summary>
    internal static async Task<TestServer> ShareAnyAsync() =>
        IsApache ? new SharedServer(await SharedServer.Process.Value) : new NodeServer();

    private static bool IsApache =>
        Environment.GetEnvironmentVariable(Switch) switch
        {
            "apache" => true,
            null or "" or "node" => false,
            { } other => throw new InvalidOperationException($"{Switch} is 'node' or 'apache', not '{other}'."),
        };

    /// <summary>Cuts all connections and stops the server; port and data are kept for <see cref="StartAsync"/>.</summary>
    public abstract Task StopAsync();

    /// <summary>Starts the stopped server again, on the same port and data, and waits until it answers.</summary>
    public abstract Task StartAsync();

    /// <summary>Stops the server and starts it again.</summary>
    public async Task RestartAsync()
    {
        await StopAsync();
        await StartAsync();
    }

    /// <summary>Ends a client's session from outside, as an expiry would: its ephemeral nodes are gone when this returns.</summary>
    public Task KillSessionAsync(ZooKeeperClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return SessionKiller.KillAsync(Port, client.SessionId, client.SessionPassword);
    }

    /// <summary>Ends a session of which the id and the password are known; see <see cref="KillSessionAsync(ZooKeeperClient)"/>.</summary>
    /// <param name="sessionId">The session.</param>
    /// <param name="password">Its password.</param>
    /// <param name="cancellationToken">Gives up, for a server that may not answer; the session may have ended or not.</param>
    /// <exception cref="InvalidOperationException">There is no such session.</exception>
    public Task KillSessionAsync(long sessionId, byte[] password, CancellationToken cancellationToken = default) =>
        SessionKiller.KillAsync(Port, sessionId, password, cancellationToken);

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();
}

/// <summary>An Apache ZooKeeper that others use too. It ends with the test process.</summary>
internal sealed class SharedServer(ZooKeeperServer server) : TestServer
{
    internal static readonly Lazy<Task<ZooKeeperServer>> Process = new(() => ZooKeeperServer.StartNewAsync());

    public override int Port => server.Port;

    public override Task StopAsync() => throw new NotSupportedException("Other tests use this server.");

    public override Task StartAsync() => throw new NotSupportedException("Other tests use this server.");

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
