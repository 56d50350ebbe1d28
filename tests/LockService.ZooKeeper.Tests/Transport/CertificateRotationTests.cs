using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using LockService.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Transport;

/// <summary>Certificate files are replaced on disk, and the session continues with the new certificates.</summary>
[Collection(SecureZooKeeper.Name)]
[Trait("Category", "Integration")]
public sealed class CertificateRotationTests(SecureZooKeeperFixture zookeeper) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-certificates-").FullName;
    private readonly CertificateAuthority _old = new();
    private readonly CertificateAuthority _new = new();

    private string AuthorityFile => Path.Combine(_directory, "authorities.pem");

    private string CertificateFile => Path.Combine(_directory, "client.pem");

    private string KeyFile => Path.Combine(_directory, "client.key");

    private TlsOptions Tls =>
        new()
        {
            AuthorityFile = AuthorityFile,
            ClientCertificateFile = CertificateFile,
            ClientKeyFile = KeyFile,
        };

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public async Task Expired_client_certificate_is_named_and_logged_once_as_an_error()
    {
        using X509Certificate2 expired = _old.IssueClient("old", TimeSpan.FromHours(-1));
        CertificateAuthority.WritePem(expired, CertificateFile, KeyFile);
        await File.WriteAllTextAsync(AuthorityFile, _old.Certificate.ExportCertificatePem());
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        var log = new FakeLogger<ZooKeeperClient>();

        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString) with { Tls = Tls }, log);
        await Eventually.TrueAsync("the client has tried three times", () => proxy.Accepted > 2);

        FakeLogRecord record = Assert.Single(log.Collector.GetSnapshot());
        Assert.Equal(LogLevel.Error, record.Level);
        Assert.Matches("client certificate expired at .* Renew it", record.Message);
        Assert.Contains("expired", Assert.ThrowsAny<IOException>(() => Tls.CheckFiles()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Encrypted_client_key_is_named_with_the_remedy()
    {
        using X509Certificate2 own = _old.IssueClient("own");
        CertificateAuthority.WritePem(own, CertificateFile, KeyFile);
        await File.WriteAllTextAsync(AuthorityFile, _old.Certificate.ExportCertificatePem());
        using ECDsa key = own.GetECDsaPrivateKey()!;
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        await File.WriteAllTextAsync(KeyFile, key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));

        Assert.Matches("key is encrypted.*openssl pkey", Assert.ThrowsAny<IOException>(() => Tls.CheckFiles()).Message);
    }

    [Fact]
    public async Task Session_survives_rotation_of_the_CA_and_client_certificate()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        int port = ConnectString.Parse(proxy.ConnectString).Servers[0].Port;
        using X509Certificate2 oldServer = _old.IssueServer();
        using X509Certificate2 newServer = _new.IssueServer();
        using var before = new TlsFront(port, oldServer, SslProtocols.Tls13, clientsFrom: _old);
        using var after = new TlsFront(port, newServer, SslProtocols.Tls13, clientsFrom: _new);
        using X509Certificate2 oldClient = _old.IssueClient("old");
        using X509Certificate2 newClient = _new.IssueClient("new");
        CertificateAuthority.WritePem(oldClient, CertificateFile, KeyFile);
        await File.WriteAllTextAsync(AuthorityFile, _old.Certificate.ExportCertificatePem());
        await using var client = new ZooKeeperClient(
            PatientOptions.For($"localhost:{before.Port},localhost:{after.Port}") with
            {
                Tls = Tls,
            }
        );
        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
        long session = client.SessionId;
        Assert.Equal((1, 0), (before.Established, after.Established));

        CertificateAuthority.WritePem(newClient, CertificateFile, KeyFile);
        await File.WriteAllTextAsync(AuthorityFile, _new.Certificate.ExportCertificatePem());
        await proxy.CutAsync(client);

        Assert.NotNull(await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync("/")));
        Assert.Equal(session, client.SessionId);
        Assert.Equal((1, 1), (before.Established, after.Established));
    }

    [Fact]
    public async Task Mismatched_certificate_and_key_fail_connection_attempts_but_not_the_session()
    {
        using ZooKeeperProxy proxy = new(zookeeper.Server.Port);
        using X509Certificate2 server = _old.IssueServer();
        using var front = new TlsFront(
            ConnectString.Parse(proxy.ConnectString).Servers[0].Port,
            server,
            SslProtocols.Tls13,
            clientsFrom: _old
        );
        using X509Certificate2 first = _old.IssueClient("first");
        using X509Certificate2 second = _old.IssueClient("second");
        CertificateAuthority.WritePem(first, CertificateFile, KeyFile);
        await File.WriteAllTextAsync(AuthorityFile, _old.Certificate.ExportCertificatePem());
        await using var client = new ZooKeeperClient(SecureZooKeeperFixture.OptionsFor(front.Port, Tls));
        await Eventually.CompletesAsync("the client is connected", client.WhenConnectedAsync());
        long session = client.SessionId;

        await File.WriteAllTextAsync(CertificateFile, second.ExportCertificatePem());
        await proxy.CutAsync(client);
        await Eventually.TrueAsync("the file is named", () => client.Status.Failure?.Contains(KeyFile, StringComparison.Ordinal) ?? false);
        CertificateAuthority.WritePem(second, CertificateFile, KeyFile);

        Assert.NotNull(await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync("/")));
        Assert.Equal(session, client.SessionId);
    }

    [Fact]
    public async Task One_PEM_file_can_hold_the_certificate_its_key_and_intermediates()
    {
        using X509Certificate2 own = zookeeper.Authority.IssueClient("from file");
        CertificateAuthority.WritePem(own, CertificateFile, KeyFile);
        await File.AppendAllTextAsync(
            CertificateFile,
            "\n" + _old.Certificate.ExportCertificatePem() + "\n" + await File.ReadAllTextAsync(KeyFile)
        );
        await File.WriteAllTextAsync(AuthorityFile, zookeeper.Authority.Certificate.ExportCertificatePem());
        ZooKeeperOptions options = zookeeper.SecureOptions() with { Tls = Tls with { ClientKeyFile = null } };
        await using var client = new ZooKeeperClient(options);

        string path = zookeeper.NewPath();
        await Eventually.CompletesAsync(
            "the client is served",
            client.CreateAsync(path, acl: [new Acl(Permissions.All, "x509", "CN=from file")])
        );

        Assert.NotNull(await client.GetDataAsync(path));
    }

    [Fact]
    public async Task CheckFiles_names_the_invalid_file()
    {
        using X509Certificate2 own = _old.IssueClient("own");
        using X509Certificate2 foreign = _old.IssueClient("foreign");
        CertificateAuthority.WritePem(own, CertificateFile, KeyFile);
        Assert.Contains(AuthorityFile, Assert.ThrowsAny<IOException>(() => Tls.CheckFiles()).Message, StringComparison.Ordinal);

        await File.WriteAllTextAsync(AuthorityFile, "no certificate");
        Assert.Contains("no certificate", Assert.ThrowsAny<IOException>(() => Tls.CheckFiles()).Message, StringComparison.Ordinal);

        await File.WriteAllTextAsync(AuthorityFile, _old.Certificate.ExportCertificatePem());
        Tls.CheckFiles();

        await File.WriteAllTextAsync(CertificateFile, foreign.ExportCertificatePem());
        Assert.Contains(KeyFile, Assert.ThrowsAny<IOException>(() => Tls.CheckFiles()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Key_file_without_a_certificate_file_is_rejected() =>
        Assert.Throws<ArgumentException>(() =>
            new ZooKeeperClient(SecureZooKeeperFixture.OptionsFor(1, new TlsOptions { ClientKeyFile = KeyFile }))
        );
}
