using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Native;

/// <summary>
/// Uses each library that trimming could break once, in the native executable that <c>tests/run.sh</c> provides. The rules of these
/// features are tested in process.
/// </summary>
[Trait("Category", "Integration")]
public sealed class SecuredExecutableTests : IAsyncLifetime
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-native-");
    private readonly CertificateAuthority _authority = new();
    private readonly TokenIssuer _issuer = new();
    private readonly Uri _address = new($"https://localhost:{FreePort.Next()}");
    private ServiceProcess _service = null!;
    private string _key = null!;

    public async ValueTask InitializeAsync()
    {
        string[] printed = (await ServiceCommand.RunAsync([], "new-key", "ada")).Output.Split('\n');
        _key = printed[0];
        JsonNode principal = JsonNode.Parse(printed[1])!;
        principal["permissions"] = new JsonArray("use counters/*");
        principal["certificates"] = new JsonArray("CN=ada");
        using X509Certificate2 server = _authority.IssueServer();
        CertificateAuthority.WritePem(server, PathOf("tls.crt"), PathOf("tls.key"));
        string[] settings =
        [
            "--LockService:Store=memory",
            $"--LockService:KeyFile={Write("keys.json", $$"""{"principals":[{{principal}}]}""")}",
            $"--LockService:ClientAuthorityFile={Write("ca.pem", _authority.Certificate.ExportCertificatePem())}",
            $"--LockService:TokenKeyFile={Write("issuer.json", _issuer.KeySet)}",
            $"--LockService:TokenIssuer={TokenIssuer.Name}",
            $"--LockService:TokenAudience={TokenIssuer.Audience}",
            $"--LockService:SettingsFile={Write("settings.json", """{"Logging:LogLevel:Microsoft.AspNetCore.Server.Kestrel.Https":"Debug"}""")}",
            $"--LockService:AuditFile={PathOf("audit")}",
            "--LockService:AuditAllRequests=true",
            $"--Kestrel:Certificates:Default:Path={PathOf("tls.crt")}",
            $"--Kestrel:Certificates:Default:KeyPath={PathOf("tls.key")}",
            "--Kestrel:EndpointDefaults:Protocols=Http1AndHttp2",
        ];
        _service = await ServiceProcess.StartPatientAsync("", [], settings, _address);
        await _service.ReadyAsync();
        await Eventually.TrueAsync("all ports are open", () => _service.Log.Contains("Now listening on: https", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        _issuer.Dispose();
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Key_token_and_certificate_each_grant_their_permissions_over_TLS_and_are_audited()
    {
        using X509Certificate2 certificate = _authority.IssueClient("ada");
        using HttpClient plain = ClientWith([]);
        using HttpClient certified = ClientWith([certificate]);
        Caller[] callers =
        [
            new(plain, ("Authorization", $"Bearer {_key}")),
            new(plain, _issuer.HeaderWith("""{"scope":"use:counters/*"}""")),
            new(certified),
        ];

        foreach (Caller caller in callers)
        {
            (await caller.PostAsync("/v1/counters/audited/increment")).Expect(200);
            (await caller.PostAsync("/v1/locks/a/acquire")).ExpectProblem(403, "forbidden");
        }

        (await new Caller(plain, _issuer.HeaderWith("""{"aud":"other"}""")).GetAsync("/v1/locks")).ExpectProblem(401, "unauthenticated");
        await Eventually.TrueAsync("the audit file has the increments", () =>
            File.ReadLines(PathOf("audit")).Count(line => line.Contains("audited", StringComparison.Ordinal)) == callers.Length
        );
    }

    [Fact]
    public async Task Failed_handshake_is_logged_at_the_debug_level_with_a_stack_trace_that_names_methods()
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _address.Port);

        await client.GetStream().WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());

        await Eventually.TrueAsync("the exception is logged", () => _service.Log.Contains("Exception", StringComparison.Ordinal));
        Assert.Matches(@"""Debug"".* at System\.Net\.Security\.SslStream\.", _service.Log);
    }

    [Fact]
    public async Task Request_that_Kestrel_rejects_gets_a_problem() =>
        (await new Caller(_service.Http).GetAsync("/v1/locks/%00")).ExpectProblem(400, "invalid-request");

    private HttpClient ClientWith(X509Certificate2Collection certificates) =>
        new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = _authority.Trust(), ClientCertificates = certificates } })
        {
            BaseAddress = _address,
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);

    private string Write(string name, string content)
    {
        File.WriteAllText(PathOf(name), content);
        return PathOf(name);
    }
}
