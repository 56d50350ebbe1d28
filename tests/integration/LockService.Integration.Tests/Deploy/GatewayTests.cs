using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>
/// Caddy with a plain <c>reverse_proxy</c> in front of an HTTPS instance that has HTTP/2 turned on. Caddy then puts the requests of all
/// its clients on one connection.
/// </summary>
public sealed partial class GatewayTests : IAsyncLifetime
{
    private const string CaddyScript = """
        echo "$0" > Caddyfile
        SSL_CERT_FILE=$1 XDG_CONFIG_HOME=$PWD XDG_DATA_HOME=$PWD exec caddy run --config Caddyfile
        """;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-gateway-");
    private readonly int _port = FreePort.Next();
    private ServiceProcess _service = null!;
    private WatchedProcess _caddy = null!;

    /// <summary>A client that shares only Caddy's connection to the instance with <see cref="_uploader"/>.</summary>
    private HttpClient _bystander = null!;

    /// <summary>It uses HTTP/2, because on HTTP/1.1 Caddy holds a response back until the request's body is complete.</summary>
    private HttpClient _uploader = null!;

    public async ValueTask InitializeAsync()
    {
        using var authority = new CertificateAuthority();
        using X509Certificate2 server = authority.IssueServer();
        CertificateAuthority.WritePem(server, PathOf("tls.crt"), PathOf("tls.key"));
        await File.WriteAllTextAsync(PathOf("ca.crt"), authority.Certificate.ExportCertificatePem());
        var secure = new Uri($"https://localhost:{FreePort.Next()}");
        string[] settings =
        [
            "--LockService:Store=memory",
            "--LockService:Anonymous=true",
            $"--Kestrel:Certificates:Default:Path={PathOf("tls.crt")}",
            $"--Kestrel:Certificates:Default:KeyPath={PathOf("tls.key")}",
            "--Kestrel:EndpointDefaults:Protocols=Http1AndHttp2",
        ];
        _service = await ServiceProcess.StartPatientAsync("", [], settings, secure);
        string caddyfile = $$"""
            {
              admin off
              servers {
                protocols h1 h2 h2c
              }
            }
            http://:{{_port}} {
              bind 127.0.0.1
              reverse_proxy https://{{secure.Authority}}
            }
            """;
        _caddy = await WatchedProcess.StartAsync("bash", "-c", CaddyScript, caddyfile, PathOf("ca.crt"));
        _bystander = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{_port}"), Timeout = TimeSpan.FromMinutes(5) };
        _uploader = new HttpClient
        {
            BaseAddress = _bystander.BaseAddress,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        await Eventually.TrueAsync("Caddy reaches the instance", async () =>
            await Record.ExceptionAsync(() => _bystander.GetStringAsync("/readyz")) is null
        );
    }

    public async ValueTask DisposeAsync()
    {
        _uploader.Dispose();
        _bystander.Dispose();
        _caddy.Dispose();
        await _service.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task More_large_bodies_than_slots_get_429_and_do_not_cost_another_client_its_lease()
    {
        JsonNode lease = await PostAsync("locks/a/acquire", new { ttlMs = 9_000 });

        for (int i = 0; i < 40; i++)
        {
            _ = Record.ExceptionAsync(() => UploadAsync(250_000)).AsTask();
        }

        // The instance counts the rejections. Caddy resets a stream that is still sending after its response, and HttpClient may then
        // discard that response.
        await Eventually.TrueAsync("the eight bodies without a slot are rejected", async () =>
        {
            string metrics = await _service.Http.GetStringAsync("/metrics");
            await PostAsync("locks/a/renew", new { leaseId = (string?)lease["leaseId"] });
            return EightRejections().IsMatch(metrics);
        });
    }

    [Fact]
    public async Task Stalled_body_gets_408_and_does_not_end_the_waits_of_other_clients()
    {
        JsonNode lease = await PostAsync("locks/a/acquire", new { ttlMs = 600_000 });
        Task waiters = Task.WhenAll(
            Enumerable.Range(0, 20).Select(_ => PostAsync("locks/a/acquire", new { mode = "shared", waitMs = 600_000 }))
        );
        await Eventually.TrueAsync("all wait", async () =>
            (int)(await _service.Http.GetFromJsonAsync<JsonNode>("/v1/locks/a"))!["queueLength"]! == 20
        );

        using HttpResponseMessage stalled = await UploadAsync(1);

        Assert.Equal(HttpStatusCode.RequestTimeout, stalled.StatusCode);
        using HttpResponseMessage released = await _bystander.PostAsJsonAsync(
            "/v1/locks/a/release",
            new { leaseId = (string?)lease["leaseId"] }
        );
        released.EnsureSuccessStatusCode();
        await waiters;
    }

    [GeneratedRegex(@"duration_seconds_count\{.*status_code=""429"".*\} 8\b")]
    private static partial Regex EightRejections();

    private async Task<HttpResponseMessage> UploadAsync(int bytes)
    {
        using var body = new UnfinishedContent(bytes);
        return await _uploader.PostAsync("/v1/queues/q/enqueue", body);
    }

    private async Task<JsonNode> PostAsync(string path, object body)
    {
        using HttpResponseMessage response = await _bystander.PostAsJsonAsync($"/v1/{path}", body);
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!;
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);
}
