using Xunit;
using static LockService.Api.Tests.Hosting.RefusedStart;

namespace LockService.Api.Tests.Hosting;

/// <summary>A service that cannot start says why, in one line for each mistake, and ends.</summary>
public sealed class StartupTests
{
    [Fact]
    public async Task Every_mistake_in_the_settings_gets_a_line()
    {
        string[] lines = await FailAsync(
            "--LockService:ZooKeeper=:x",
            "--LockService:Root=root",
            "--LockService:SessionTimeoutMs=999",
            "--LockService:StoreDeadlineMs=1.5",
            "--LockService:MaxWaiters=10001",
            "--LockService:SweepIntervalMs=soon",
            "--LockService:ExpiriesPerSecond=39",
            "--LockService:MaxConnections=0",
            "--LockService:Rot=/a"
        );

        Assert.Equal(9, lines.Length);
        Assert.Contains("lockservice: LockService:SessionTimeoutMs: '999' is not an integer from 1000 to 60000.", lines);
        Assert.Contains("lockservice: LockService:Rot: there is no such setting. Did you mean LockService:Root?", lines);
    }

    [Theory]
    [InlineData("ZooKeeperTls: 'yes' is neither true nor false.", "ZooKeeperTls=yes")]
    [InlineData("ZooKeeperAuthorityFile: it is of no use without ZooKeeperTls=true.", "ZooKeeperAuthorityFile=/ca.pem")]
    [InlineData(
        "ZooKeeperAuthorityFile: '/no/ca.pem' cannot be used: Could not find",
        "ZooKeeperTls=true",
        "ZooKeeperAuthorityFile=/no/ca.pem"
    )]
    [InlineData("ZooKeeperCertificateFile: '/dev/null' cannot be used: ", "ZooKeeperTls=true", "ZooKeeperCertificateFile=/dev/null")]
    [InlineData("ZooKeeperKeyFile: it is of no use without ZooKeeperCertificateFile.", "ZooKeeperTls=true", "ZooKeeperKeyFile=/key.pem")]
    [InlineData("ZooKeeperCertificateName: '-?' is not a host name.", "ZooKeeperTls=true", "ZooKeeperCertificateName=-?")]
    [InlineData("ZooKeeperDigestUser: it is missing, but ZooKeeperDigestPassword is there.", "ZooKeeperDigestPassword=hush")]
    [InlineData("ZooKeeperDigestUser: it needs ZooKeeperDigestPasswordFile, or", "ZooKeeperTls=true", "ZooKeeperDigestUser=bob")]
    [InlineData("ZooKeeperDigestUser: 'b:b' is not", "ZooKeeperTls=true", "ZooKeeperDigestUser=b:b", "ZooKeeperDigestPassword=hush")]
    [InlineData("ZooKeeperSaslPassword: the password is not", "ZooKeeperTls=true", "ZooKeeperSaslUser=bob", "ZooKeeperSaslPassword=hush-ü")]
    [InlineData(
        "ZooKeeperSaslPasswordFile: Could not find",
        "ZooKeeperTls=true",
        "ZooKeeperSaslUser=bob",
        "ZooKeeperSaslPasswordFile=/no/file"
    )]
    [InlineData(
        "ZooKeeperPasswordsInClear: passwords are not sent without ZooKeeperTls=true",
        "ZooKeeperSaslUser=bob",
        "ZooKeeperSaslPassword=hush"
    )]
    public async Task A_mistake_in_how_to_meet_ZooKeeper_gets_a_line_without_the_password(string expected, params string[] settings)
    {
        string line = Assert.Single(await FailAsync([.. settings.Select(setting => $"--LockService:{setting}")]));

        Assert.StartsWith($"lockservice: LockService:{expected}", line, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AllowedHosts: 'a b' is not a host name", "AllowedHosts=localhost,a b")]
    [InlineData("AllowedHosts: 'a.example:80' is not a host name", "AllowedHosts=a.example:80")]
    [InlineData("AllowedOrigins: '*' is not an origin", "AllowedOrigins=*")]
    [InlineData("AllowedOrigins: 'https://a.example/' is not an origin", "AllowedOrigins=https://a.example/")]
    [InlineData("AllowedOrigins: 'a.example' is not an origin", "AllowedOrigins=https://b.example,a.example")]
    [InlineData("TrustedProxies: '10.0.0.0/33' is not an address", "TrustedProxies=10.0.0.0/33")]
    [InlineData("TrustedProxies: 'proxy' is not an address", "TrustedProxies=proxy")]
    public async Task A_mistake_in_who_may_call_gets_a_line(string expected, string setting) =>
        Assert.StartsWith(
            $"lockservice: LockService:{expected}",
            Assert.Single(await FailAsync($"--LockService:{setting}")),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("nonsense")]
    [InlineData("http://127.0.0.1:99999")]
    public async Task An_address_that_is_none_gets_a_line(string url) =>
        Assert.Equal(
            $"lockservice: '{url}' is not an address to listen on, such as http://127.0.0.1:8080.",
            Assert.Single(await FailAsync($"--urls={url}"))
        );

    [Theory]
    [InlineData("/dev/null/data", "/dev/null/data")]
    [InlineData("/dev/null", "/dev/null is a file. Set a directory.")]
    [InlineData("/sys/lockservice", " cannot write to /sys/lockservice. Give that to this user, ")]
    public async Task A_directory_that_cannot_be_used_gets_a_line(string path, string expected) =>
        Assert.Contains(expected, Assert.Single(await FailAsync($"--LockService:DataDirectory={path}")), StringComparison.Ordinal);

    [Fact]
    public async Task In_a_container_settings_have_the_names_of_variables() =>
        Assert.StartsWith(
            "lockservice: LockService__DataDirectory: ",
            Assert.Single(await FailAsync("DOTNET_RUNNING_IN_CONTAINER=true", "--LockService:DataDirectory=/dev/null")),
            StringComparison.Ordinal
        );

    /// <summary>A developer's own certificate would be in the home directory.</summary>
    [Fact]
    public async Task An_https_address_without_a_certificate_gets_a_line() =>
        Assert.StartsWith(
            "lockservice: https needs a certificate: set Kestrel__Certificates__Default__Path",
            Assert.Single(await FailAsync("HOME=/dev/null", "--urls=https://127.0.0.1:0", "--LockService:ZooKeeper=127.0.0.1:1")),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_port_that_is_taken_gets_a_line()
    {
        using var taken = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        taken.Start();

        string line = Assert.Single(await FailAsync($"--urls=http://{taken.LocalEndpoint}"));

        Assert.Contains("address already in use. Stop what listens there, or set another address", line, StringComparison.Ordinal);
        Assert.StartsWith(
            "lockservice: LockService:EmbeddedPort: the service cannot listen at port ",
            Assert.Single(await FailAsync($"--LockService:EmbeddedPort={((System.Net.IPEndPoint)taken.LocalEndpoint).Port}")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_address_of_another_machine_gets_a_line() =>
        Assert.StartsWith(
            "lockservice: The service cannot listen at 192.0.2.1:8080: ",
            Assert.Single(
                await FailAsync("--urls=http://192.0.2.1:8080", "--LockService:Anonymous=true", "--LockService:ZooKeeper=127.0.0.1:1")
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_log_level_that_is_none_gets_a_line() =>
        Assert.Contains("'Loud'", Assert.Single(await FailAsync("--Logging:LogLevel:Default=Loud")), StringComparison.Ordinal);

    [Theory]
    [InlineData("--urls=http://0.0.0.0:0")]
    [InlineData("--urls=http://127.0.0.1:0;http://[::]:0")]
    [InlineData("--http_ports=0")]
    [InlineData("--Kestrel:Endpoints:Any:Url=http://name.example:0")]
    [InlineData("ASPNETCORE_URLS=http://*:0")]
    [InlineData("ASPNETCORE_HTTP_PORTS=0")]
    [InlineData("DOTNET_URLS=http://+:0")]
    public async Task It_does_not_serve_strangers_beyond_this_machine(string address)
    {
        string line = Assert.Single(await FailAsync("--LockService:ZooKeeper=127.0.0.1:1", address));

        Assert.StartsWith("lockservice: Whoever reaches ", line, StringComparison.Ordinal);
        Assert.Contains("LockService__KeyFile", line, StringComparison.Ordinal);
        Assert.Contains("LockService__Anonymous=true", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nor_at_an_address_that_other_settings_seem_to_replace() =>
        Assert.StartsWith(
            "lockservice: Whoever reaches 0.0.0.0:",
            Assert.Single(
                await FailAsync(
                    "--LockService:ZooKeeper=127.0.0.1:1",
                    "--urls=http://0.0.0.0:0",
                    "--Kestrel:Endpoints:Any:Url=http://127.0.0.1:0",
                    "ASPNETCORE_PREFERHOSTINGURLS=true"
                )
            ),
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData(
        "Anonymous: it cannot be true where callers are asked who they are.",
        "KeyFile",
        """{ "principals": [] }""",
        "Anonymous=true"
    )]
    [InlineData(
        "KeyFile: principal 'a': 'eat locks/a' is not a permission",
        "KeyFile",
        """{ "principals": [{ "name": "a", "permissions": ["eat locks/a"] }] }"""
    )]
    [InlineData(
        "KeyFile: principal 'a': sha256 of key 'b' is not",
        "KeyFile",
        """{ "principals": [{ "name": "a", "keys": [{ "id": "b", "sha256": "hush" }], "permissions": [] }] }"""
    )]
    [InlineData("KeyFile: The JSON", "KeyFile", """{ "principles": [] }""")]
    [InlineData("TokenKeyFile: it has no key that signs.", "TokenKeyFile", "{}", "TokenAudience=a", "TokenIssuer=b")]
    [InlineData("TokenAudience: it is missing", "TokenAuthority", null, "TokenAuthority=https://issuer.example")]
    [InlineData(
        "ClientAuthorityFile: it is of no use without KeyFile",
        "ClientAuthorityFile",
        null,
        "ClientAuthorityFile=/etc/ssl/certs/ca-certificates.crt"
    )]
    [InlineData("Public: 'all' is neither probes nor document", "Public", null, "Public=all")]
    public async Task A_mistake_in_who_may_call_gets_a_line_without_secrets(
        string expected,
        string key,
        string? content,
        params string[] settings
    )
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, content);
        string[] all = content is null ? settings : [$"{key}={file}", .. settings];

        string line = Assert.Single(await FailAsync([.. all.Select(setting => $"--LockService:{setting}")]));
        File.Delete(file);

        Assert.StartsWith($"lockservice: LockService:{expected}", line, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", line, StringComparison.Ordinal);
    }
}
