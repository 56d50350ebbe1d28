using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LockService.Api.Access;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Access;

/// <summary>Which servers the service trusts when it is the client.</summary>
public sealed class OutgoingTlsPolicyTests
{
    [Theory]
    [InlineData("own", null)]
    [InlineData("of the root", "PartialChain")]
    [InlineData("expired", "NotTimeValid")]
    [InlineData("for another host", "RemoteCertificateNameMismatch")]
    public async Task Trusted_intermediate_admits_only_its_own_valid_servers(string kind, string? error)
    {
        using var root = new CertificateAuthority();
        using var team = new CertificateAuthority(root);
        using X509Certificate2 certificate = kind switch
        {
            "own" => team.IssueServer(),
            "of the root" => root.IssueServer(),
            "expired" => team.IssueExpiredServer(),
            _ => team.IssueServerElsewhere(),
        };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var front = new TlsFront(((IPEndPoint)listener.LocalEndpoint).Port, certificate, SslProtocols.None);
        using SocketsHttpHandler handler = OutgoingTlsPolicy.CreateHandler([team.Certificate]);
        handler.SslOptions.TargetHost = "localhost";
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, front.Port);
        await using var stream = new SslStream(client.GetStream());

        Exception? failure = await Record.ExceptionAsync(() => stream.AuthenticateAsClientAsync(handler.SslOptions));

        Assert.Contains(error ?? "accepted", failure?.GetBaseException().Message ?? "accepted", StringComparison.Ordinal);
    }
}
