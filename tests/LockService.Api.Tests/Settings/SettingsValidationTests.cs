using LockService.Api.Settings;
using LockService.Testing;
using Xunit;
using static LockService.Api.Tests.TestSettings;

namespace LockService.Api.Tests.Settings;

/// <summary>Each invalid setting produces one line that names the setting and contains no secret.</summary>
public sealed class SettingsValidationTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void All_errors_are_reported_at_once()
    {
        string[] settings =
        [
            "ZooKeeper=:x",
            "Root=root",
            "SessionTimeoutMs=999",
            "StoreDeadlineMs=1.5",
            "MaxWaiters=10001",
            "SweepIntervalMs=soon",
            "MaxConnections=0",
            "Rot=/a",
            "RequestsPerSecond=99999999999",
            "LogFormat=1",
            "AuditAllRequests=yes",
            "ZooKeeperKeyFile=/key.pem",
            "Public=all",
        ];

        IReadOnlyList<string> errors = ErrorsOf(Arguments(settings));

        Assert.Equal(settings.Select(setting => setting.Split('=')[0]).Order(), errors.Select(error => error.Split(':')[1]).Order());
        Assert.Contains("LockService:SessionTimeoutMs: '999' is not an integer from 1000 to 60000.", errors);
        Assert.Contains("LockService:Rot: there is no such setting. Did you mean LockService:Root?", errors);
    }

    [Theory]
    [InlineData("/lockservice ")]
    [InlineData("/lockservice # production")]
    public void Root_with_a_space_is_rejected(string root) =>
        Assert.StartsWith($"LockService:Root: '{root}' ", Assert.Single(ErrorsOf(Arguments($"Root={root}"))), StringComparison.Ordinal);

    [Theory]
    [InlineData("shard-a")]
    [InlineData("/shard a")]
    [InlineData("/a//b")]
    [InlineData("/a/../b")]
    [InlineData("/a%2Fb")]
    [InlineData("http://host/a")]
    public void Invalid_path_base_is_rejected(string path) =>
        Assert.StartsWith(
            $"LockService:PathBase: '{path}' is not a path such as /shard-a.",
            Assert.Single(ErrorsOf(Arguments($"PathBase={path}"))),
            StringComparison.Ordinal
        );

    [Fact]
    public void Every_setting_is_validated_and_bound()
    {
        // A string accepts any text, so the other types show whether each options class is registered.
        string[] names =
        [
            .. SettingsSetup.Properties.Where(property => property.PropertyType != typeof(string)).Select(property => property.Name),
        ];

        IReadOnlyList<string> errors = ErrorsOf(Arguments([.. names.Select(name => $"{name}=?")]));

        Assert.Equal(names.Order(), errors.Select(error => error.Split(':')[1]).Order());
    }

    [Fact]
    public void Empty_value_overrides_an_earlier_source_with_the_default()
    {
        IServiceProvider services = Load(
            Arguments("KeyFile=", "MaxWaiters="),
            "LockService__KeyFile=/no/file",
            "LockService__MaxWaiters=5"
        );

        Assert.Null(services.GetOptions<AccessOptions>().KeyFile);
        Assert.Equal(10_000, services.GetOptions<ServerOptions>().MaxWaiters);
    }

    [Fact]
    public void Error_in_an_environment_variable_uses_the_name_of_the_variable() =>
        Assert.Equal(["LockService__MaxWaiters: '0' is not an integer from 1 to 10000."], ErrorsOf([], "LockService__MaxWaiters=0"));

    [Theory]
    [InlineData("ZooKeeperTls: 'yes' is neither true nor false.", "ZooKeeperTls=yes")]
    [InlineData("ZooKeeperAuthorityFile: it has no effect without ZooKeeperTls=true.", "ZooKeeperAuthorityFile=/ca.pem")]
    [InlineData(
        "ZooKeeperAuthorityFile: '/no/ca.pem' cannot be used: Could not find",
        "ZooKeeperTls=true",
        "ZooKeeperAuthorityFile=/no/ca.pem"
    )]
    [InlineData("ZooKeeperKeyFile: it has no effect without ZooKeeperCertificateFile.", "ZooKeeperTls=true", "ZooKeeperKeyFile=/key.pem")]
    [InlineData("ZooKeeperCertificateName: '-?' is not a host name.", "ZooKeeperTls=true", "ZooKeeperCertificateName=-?")]
    [InlineData("ZooKeeperDigestUser: it is missing, but ZooKeeperDigestPassword is set.", "ZooKeeperDigestPassword=hush")]
    [InlineData("ZooKeeperDigestUser: it needs ZooKeeperDigestPasswordFile, or", "ZooKeeperTls=true", "ZooKeeperDigestUser=bob")]
    [InlineData("ZooKeeperDigestUser: 'b:b' must", "ZooKeeperTls=true", "ZooKeeperDigestUser=b:b", "ZooKeeperDigestPassword=hush")]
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
    [InlineData("AllowedHosts: 'a b' is not a host name", "AllowedHosts=localhost,a b")]
    [InlineData("AllowedHosts: 'a.example:80' is not a host name", "AllowedHosts=a.example:80")]
    [InlineData("AllowedOrigins: '*' is not an origin", "AllowedOrigins=*")]
    [InlineData("AllowedOrigins: 'https://a.example/' is not an origin", "AllowedOrigins=https://a.example/")]
    [InlineData("AllowedOrigins: 'a.example' is not an origin", "AllowedOrigins=https://b.example,a.example")]
    [InlineData("TrustedProxies: '10.0.0.0/33' is not an address", "TrustedProxies=10.0.0.0/33")]
    [InlineData("TrustedProxies: 'proxy' is not an address", "TrustedProxies=proxy")]
    [InlineData("TokenAudience: it is missing", "TokenAuthority=https://issuer.example")]
    [InlineData("TokenIssuer: it has no effect without TokenAuthority or TokenKeyFile.", "TokenIssuer=a")]
    [InlineData("Public: 'all' is not one of document", "Public=all")]
    [InlineData("MetricNames: 'counters/a' is not like locks/report", "MetricNames=locks/a,counters/a")]
    public void Invalid_setting_is_reported(string expected, params string[] settings) => AssertOneError(expected, settings);

    [Theory]
    [InlineData("Anonymous: it cannot be true when authentication is configured.", "KeyFile", """{ "principals": [] }""", "Anonymous=true")]
    [InlineData(
        "KeyFile: principal 'a': 'eat locks/a' is not a permission",
        "KeyFile",
        """{ "principals": [{ "name": "a", "permissions": ["eat locks/a"] }] }"""
    )]
    [InlineData(
        "KeyFile: principal 'a': sha256 of key 'b' must be",
        "KeyFile",
        """{ "principals": [{ "name": "a", "keys": [{ "id": "b", "sha256": "hush" }], "permissions": [] }] }"""
    )]
    [InlineData("KeyFile: The JSON", "KeyFile", """{ "principles": [] }""")]
    [InlineData("TokenKeyFile: it contains no signing key.", "TokenKeyFile", """{"keys":[]}""", "TokenAudience=a", "TokenIssuer=b")]
    [InlineData("ZooKeeperCertificateFile: '", "ZooKeeperCertificateFile", "", "ZooKeeperTls=true")]
    public void Invalid_file_is_reported(string expected, string name, string content, params string[] settings)
    {
        File.WriteAllText(_file, content);

        AssertOneError(expected, [$"{name}={_file}", .. settings]);
    }

    [Fact]
    public void Client_authorities_without_a_key_file_are_rejected()
    {
        using var authority = new CertificateAuthority();
        File.WriteAllText(_file, authority.Certificate.ExportCertificatePem());

        AssertOneError("ClientAuthorityFile: it has no effect without KeyFile", [$"ClientAuthorityFile={_file}"]);
    }

    [Theory]
    [InlineData("nonsense")]
    [InlineData("http://127.0.0.1:99999")]
    public void Malformed_listen_address_is_reported(string url) =>
        Assert.Equal([$"'{url}' is not an address to listen on, such as http://127.0.0.1:8080."], ErrorsOf([$"--urls={url}"]));

    [Theory]
    [InlineData("--urls=http://0.0.0.0:0")]
    [InlineData("--urls=http://127.0.0.1:0;http://[::]:0")]
    [InlineData("--urls=http://*:0")]
    [InlineData("--urls=http://+:0")]
    [InlineData("--http_ports=0")]
    [InlineData("--Kestrel:Endpoints:Any:Url=http://name.example:0")]
    public void Non_loopback_address_without_authentication_is_rejected(string address)
    {
        string error = Assert.Single(ErrorsOf(["--LockService:ZooKeeper=127.0.0.1:1", address]));

        Assert.StartsWith("Anyone who can reach ", error, StringComparison.Ordinal);
        Assert.Contains("LockService__KeyFile", error, StringComparison.Ordinal);
        Assert.Contains("LockService__Anonymous=true", error, StringComparison.Ordinal);
    }

    private static void AssertOneError(string expected, string[] settings)
    {
        string error = Assert.Single(ErrorsOf(Arguments(settings)));

        Assert.StartsWith($"LockService:{expected}", error, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", error, StringComparison.Ordinal);
    }
}
