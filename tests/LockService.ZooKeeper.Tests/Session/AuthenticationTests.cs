using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>Digest and SASL authentication: credentials are presented on every connection, and a rejection ends the session.</summary>
[Collection(SecureZooKeeper.Name)]
[Trait("Category", "Integration")]
public sealed class AuthenticationTests(SecureZooKeeperFixture zookeeper)
{
    private static readonly UserPassword s_bob = new("bob", "pw");

    [Fact]
    public async Task Digest_ACL_admits_only_the_correct_password()
    {
        string path = zookeeper.NewPath();
        await using var bob = new ZooKeeperClient(WithDigest(new UserPassword("carol", "pw"), s_bob));
        await using var impostor = new ZooKeeperClient(WithDigest(new UserPassword("bob", "wrong")));
        await using var nobody = new ZooKeeperClient(zookeeper.SecureOptions());

        await Eventually.CompletesAsync(
            "the node is created",
            bob.CreateAsync(path, acl: [new Acl(Permissions.All, "digest", s_bob.DigestId)])
        );

        Assert.NotNull(await bob.GetDataAsync(path));
        await IsDeniedAsync(impostor, path);
        await IsDeniedAsync(nobody, path);
    }

    [Fact]
    public async Task Znodes_created_without_an_ACL_get_NewNodeAcl()
    {
        var credentials = new CredentialOptions { Digest = [s_bob], Sasl = SecureZooKeeperFixture.Alice };
        ZooKeeperOptions options = zookeeper.SecureOptions() with { Credentials = credentials, NewNodeAcl = credentials.OwnNodes };
        await using var client = new ZooKeeperClient(options);
        string path = zookeeper.NewPath();
        await Eventually.CompletesAsync("the node is created", client.CreateAsync(path));

        await client.CreateAsync($"{path}/open", acl: Acl.Open);
        await client.CommitAsync(
            new Transaction()
                .Create($"{path}/own", default, CreateMode.Persistent)
                .Create($"{path}/open-too", default, CreateMode.Persistent, Acl.Open)
        );

        IReadOnlyList<Acl> own = (await client.GetAclAsync(path))!.Entries;
        Assert.Equal(["digest", "sasl", "x509"], own.Select(entry => entry.Scheme).Order());
        Assert.Contains(new Acl(Permissions.All, "digest", s_bob.DigestId), own);
        Assert.Contains(new Acl(Permissions.All, "sasl", "alice"), own);
        Assert.Equal(own, (await client.GetAclAsync($"{path}/own"))?.Entries);
        Assert.Equal(Acl.Open, (await client.GetAclAsync($"{path}/open"))?.Entries);
        Assert.Equal(Acl.Open, (await client.GetAclAsync($"{path}/open-too"))?.Entries);
        Assert.Same(Acl.Open, new CredentialOptions().OwnNodes);
    }

    [Fact]
    public async Task Reconnect_sends_credentials_before_watches_and_requests()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        ZooKeeperOptions options = InClear(new CredentialOptions { Digest = [s_bob], Sasl = SecureZooKeeperFixture.Alice }, proxy);
        await using var client = new ZooKeeperClient(options);
        string path = zookeeper.NewPath();
        await client.CreateAsync(path, acl: [new Acl(Permissions.All, "digest", s_bob.DigestId)]);
        await client.WatchDataAsync(path);

        await proxy.CutAsync(client);

