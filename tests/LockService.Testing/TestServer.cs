using System.Globalization;
using LockService.ZooKeeper;

namespace LockService.Testing;

/// <summary>
/// A ZooKeeper-compatible server for tests. The default is the embedded store, which starts instantly. Set
/// <c>LOCKSERVICE_TEST_ZOOKEEPER=apache</c> to use Apache ZooKeeper.
/// </summary>
public abstract class TestServer : IAsyncDisposable
{
    private const string Switch = "LOCKSERVICE_TEST_ZOOKEEPER";

    /// <summary>The client port, which stays the same across restarts.</summary>
    public abstract int Port { get; }

    /// <summary>The connect string, without a chroot.</summary>
    public string ConnectString => $"127.0.0.1:{Port}";

    /// <summary>Starts a new, empty server and waits until it is serving.</summary>
    public static async Task<TestServer> StartAnyAsync() => IsApache ? await ZooKeeperServer.StartNewAsync() : new EmbeddedTestServer();

    /// <summary>Like <see cref="StartAnyAsync"/>, but faster, for tests that never stop the server.</summary>
    public static async Task<TestServer> StartInMemoryAsync() =>
        IsApache ? await ZooKeeperServer.StartNewAsync() : new InMemoryTestServer();

    /// <summary>
    /// Like <see cref="StartAnyAsync"/>, for tests that use their own chroot and never stop the server. With Apache ZooKeeper, they all
    /// share one process.
    /// </summary>
    internal static async Task<TestServer> ShareAnyAsync() =>
        IsApache ? new SharedServer(await SharedServer.Process.Value) : new InMemoryTestServer();

    private static bool IsApache =>
        Environment.GetEnvironmentVariable(Switch) switch
        {
            "apache" => true,
            null or "" or "node" => false,
            { } other => throw new InvalidOperationException($"{Switch} is 'node' or 'apache', not '{other}'."),
        };

    /// <summary>Closes all connections and stops the server. The port and data are kept for <see cref="StartAsync"/>.</summary>
    public abstract Task StopAsync();

    /// <summary>Starts the stopped server with the same port and data, and waits until it is serving.</summary>
    public abstract Task StartAsync();

    /// <summary>Stops the server and starts it again.</summary>
    public async Task RestartAsync()
    {
        await StopAsync();
        await StartAsync();
    }

    /// <summary>Asks the server how many watches it holds for all of its clients.</summary>
    public async Task<int> CountWatchesAsync()
    {
        using var timeout = new CancellationTokenSource(Eventually.DefaultDeadline, TimeProvider.System);
        string[] words = (await FourLetterWord.AskAsync(new ServerName("127.0.0.1", Port), "mntr", null, timeout.Token)).Split();
        return int.Parse(words[Array.IndexOf(words, "zk_watch_count") + 1], CultureInfo.InvariantCulture);
    }

    /// <summary>Ends a client's session, as an expiry would. Its ephemeral znodes are gone when this returns.</summary>
    public Task KillSessionAsync(ZooKeeperClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return SessionKiller.KillAsync(Port, client.SessionId, client.SessionPassword);
    }

    /// <summary>Ends the session with the given id and password. See <see cref="KillSessionAsync(ZooKeeperClient)"/>.</summary>
    /// <param name="sessionId">The session id.</param>
    /// <param name="password">The session password.</param>
    /// <param name="cancellationToken">Cancels the attempt, in which case the session may or may not have ended.</param>
    /// <exception cref="InvalidOperationException">There is no such session.</exception>
    public Task KillSessionAsync(long sessionId, byte[] password, CancellationToken cancellationToken = default) =>
        SessionKiller.KillAsync(Port, sessionId, password, cancellationToken);

    /// <inheritdoc/>
    public abstract ValueTask DisposeAsync();
}

/// <summary>An Apache ZooKeeper server that many tests share. It exits with the test process.</summary>
internal sealed class SharedServer(ZooKeeperServer server) : TestServer
{
    internal static readonly Lazy<Task<ZooKeeperServer>> Process = new(() => ZooKeeperServer.StartNewAsync());

    public override int Port => server.Port;

    public override Task StopAsync() => throw new NotSupportedException("Other tests use this server.");

    public override Task StartAsync() => throw new NotSupportedException("Other tests use this server.");

    public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
