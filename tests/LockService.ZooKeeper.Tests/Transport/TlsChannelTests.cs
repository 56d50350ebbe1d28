using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Transport;

/// <summary>TLS connections. The client must verify the server, and must never fall back to plaintext.</summary>
[Collection(SecureZooKeeper.Name)]
[Trait("Category", "Integration")]
public sealed class TlsChannelTests(SecureZooKeeperFixture zookeeper)
{
    [Fact]
    public async Task Session_works_over_mutual_TLS()
    {
        await using var client = new ZooKeeperClient(zookeeper.SecureOptions());
        string path = zookeeper.NewPath();
        byte[] large = Encoding.ASCII.GetBytes(new string('x', 500_000));

        await Eventually.CompletesAsync("the node is created", client.CreateAsync(path, large));

        Assert.Equal(large, (await client.GetDataAsync(path))!.Data);
    }

    [Fact]
    public async Task Client_certificate_matches_an_x509_ACL_entry_for_its_subject()
    {
        await using var client = new ZooKeeperClient(zookeeper.SecureOptions());
        await using var nobody = new ZooKeeperClient(SecureZooKeeperFixture.OptionsFor(zookeeper.Server.Port, tls: null));
        string path = zookeeper.NewPath();

        await Eventually.CompletesAsync(
            "the node is created",
            client.CreateAsync(path, acl: [new Acl(Permissions.All, "x509", "CN=tester")])
        );

        Assert.NotNull(await client.GetDataAsync(path));
        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => nobody.GetDataAsync(path));
        Assert.Equal(ErrorCode.NoAuth, refused.Code);
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task Pipelining_and_reconnects_work_over_TLS_1_2_and_1_3(SslProtocols protocols)
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        using X509Certificate2 certificate = zookeeper.Authority.IssueServer();
        using var front = new TlsFront(PortOf(proxy), certificate, protocols);
        await using var client = new ZooKeeperClient(SecureZooKeeperFixture.OptionsFor(front.Port, zookeeper.Tls));
        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
        long session = client.SessionId;
        byte[] data = new byte[2_000];
        string path = zookeeper.NewPath();
        await client.CreateAsync(path);

        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => client.CreateAsync($"{path}/{i}", data)));
        await proxy.CutAsync(client);

        NodeChildren? children = await Eventually.CompletesAsync("the session is resumed", client.GetChildrenAsync(path));
        Assert.Equal(200, children!.Names.Count);
        Assert.Equal(session, client.SessionId);
    }

    [Fact]
    public async Task IP_address_is_verified_against_the_certificate()
    {
        ZooKeeperOptions options = zookeeper.SecureOptions() with
        {
            Servers = ConnectString.Parse($"127.0.0.1:{zookeeper.Server.SecurePort}"),
        };
        await using var client = new ZooKeeperClient(options);

        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
    }

    [Fact]
    public Task Certificate_with_the_wrong_host_name_is_rejected() =>
        IsRefusedAsync(zookeeper.Authority.IssueServerElsewhere(), zookeeper.Tls, "RemoteCertificateNameMismatch");

    [Fact]
    public async Task ServerName_overrides_the_expected_host_name()
    {
        using X509Certificate2 certificate = zookeeper.Authority.IssueServerElsewhere();
        using var front = new TlsFront(zookeeper.Server.Port, certificate, SslProtocols.Tls13);
        TlsOptions tls = zookeeper.Tls with { ServerName = "elsewhere.example" };
        await using var client = new ZooKeeperClient(SecureZooKeeperFixture.OptionsFor(front.Port, tls));

        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
    }

    [Fact]
    public Task Expired_server_certificate_is_rejected() =>
        IsRefusedAsync(zookeeper.Authority.IssueExpiredServer(), zookeeper.Tls, "NotTimeValid");

    [Fact]
    public async Task Certificate_from_an_untrusted_CA_is_rejected()
    {
        using var other = new CertificateAuthority();

        await IsRefusedAsync(other.IssueServer(), zookeeper.Tls, "PartialChain");
    }

    [Fact]
    public Task Certificate_from_a_private_CA_is_rejected_when_no_CA_is_configured() =>
        IsRefusedAsync(zookeeper.Authority.IssueServer(), new TlsOptions(), "PartialChain");

    [Fact]
    public Task Server_that_presents_a_certificate_issued_for_client_authentication_is_rejected() =>
        IsRefusedAsync(zookeeper.Authority.IssueClient("localhost"), zookeeper.Tls with { ServerName = "localhost" }, "NotValidForUsage");

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task TLS_proxy_that_requires_a_client_certificate_rejects_a_client_without_one(SslProtocols protocols)
    {
        using X509Certificate2 certificate = zookeeper.Authority.IssueServer();
        using var front = new TlsFront(zookeeper.Server.Port, certificate, protocols, clientsFrom: zookeeper.Authority);

        string failure = await FailureAsync(SecureZooKeeperFixture.OptionsFor(front.Port, zookeeper.Authority.NewTlsOptions()));

        Assert.Matches("client certificate|certificate required", failure);
        Assert.Equal(0, front.Established);
    }

    [Fact]
    public async Task ZooKeeper_rejects_a_client_without_a_certificate()
    {
        string failure = await FailureAsync(zookeeper.SecureOptions() with { Tls = zookeeper.Authority.NewTlsOptions() });

        Assert.Contains("TLS with 'localhost' failed", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_without_TLS_gets_nothing_but_a_TLS_handshake()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var firstBytes = new ConcurrentQueue<int>();
        int port = ((IPEndPoint)listener.LocalEndpoint).Port;
        Task serving = Task.Run(async () =>
        {
            while (firstBytes.Count < 3)
            {
                using TcpClient accepted = await listener.AcceptTcpClientAsync();
                byte[] first = new byte[1];
                firstBytes.Enqueue(await accepted.GetStream().ReadAsync(first) == 1 ? first[0] : -1);
            }
        });

        string failure = await FailureAsync(SecureZooKeeperFixture.OptionsFor(port, zookeeper.Tls), () => firstBytes.Count >= 3);
        await serving;

        const int tlsHandshake = 0x16;
        Assert.Contains("TLS with 'localhost' failed", failure, StringComparison.Ordinal);
        Assert.All(firstBytes, first => Assert.Equal(tlsHandshake, first));
    }

    [Fact]
    public async Task Pinned_client_recognizes_a_standalone_server_over_TLS()
    {
        var pin = new EnsemblePin();
        pin.Check("Mode: follower");

        await using var client = new ZooKeeperClient(zookeeper.SecureOptions() with { Pin = pin });

        await Eventually.TrueAsync("the server is rejected", () =>
            client.Status.Failure?.Contains("without its ensemble", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public async Task TLS_client_fails_on_a_plaintext_port()
    {
        string failure = await FailureAsync(SecureZooKeeperFixture.OptionsFor(zookeeper.Server.Port, zookeeper.Tls));

        Assert.Contains("TLS with 'localhost' failed", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plaintext_client_fails_on_a_TLS_port()
    {
        string failure = await FailureAsync(SecureZooKeeperFixture.OptionsFor(zookeeper.Server.SecurePort, tls: null));

        Assert.Contains("expects TLS", failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stalled_TLS_handshake_times_out_and_does_not_block_Dispose()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        int silent = ((IPEndPoint)listener.LocalEndpoint).Port;
        ZooKeeperOptions options = zookeeper.SecureOptions() with
        {
            Servers = ConnectString.Parse($"localhost:{silent},localhost:{zookeeper.Server.SecurePort}"),
            SessionTimeout = TimeSpan.FromSeconds(3),
        };
        await using var client = new ZooKeeperClient(options);
        await Eventually.CompletesAsync("the other server is found", client.WhenConnectedAsync());
        var stuck = new ZooKeeperClient(
            SecureZooKeeperFixture.OptionsFor(silent, zookeeper.Tls) with
            {
                SessionTimeout = TimeSpan.FromMinutes(10),
            }
        );
        await Eventually.TrueAsync("it is connecting", listener.Pending);

        await Eventually.CompletesAsync("it is closed", stuck.DisposeAsync().AsTask());
    }

    [Fact]
    public async Task Client_detects_a_black_holed_TLS_connection()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        using X509Certificate2 certificate = zookeeper.Authority.IssueServer();
        using var front = new TlsFront(PortOf(proxy), certificate, SslProtocols.Tls13);
        ZooKeeperOptions options = SecureZooKeeperFixture.OptionsFor(front.Port, zookeeper.Tls) with
        {
            SessionTimeout = TimeSpan.FromSeconds(18),
        };
        await using var client = new ZooKeeperClient(options);
        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
        Task<SessionStatus> next = client.Status.Next;

        proxy.Stall();

        SessionStatus lost = await Eventually.CompletesAsync("the silence is noticed", next);
        // The ping is due 6 s before the client gives up, but a stall may delay it.
        Assert.True(TimeProvider.System.GetElapsedTime(lost.Since) > TimeSpan.FromMilliseconds(500), "the unanswered ping counts");
    }

    private static int PortOf(ZooKeeperProxy proxy) => ConnectString.Parse(proxy.ConnectString).Servers[0].Port;

    /// <summary>Asserts that the client rejects the certificate for the given reason and never completes a handshake.</summary>
    private async Task IsRefusedAsync(X509Certificate2 certificate, TlsOptions tls, string reason)
    {
        using X509Certificate2 presented = certificate;
        using var front = new TlsFront(zookeeper.Server.Port, presented, SslProtocols.Tls12 | SslProtocols.Tls13);

        string failure = await FailureAsync(SecureZooKeeperFixture.OptionsFor(front.Port, tls), () => front.Attempts >= 2);

        Assert.Contains(reason, failure, StringComparison.Ordinal);
        Assert.Equal(0, front.Established);
    }

    /// <summary>Waits for a connection failure, asserts that it is logged, and returns its message.</summary>
    private static async Task<string> FailureAsync(ZooKeeperOptions options, Func<bool>? repeated = null)
    {
        var log = new FakeLogger<ZooKeeperClient>();
        await using var client = new ZooKeeperClient(options, log);
        Task<Stat?> waiting = client.ExistsAsync("/");

        await Eventually.TrueAsync("the failure is reported", () => client.Status.Failure is not null);

        await Eventually.TrueAsync("it is tried again", repeated ?? (() => true));
        string failure = client.Status.Failure!;
        Assert.NotEqual(SessionState.Connected, client.Status.State);
        Assert.Contains(log.Collector.GetSnapshot(), line =>
            line.Level >= LogLevel.Warning && line.Message.Contains(failure, StringComparison.Ordinal)
        );
        await client.DisposeAsync();
        await Assert.ThrowsAsync<SessionEndedException>(() => waiting);
        return failure;
    }
}
