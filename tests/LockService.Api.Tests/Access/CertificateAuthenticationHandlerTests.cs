using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>A service that terminates TLS itself and accepts client certificates.</summary>
[Trait("Category", "Integration")]
public sealed class CertificateAuthenticationHandlerTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-https-");
    private readonly CertificateAuthority _authority = new();
    private readonly Uri _address = new($"https://localhost:{FreePort.Next()}");
    private readonly AccessClocks _clocks = new();
    private InProcessService _service = null!;

    public async ValueTask InitializeAsync()
    {
        using X509Certificate2 server = _authority.IssueServer();
        CertificateAuthority.WritePem(server, PathOf("server.crt"), PathOf("server.key"));
        await File.WriteAllTextAsync(PathOf("authority.crt"), _authority.Certificate.ExportCertificatePem());
        Say("first", ("ada", "use locks/ada.*"));
        File.CreateSymbolicLink(PathOf("present"), PathOf("first"));
        _service = await InProcessService.StartOnAsync(
            "",
            [
                $"--LockService:KeyFile={PathOf("present/keys.json")}",
                $"--LockService:ClientAuthorityFile={PathOf("authority.crt")}",
                $"--Kestrel:Certificates:Default:Path={PathOf("server.crt")}",
                $"--Kestrel:Certificates:Default:KeyPath={PathOf("server.key")}",
                "--Kestrel:EndpointDefaults:Protocols=Http1AndHttp2",
            ],
            _address,
            _clocks.AddTo
        );
        await _service.ReadyAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Certificate_authenticates_only_if_its_authority_is_trusted_and_it_is_mapped_to_a_principal()
    {
        using var strangers = new CertificateAuthority();
        using X509Certificate2 ada = _authority.IssueClient("ada");
        using X509Certificate2 bob = _authority.IssueClient("bob");
        using X509Certificate2 forged = strangers.IssueClient("ada");
        using X509Certificate2 host = _authority.IssueClient("mallory", (2, "CN=ada"));

        using HttpClient hers = ClientWith(ada);
        (await new Caller(hers).PostAsync("/v1/locks/ada.1/acquire")).Expect(200);
        Assert.Equal(
            "use locks/bob",
            (await new Caller(hers).PostAsync("/v1/locks/bob/acquire")).ExpectProblem(403, "forbidden").Text("missing")
        );
        foreach (X509Certificate2? other in new[] { bob, forged, host, null })
        {
            using HttpClient client = ClientWith(other);
            (await new Caller(client).PostAsync("/v1/locks/ada.1/acquire")).ExpectProblem(401, "unauthenticated");
        }
    }

    [Fact]
    public async Task Authority_is_trusted_as_soon_as_it_is_added_to_the_file()
    {
        using var next = new CertificateAuthority();
        using X509Certificate2 ada = next.IssueClient("ada");
        using HttpClient client = ClientWith(ada);
        (await new Caller(client).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");

        await File.AppendAllTextAsync(PathOf("authority.crt"), $"\n{next.Certificate.ExportCertificatePem()}");
        _clocks.ReloadFiles();

        await Eventually.TrueAsync("the certificate is accepted", async () =>
            (int)(await new Caller(client).GetAsync("/v1/locks/ada.1")).Status == 200
        );
    }

    [Fact]
    public async Task Long_running_request_ends_when_its_certificate_expires()
    {
        using X509Certificate2 ada = _authority.IssueClient("ada", TimeSpan.FromMinutes(10));
        using HttpClient client = ClientWith(ada);
        using EventReader events = await EventReader.OpenAsync(client, "/v1/locks/ada.quiet/events");
        Assert.Equal("resync", (await events.NextAsync()).Event);

        _clocks.Credentials.SetUtcNow(ada.NotAfter.ToUniversalTime());
        _clocks.CheckLongRequests();

        await events.EndsAsync();
        (await new Caller(client).GetAsync("/v1/locks/ada.quiet")).ExpectProblem(401, "unauthenticated");
    }

    [Fact]
    public async Task Server_certificate_is_replaced_without_closing_connections()
    {
        using X509Certificate2 ada = _authority.IssueClient("ada");
        using HttpClient client = ClientWith(ada);
        using EventReader events = await EventReader.OpenAsync(client, "/v1/locks/ada.watched/events");
        Assert.Equal("resync", (await events.NextAsync()).Event);
        string first = await _authority.FindShownAsync(_address);

        // The client trusts only the root authority, so the service must send the intermediate certificate.
        using var below = new CertificateAuthority(_authority);
        using X509Certificate2 second = below.IssueServer();
        CertificateAuthority.WritePem(second, PathOf("server.crt"), PathOf("server.key"));
        await File.AppendAllTextAsync(PathOf("server.crt"), $"\n{below.Certificate.ExportCertificatePem()}");
        _clocks.ReloadFiles();
        await Eventually.TrueAsync("the new certificate is served", async () =>
            await _authority.FindShownAsync(_address) == second.Thumbprint
        );

        // A certificate that does not match the key is ignored.
        using X509Certificate2 third = _authority.IssueServer();
        CertificateAuthority.WritePem(third, PathOf("server.crt"), PathOf("other.key"));
        _clocks.ReloadFiles();
        await Eventually.TrueAsync("the error is logged", () =>
            _service.Log.Contains("server.crt cannot be used", StringComparison.Ordinal)
        );
        Assert.Equal(second.Thumbprint, await _authority.FindShownAsync(_address));

        Assert.NotEqual(first, second.Thumbprint);
        (await new Caller(client).PostAsync("/v1/locks/ada.watched/acquire")).Expect(200);
        Assert.Equal("acquired", (await events.NextAsync()).Event);
    }

    [Fact]
    public async Task File_is_reloaded_when_a_symlink_in_its_path_changes()
    {
        using X509Certificate2 bob = _authority.IssueClient("bob");
        using HttpClient client = ClientWith(bob);
        var caller = new Caller(client);
        (await caller.GetAsync("/v1/locks/a")).ExpectProblem(401, "unauthenticated");

        // Similar to how Kubernetes updates a mounted secret, except that the file is briefly missing.
        Say("second", ("bob", "read *"));
        Directory.Delete(PathOf("present"));
        File.CreateSymbolicLink(PathOf("present"), PathOf("second"));
        _clocks.ReloadFiles();

        await Eventually.TrueAsync("the new file is loaded", async () => (int)(await caller.GetAsync("/v1/locks/a")).Status == 200);
    }

    [Fact]
    public async Task Urls_in_a_client_certificate_are_not_fetched()
    {
        using var trap = new CertificateUrlTrap();
        using HttpClient client = ClientWithChain(trap.Certificate);

        (await new Caller(client).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");

        Assert.Equal(0, trap.Downloads);
        await LoggedAsync("'CN=stranger' is not trusted: PartialChain");
    }

    [Fact]
    public async Task Intermediate_certificates_from_the_client_complete_the_chain_on_every_connection()
    {
        using var middle = new CertificateAuthority(_authority);
        using var lowest = new CertificateAuthority(middle);
        using X509Certificate2 ada = lowest.IssueClient("ada");
        using HttpClient client = ClientWithChain(
            SslStreamCertificateContext.Create(ada, [lowest.Certificate, middle.Certificate], offline: true)
        );

        // The later connections try to resume the TLS session, in which case the client would not send its chain.
        for (int i = 0; i < 3; i++)
        {
            (await new Caller(client).GetAsync("/v1/locks/ada.1", ("Connection", "close"))).Expect(200);
        }

        using var multiplexed = new HttpRequestMessage(HttpMethod.Get, "/v1/locks/ada.1") { Version = HttpVersion.Version20 };
        using HttpResponseMessage response = await client.SendAsync(multiplexed);
        Assert.Equal((HttpStatusCode.OK, HttpVersion.Version20), (response.StatusCode, response.Version));

        using HttpClient withoutChain = ClientWith(ada);
        (await new Caller(withoutChain).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");
    }

    [Fact]
    public async Task Chain_from_the_client_does_not_make_its_own_root_or_a_server_certificate_trusted()
    {
        using var root = new CertificateAuthority();
        using var middle = new CertificateAuthority(root);
        using X509Certificate2 forged = middle.IssueClient("ada");
        using X509Certificate2 server = _authority.IssueServer();
        using HttpClient forger = ClientWithChain(
            SslStreamCertificateContext.Create(forged, [middle.Certificate, root.Certificate], offline: true)
        );
        using HttpClient misuser = ClientWith(server);

        (await new Caller(forger).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");
        (await new Caller(misuser).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");

        await LoggedAsync("'CN=server' is not trusted: NotValidForUsage");
    }

    [Fact]
    public async Task Open_connection_is_rejected_once_its_authority_is_removed_from_the_file()
    {
        using var next = new CertificateAuthority();
        using X509Certificate2 ada = _authority.IssueClient("ada");
        using HttpClient client = ClientWith(ada);
        using EventReader events = await EventReader.OpenAsync(client, "/v1/locks/ada.quiet/events");
        (await new Caller(client).GetAsync("/v1/locks/ada.1")).Expect(200);

        await File.WriteAllTextAsync(PathOf("authority.crt"), next.Certificate.ExportCertificatePem());
        _clocks.ReloadFiles();

        await Eventually.TrueAsync("the certificate is rejected", async () =>
            (int)(await new Caller(client).GetAsync("/v1/locks/ada.1")).Status == 401
        );
        _clocks.CheckLongRequests();
        await events.EndsAsync();
    }

    [Theory]
    [InlineData("expired", 401, "1.1")]
    [InlineData("expired", 401, "2.0")]
    [InlineData("authority replaced", 401, "1.1")]
    [InlineData("principal removed", 401, "1.1")]
    [InlineData("permission removed", 403, "1.1")]
    public async Task Rejection_closes_the_connection_so_that_the_client_presents_its_next_certificate(string why, int status, string http)
    {
        using var nextAuthority = new CertificateAuthority();
        using X509Certificate2 first = _authority.IssueClient("ada", TimeSpan.FromMinutes(10));
        using X509Certificate2 second = why switch
        {
            "expired" => _authority.IssueClient("ada"),
            "authority replaced" => nextAuthority.IssueClient("ada"),
            _ => _authority.IssueClient("bob"),
        };
        X509Certificate2 current = first;
        using HttpClient client = ClientWithCurrent(() => current);
        client.DefaultRequestVersion = Version.Parse(http);
        Assert.Equal(200, await ReadLockAsync());

        current = second;
        switch (why)
        {
            case "expired":
                _clocks.Credentials.SetUtcNow(first.NotAfter.ToUniversalTime());
                break;
            case "authority replaced":
                await File.WriteAllTextAsync(PathOf("authority.crt"), nextAuthority.Certificate.ExportCertificatePem());
                break;
            case "principal removed":
                Say("first", ("bob", "use locks/ada.*"));
                break;
            default:
                Say("first", ("ada", "use locks/other"), ("bob", "use locks/ada.*"));
                break;
        }

        _clocks.ReloadFiles();

        await Eventually.TrueAsync("the first certificate is rejected", async () => await ReadLockAsync() == status);
        await Eventually.TrueAsync("the second certificate is accepted", async () => await ReadLockAsync() == 200);

        async Task<int> ReadLockAsync()
        {
            try
            {
                using HttpResponseMessage response = await client.GetAsync("/v1/locks/ada.1");
                return (int)response.StatusCode;
            }
            catch (HttpRequestException) when (http == "2.0")
            {
                // GOAWAY is not part of the response, so the next request can race with the closing of the connection.
                return 0;
            }
        }
    }

    /// <summary>A gateway shares its connections, so one of its clients could otherwise make all the others wait for handshakes.</summary>
    [Fact]
    public async Task Response_that_is_not_a_rejection_of_the_certificate_leaves_the_connection_open()
    {
        using X509Certificate2 ada = _authority.IssueClient("ada");
        using HttpClient hers = ClientWith(ada);
        using HttpClient anonymous = ClientWith(null);

        Response[] responses =
        [
            (await new Caller(hers).GetAsync("/v1/locks/ada.1")).Expect(200),
            (await new Caller(hers).GetAsync("/v1/unknown")).Expect(404),
            (await new Caller(hers).GetAsync("/v1/locks/ada.1", ("Authorization", "Bearer wrong"))).Expect(401),
            (await new Caller(anonymous).GetAsync("/v1/locks/ada.1")).Expect(401),
        ];

        Assert.All(responses, response => Assert.DoesNotContain("Connection", response.Headers.Keys));
    }

    [Fact]
    public async Task Certificate_with_a_non_ASCII_DNS_name_and_no_principal_gets_401()
    {
        using X509Certificate2 certificate = _authority.IssueClient("bob", (2, "b\u00f6b.example"));
        using HttpClient client = ClientWith(certificate);

        (await new Caller(client).GetAsync("/v1/locks/ada.1")).ExpectProblem(401, "unauthenticated");

        await LoggedAsync("'CN=bob' is not assigned to a principal");
    }

    [Fact]
    public async Task Handshake_is_limited_to_16_KiB_but_the_requests_after_it_are_not()
    {
        using X509Certificate2 large = _authority.IssueClient("ada", (6, new string('a', 12_000)));
        using X509Certificate2 huge = _authority.IssueClient("ada", (6, new string('a', 17_000)));
        using HttpClient admitted = ClientWith(large);
        using HttpClient rejected = ClientWith(huge);

        await Assert.ThrowsAsync<HttpRequestException>(() => new Caller(rejected).GetAsync("/livez"));
        (await new Caller(admitted).PostAsync("/v1/locks/ada.1/acquire", "{}".PadLeft(100_000))).Expect(200);
    }

    private Task LoggedAsync(string text) =>
        Eventually.TrueAsync($"the log says: {text}", () => _service.Log.Contains(text, StringComparison.Ordinal));

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);

    /// <summary>Writes a principals file, with one certificate per principal, into its own directory.</summary>
    private void Say(string directory, params (string Name, string Permission)[] principals)
    {
        Directory.CreateDirectory(PathOf(directory));
        File.WriteAllText(
            PathOf($"{directory}/keys.json"),
            JsonSerializer.Serialize(
                new
                {
                    principals = principals.Select(principal => new
                    {
                        name = principal.Name,
                        certificates = new[] { $"CN={principal.Name}" },
                        permissions = new[] { principal.Permission },
                    }),
                }
            )
        );
    }

    private HttpClient ClientWith(X509Certificate2? certificate)
    {
        var handler = new SocketsHttpHandler
        {
            SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = _authority.Trust() },
        };
        if (certificate is not null)
        {
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate;
        }

        return new HttpClient(handler) { BaseAddress = _address };
    }

    private HttpClient ClientWithCurrent(Func<X509Certificate2> certificate) =>
        new(
            new SocketsHttpHandler
            {
                SslOptions =
                {
                    CertificateChainPolicy = _authority.Trust(),
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate(),
                },
            }
        )
        {
            BaseAddress = _address,
        };

    private HttpClient ClientWithChain(SslStreamCertificateContext chain) =>
        new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = _authority.Trust(), ClientCertificateContext = chain } })
        {
            BaseAddress = _address,
        };
}
