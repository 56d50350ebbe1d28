using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using LockService.Api.Connections;
using LockService.Testing;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>The defaults of an HTTPS endpoint, which must not depend on how the endpoint is configured.</summary>
public sealed class HttpsSetupTests : IDisposable
{
    private const string Urls = "urls=https://localhost:{port}";
    private const string Named = "Kestrel:Endpoints:Api:Url=https://127.0.0.1:{port}";
    private const string Sni = $"{Named} Kestrel:Endpoints:Api:Sni:localhost:SslProtocols:0=None";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-https-");
    private readonly CertificateAuthority _authority = new();
    private readonly HandshakeLimiter _limiter = new(processors: 1);
    private readonly int _port = FreePort.Next();

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData(Urls, "http/1.1")]
    [InlineData("urls= https_ports={port} LockService:Anonymous=true", "http/1.1", Traits = ["Category", "Integration"])]
    [InlineData(Named, "http/1.1")]
    [InlineData(Sni, "http/1.1")]
    [InlineData($"{Named} Kestrel:Endpoints:Api:Protocols=Http1AndHttp2", "h2")]
    public async Task Endpoint_offers_HTTP2_only_if_it_is_turned_on(string settings, string expected)
    {
        await using InProcessService service = await StartAsync(settings);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port);
        await using var tls = new SslStream(client.GetStream());

        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                CertificateChainPolicy = _authority.Trust(),
                ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
            }
        );

        Assert.Equal(expected, $"{tls.NegotiatedApplicationProtocol}");
    }

    [Theory]
    [InlineData(Urls)]
    [InlineData(Sni)]
    [InlineData($"{Sni} Kestrel:Endpoints:Api:ClientCertificateMode=AllowCertificate")]
    public async Task ClientHello_gets_no_response_until_a_slot_is_free(string settings)
    {
        await using InProcessService service = await StartAsync(settings);
        await _limiter.Ordinary.WaitAsync(IPAddress.Any, hasBegun: false, CancellationToken.None);
        using var hello = new MemoryStream();
        await using var recorder = new SslStream(hello);
        await Assert.ThrowsAsync<IOException>(() => recorder.AuthenticateAsClientAsync("localhost"));
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _port);

        await client.GetStream().WriteAsync(hello.ToArray());

        await Eventually.TrueAsync("the service has received the ClientHello", () => _limiter.Ordinary.Queued == 1 || client.Available > 0);
        Assert.Equal(0, client.Available);
        _limiter.Ordinary.Release();
        await Eventually.TrueAsync("the service responds", () => client.Available > 0);
    }

    private Task<InProcessService> StartAsync(string settings)
    {
        using X509Certificate2 server = _authority.IssueServer();
        (string certificate, string key) = (Path.Combine(_directory.FullName, "crt"), Path.Combine(_directory.FullName, "key"));
        CertificateAuthority.WritePem(server, certificate, key);
        string[] arguments =
        [
            .. settings.Replace("{port}", $"{_port}", StringComparison.Ordinal).Split(' '),
            $"Kestrel:Certificates:Default:Path={certificate}",
            $"Kestrel:Certificates:Default:KeyPath={key}",
        ];
        return InProcessService.StartOnAsync("", arguments, secure: null, services => services.AddSingleton(_limiter));
    }
}
