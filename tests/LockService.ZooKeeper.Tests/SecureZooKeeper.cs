using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests;

/// <summary>The tests that share one server with TLS and SASL enabled. They must not stop it.</summary>
[CollectionDefinition(Name)]
public sealed class SecureZooKeeper : ICollectionFixture<SecureZooKeeperFixture>
{
    public const string Name = "one ZooKeeper with TLS and SASL";
}

/// <summary>A server with TLS and SASL enabled, and the certificate authority that signs its server and client certificates.</summary>
public sealed class SecureZooKeeperFixture : IAsyncLifetime
{
    private int _roots;

    public static UserPassword Alice { get; } = new("alice", "wonder\\land");

    public CertificateAuthority Authority { get; } = new();

    public ZooKeeperServer Server { get; private set; } = null!;

    /// <summary>Client settings for the server's TLS port.</summary>
    public TlsOptions Tls { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Tls = Authority.NewTlsOptions("tester");
        // Backslashes must be escaped in the JAAS configuration file.
        var users = new Dictionary<string, string> { [Alice.User] = "wonder\\\\land" };
        Server = await ZooKeeperServer.StartNewAsync(new ZooKeeperServerOptions { Authority = Authority, SaslUsers = users });
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        Authority.Dispose();
    }

    /// <summary>Options for connecting to <c>localhost</c>, the name in the server's certificate.</summary>
    public static ZooKeeperOptions OptionsFor(int port, TlsOptions? tls) => PatientOptions.For($"localhost:{port}") with { Tls = tls };

    public ZooKeeperOptions SecureOptions() => OptionsFor(Server.SecurePort, Tls);

    /// <summary>A path that no other test uses.</summary>
    public string NewPath() => $"/secure-{Interlocked.Increment(ref _roots)}";
}
