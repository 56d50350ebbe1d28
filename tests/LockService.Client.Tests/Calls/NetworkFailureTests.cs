using System.Net;
using System.Security.Cryptography.X509Certificates;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary><c>SslStream</c> wraps the reason for a failed handshake in exceptions that say "see inner exception".</summary>
[Trait("Category", "Integration")]
public sealed class NetworkFailureTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-tls-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("no CA file", "PartialChain")]
    [InlineData("other authority", "PartialChain")]
    [InlineData("other name", "NameMismatch")]
    [InlineData("expired", "NotTimeValid")]
    [InlineData("plain HTTP", "frame")]
    public async Task Failed_handshake_names_its_cause(string fault, string cause)
    {
        using var authority = new CertificateAuthority();
        using var other = new CertificateAuthority();
        using X509Certificate2 server = fault switch
        {
            "other authority" => other.IssueServer(),
            "other name" => authority.IssueServerElsewhere(),
            "expired" => authority.IssueExpiredServer(),
            _ => authority.IssueServer(),
        };
        await File.WriteAllTextAsync(PathOf("ca.crt"), authority.Certificate.ExportCertificatePem());
        await using WebApplication instance = await StartAsync(fault == "plain HTTP" ? null : server);
        await using var client = new LockServiceClient(
            new LockServiceOptions
            {
                Url = new Uri($"https://localhost:{new Uri(instance.Urls.Single()).Port}"),
                CaFile = fault == "no CA file" ? null : PathOf("ca.crt"),
            }
        );

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => client.PingAsync());

        Assert.Contains(cause, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("inner exception", failure.Message, StringComparison.Ordinal);
    }

    private static async Task<WebApplication> StartAsync(X509Certificate2? certificate)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, endpoint =>
            {
                if (certificate is not null)
                {
                    endpoint.UseHttps(certificate);
                }
            }));
        WebApplication instance = builder.Build();
        await instance.StartAsync();
        return instance;
    }

    private string PathOf(string name) => Path.Combine(_directory.FullName, name);
}
