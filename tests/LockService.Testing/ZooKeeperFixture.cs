using LockService.ZooKeeper;
using Xunit;

namespace LockService.Testing;

/// <summary>One server for all tests of a class, each of which works under its own chroot. Tests must not stop this server.</summary>
public class ZooKeeperFixture : IAsyncLifetime
{
    /// <summary>Numbers the chroots. Static, because fixtures may share a server.</summary>
    private static int s_roots;

    /// <summary>The server, running since before the first test.</summary>
    public TestServer Server { get; private set; } = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => Server = await StartAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await Server.DisposeAsync();

    /// <summary>Starts the server.</summary>
    protected virtual Task<TestServer> StartAsync() => TestServer.ShareAnyAsync();

    /// <summary>Creates a root znode for one test.</summary>
    /// <returns>The znode's path, for use as a chroot.</returns>
    public async Task<string> NewRootAsync()
    {
        string root = $"/test-{Interlocked.Increment(ref s_roots)}";
        await using var client = new ZooKeeperClient(PatientOptions.For(Server.ConnectString));
        await Eventually.CompletesAsync("the test's root is created", client.CreateAsync(root));
        return root;
    }

    /// <summary>Creates a fault-injecting proxy in front of the server.</summary>
    public ZooKeeperProxy NewProxy() => new(Server.Port);

    /// <summary>Options for clients of one test, with a new chroot.</summary>
    /// <param name="via">The proxies to list as servers. Without any, clients connect directly.</param>
    public async Task<ZooKeeperOptions> NewOptionsAsync(params ZooKeeperProxy[] via)
    {
        string servers = via.Length == 0 ? Server.ConnectString : string.Join(',', via.Select(proxy => proxy.ConnectString));
        return PatientOptions.For(servers + await NewRootAsync());
    }
}

/// <summary>A <see cref="ZooKeeperFixture"/> that always uses Apache ZooKeeper, for tests of protocol compatibility.</summary>
public sealed class ApacheFixture : ZooKeeperFixture
{
    /// <inheritdoc/>
    protected override async Task<TestServer> StartAsync() => await ZooKeeperServer.StartNewAsync();
}