        Assert.NotNull(await client.GetDataAsync(path));
        RequestKind[] kinds = [.. proxy.Requests.Where(request => request.Connection == 2).Select(request => request.Kind)];
        Assert.Equal([RequestKind.Sasl, RequestKind.Sasl, RequestKind.Auth, RequestKind.SetWatches, RequestKind.GetData], kinds);
    }

    [Fact]
    public async Task SASL_frames_share_the_xid_sequence_with_requests()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        await using var client = new ZooKeeperClient(InClear(new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice }, proxy));
        await client.SyncAsync("/");

        await proxy.CutAsync(client);
        await client.SyncAsync("/");

        int[] xids = [.. proxy.Requests.Where(request => request.Xid > 0).Select(request => request.Xid)];
        Assert.Equal([1, 2, 3, 4, 5, 6], xids);
    }

    [Fact]
    public async Task SASL_ACL_is_enforced_over_TLS()
    {
        string path = zookeeper.NewPath();
        ZooKeeperOptions options = zookeeper.SecureOptions() with
        {
            Credentials = new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice },
        };
        await using var alice = new ZooKeeperClient(options);
        await using var nobody = new ZooKeeperClient(zookeeper.SecureOptions());

        await Eventually.CompletesAsync("the node is created", alice.CreateAsync(path, acl: [new Acl(Permissions.All, "sasl", "alice")]));

        Assert.NotNull(await alice.GetDataAsync(path));
        await IsDeniedAsync(nobody, path);
    }

    [Theory]
    [InlineData("alice", "wrong")]
    [InlineData("mallory", "pw")]
    public Task Wrong_SASL_credentials_end_the_session(string user, string password) =>
        EndsAsync(InClear(new CredentialOptions { Sasl = new UserPassword(user, password) }), $"SASL user '{user}' was rejected");

    [Theory]
    [InlineData(RequestKind.Sasl, "SASL user 'alice'")]
    [InlineData(RequestKind.Auth, "the scheme digest")]
    public async Task Three_disconnects_during_authentication_end_the_session(RequestKind kind, string named)
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        for (int i = 0; i < 3; i++)
        {
            _ = proxy.CutBeforeForwarding(kind);
        }

        await EndsAsync(
            InClear(new CredentialOptions { Digest = [s_bob], Sasl = SecureZooKeeperFixture.Alice }, proxy),
            $"when {named} was presented"
        );
        Assert.Equal(3, proxy.Connects.Count);
    }

    [Fact]
    public async Task Two_disconnects_during_authentication_do_not_end_the_session()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        await using var client = new ZooKeeperClient(InClear(new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice }, proxy));
        for (int i = 0; i < 2; i++)
        {
            await client.SyncAsync("/");
            Task[] cuts = [proxy.CutBeforeForwarding(RequestKind.Sasl), proxy.CutBeforeForwarding(RequestKind.Sasl)];
            await proxy.CutAsync(client);
            await Eventually.CompletesAsync("both disconnects have happened", Task.WhenAll(cuts));
        }

        Assert.NotNull(await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync("/")));
    }

    [Fact]
    public async Task SASL_against_a_server_without_SASL_ends_the_session()
    {
        await using ZooKeeperServer plain = await ZooKeeperServer.StartNewAsync();
        var credentials = new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice, AllowPasswordsWithoutTls = true };

        await EndsAsync(SecureZooKeeperFixture.OptionsFor(plain.Port, tls: null) with { Credentials = credentials }, "does not have SASL");
    }

    [Fact]
    public async Task Rejection_of_the_first_SASL_request_points_to_FIPS_mode_instead_of_the_password()
    {
        // This is how ZooKeeper 3.9.6 replies in FIPS mode. The error code follows the xid and the zxid.
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        _ = proxy.RewriteNextReply(reply => [.. reply[..12], 0xff, 0xff, 0xff, unchecked((byte)ErrorCode.AuthFailed)], RequestKind.Sasl);

        await EndsAsync(InClear(new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice }, proxy), "zookeeper.fips-mode=false");
    }

    [Fact]
    public async Task Invalid_SASL_proof_from_the_server_ends_the_session()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        _ = proxy.RewriteNextReply(Same, RequestKind.Sasl);
        _ = proxy.RewriteNextReply(reply => [.. reply[..^1], (byte)'x'], RequestKind.Sasl);

        await EndsAsync(InClear(new CredentialOptions { Sasl = SecureZooKeeperFixture.Alice }, proxy), "did not prove");

        static byte[] Same(byte[] reply) => reply;
    }

    [Fact]
    public async Task Missing_required_authentication_ends_the_session()
    {
        var enforcing = new ZooKeeperServerOptions
        {
            SaslUsers = new Dictionary<string, string> { ["alice"] = "pw" },
            Config = new Dictionary<string, string> { ["enforce.auth.enabled"] = "true", ["enforce.auth.schemes"] = "sasl" },
        };
        await using ZooKeeperServer server = await ZooKeeperServer.StartNewAsync(enforcing);
        ZooKeeperOptions options = SecureZooKeeperFixture.OptionsFor(server.Port, tls: null);
        using var proxy = new ZooKeeperProxy(server.Port);
        proxy.ShortenTimeouts(TimeSpan.FromSeconds(2));

        // The first client sends nothing but a ping.
        await EndsAsync(PatientOptions.For(proxy.ConnectString), "enforces");
        await EndsAsync(options, "enforces", client => client.ExistsAsync("/"));
        await EndsAsync(
            options with
            {
                Credentials = new CredentialOptions { Digest = [s_bob], AllowPasswordsWithoutTls = true },
            },
            "enforces",
            client => client.ExistsAsync("/")
        );
        var alice = new CredentialOptions { Sasl = new UserPassword("alice", "pw"), AllowPasswordsWithoutTls = true };
        await using var accepted = new ZooKeeperClient(options with { Credentials = alice });
        Assert.NotNull(await Eventually.CompletesAsync("the right user is served", accepted.ExistsAsync("/")));
    }

    [Fact]
    public void Passwords_without_TLS_are_rejected_by_default()
    {
        ZooKeeperOptions plain = SecureZooKeeperFixture.OptionsFor(zookeeper.Server.Port, tls: null);

        Assert.Throws<ArgumentException>(() =>
            new ZooKeeperClient(plain with { Credentials = new CredentialOptions { Digest = [s_bob] } })
        );
        Assert.Throws<ArgumentException>(() => new ZooKeeperClient(plain with { Credentials = new CredentialOptions { Sasl = s_bob } }));
    }

    private static async Task IsDeniedAsync(ZooKeeperClient client, string path)
    {
        RequestRejectedException refused = await Assert.ThrowsAsync<RequestRejectedException>(() => client.GetDataAsync(path));
        Assert.Equal(ErrorCode.NoAuth, refused.Code);
    }

    /// <summary>
    /// Asserts that authentication fails and ends the session, that the status, exception and log give the reason, and that the password is
    /// not logged.
    /// </summary>
    private static async Task EndsAsync(ZooKeeperOptions options, string reason, Func<ZooKeeperClient, Task>? request = null)
    {
        var log = new FakeLogger<ZooKeeperClient>();
        await using var client = new ZooKeeperClient(options, log);
        Task tried = request?.Invoke(client) ?? Task.CompletedTask;

        await Eventually.TrueAsync("the session has ended", () => client.Status.State == SessionState.Ended);

        Assert.Equal(SessionEnd.AuthenticationFailed, client.Status.End);
        Assert.Contains(reason, client.Status.Failure, StringComparison.Ordinal);
        SessionEndedException ended = await Assert.ThrowsAsync<SessionEndedException>(() => client.ExistsAsync("/"));
        Assert.Contains(reason, ended.Message, StringComparison.Ordinal);
        Assert.Contains(log.Collector.GetSnapshot(), line => line.Message.Contains(reason, StringComparison.Ordinal));
        if (options.Credentials.Sasl is { } user)
        {
            Assert.DoesNotContain(log.Collector.GetSnapshot(), line => line.Message.Contains(user.Password, StringComparison.Ordinal));
        }

        if (request is not null)
        {
            await Assert.ThrowsAnyAsync<ZooKeeperException>(() => tried);
        }
    }

    private ZooKeeperOptions WithDigest(params UserPassword[] users) =>
        zookeeper.SecureOptions() with
        {
            Credentials = new CredentialOptions { Digest = users },
        };

    /// <summary>Options for a plaintext connection, which lets the proxy parse the frames.</summary>
    private ZooKeeperOptions InClear(CredentialOptions credentials, ZooKeeperProxy? proxy = null) =>
        PatientOptions.For(proxy?.ConnectString ?? zookeeper.Server.ConnectString) with
        {
            Credentials = credentials with { AllowPasswordsWithoutTls = true },
        };
}
