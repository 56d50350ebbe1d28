using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Api.Connections;
using LockService.Api.Settings;
using LockService.Api.Tests.Access;
using LockService.Store.Background;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>
/// The ways to configure certificates in Kestrel's settings. <see cref="CertificateAuthenticationHandlerTests"/> covers rotation with open
/// connections.
/// </summary>
public sealed class ServerCertificateTests : IDisposable
{
    private const string Password = "open sesame";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-certificates-");
    private readonly CertificateAuthority _authority = new();
    private readonly AccessClocks _clocks = new();
    private readonly Uri _own = new($"https://localhost:{FreePort.Next()}");
    private readonly Uri _common = new($"https://localhost:{FreePort.Next()}");

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Each_endpoint_serves_its_own_certificate_and_reloads_it()
    {
        (string own, string common) = Replace();
        await using WebApplication server = Build();
        await server.StartAsync();
        Assert.Equal((own, common), (await _authority.FindShownAsync(_own), await _authority.FindShownAsync(_common)));

        (own, common) = Replace();
        _clocks.ReloadFiles();

        await Eventually.TrueAsync("both certificates are reloaded", async () =>
            (await _authority.FindShownAsync(_own), await _authority.FindShownAsync(_common)) == (own, common)
        );
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("Certificates:Default")]
    [InlineData("Endpoints:Secure:Sni:*:Certificate")]
    public async Task Relative_paths_are_resolved_in_the_working_directory(string section)
    {
        (_, string common) = Replace();

        // Kestrel's endpoints replace --urls, so the shell repeats that address as an endpoint.
        const string Wrapper = """
            for word; do case $word in http://*) url=$word ;; esac; done
            exec "$0" "$@" --Kestrel:Endpoints:Plain:Url "$url"
            """;
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(
            "",
            ["env", "-C", _directory.FullName, "sh", "-c", Wrapper],
            [
                "--LockService:Store=memory",
                $"--Kestrel:Endpoints:Secure:Url={_common}",
                $"--Kestrel:{section}:Path=common.crt",
                $"--Kestrel:{section}:KeyPath=common.key",
            ]
        );
        await Eventually.TrueAsync("both endpoints listen", () => service.Log.Contains("Now listening", StringComparison.Ordinal));

        Assert.Equal(common, await _authority.FindShownAsync(_common));
    }

    [Fact]
    public async Task Handshake_may_take_a_minute()
    {
        Replace();
        await using WebApplication server = Build();
        TimeSpan? timeout = null;
        KestrelServerOptions kestrel = server.Services.GetOptions<KestrelServerOptions>();
        kestrel.ConfigurationLoader!.Endpoint("Common", endpoint => timeout = endpoint.HttpsOptions.HandshakeTimeout);

        await server.StartAsync();

        Assert.Equal(TimeSpan.FromMinutes(1), timeout);
    }

    [Fact]
    public async Task PEM_files_may_begin_with_a_byte_order_mark()
    {
        (_, string common) = Replace();
        foreach (string path in new[] { PathOf("common.crt"), PathOf("common.key") })
        {
            await File.WriteAllTextAsync(path, await File.ReadAllTextAsync(path), Encoding.UTF8);
        }

        await using WebApplication server = Build();
        await server.StartAsync();

        Assert.Equal(common, await _authority.FindShownAsync(_common));
    }

    [Theory]
    [InlineData("Certificate")]
    [InlineData("Sni:*:Certificate")]
    public async Task Urls_in_a_client_certificate_are_not_fetched_when_Kestrels_own_settings_ask_for_one(string section)
    {
        Replace();
        await using WebApplication server = Build(section, ClientCertificateMode.RequireCertificate);
        await server.StartAsync();
        using var trap = new CertificateUrlTrap();
        using var client = new HttpClient(
            new SocketsHttpHandler
            {
                SslOptions = { CertificateChainPolicy = _authority.Trust(), ClientCertificateContext = trap.Certificate },
            }
        );

        await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(_own));

        Assert.Equal(0, trap.Downloads);
    }

    /// <returns>The thumbprints of the new certificates.</returns>
    private (string Own, string Common) Replace()
    {
        using X509Certificate2 own = _authority.IssueServer();
        using X509Certificate2 common = _authority.IssueServer();
        File.WriteAllBytes(PathOf("own.pfx"), own.Export(X509ContentType.Pkcs12, Password));
        CertificateAuthority.WritePem(common, PathOf("common.crt"), PathOf("common.key"));
        return (own.Thumbprint, common.Thumbprint);
    }

    private WebApplication Build(string ownSection = "Certificate", ClientCertificateMode mode = ClientCertificateMode.NoCertificate)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(TimeProvider.System);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.Configuration["Kestrel:Certificates:Default:Path"] = PathOf("common.crt");
        builder.Configuration["Kestrel:Certificates:Default:KeyPath"] = PathOf("common.key");
        builder.Configuration["Kestrel:Endpoints:Common:Url"] = _common.ToString();
        builder.Configuration["Kestrel:Endpoints:Own:Url"] = _own.ToString();
        builder.Configuration[$"Kestrel:Endpoints:Own:{ownSection}:Path"] = PathOf("own.pfx");
        builder.Configuration[$"Kestrel:Endpoints:Own:{ownSection}:Password"] = Password;
        builder.Configuration["Kestrel:Endpoints:Own:ClientCertificateMode"] = mode.ToString();
        builder.Services.AddSingleton<BackgroundWork>();
        _clocks.AddTo(builder.Services);
        builder.AddHttps();
        return builder.Build();
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);
}
