using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Connections;

/// <summary>A stranger cannot fill the log with stack traces (<c>HttpsSetup.LimitHandshakes</c>).</summary>
public sealed class MalformedHandshakeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-https-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("Kestrel:EndpointDefaults:Protocols=Http1AndHttp2")]
    [InlineData("Kestrel:EndpointDefaults:ClientCertificateMode=AllowCertificate")]
    public async Task Empty_record_or_truncated_hello_logs_no_exception(string setting)
    {
        using var authority = new CertificateAuthority();
        using X509Certificate2 server = authority.IssueServer();
        (string certificate, string key) = (Path.Combine(_directory.FullName, "crt"), Path.Combine(_directory.FullName, "key"));
        CertificateAuthority.WritePem(server, certificate, key);
        var address = new Uri($"https://127.0.0.1:{FreePort.Next()}");
        string[] settings = [setting, $"Kestrel:Certificates:Default:Path={certificate}", $"Kestrel:Certificates:Default:KeyPath={key}"];
        await using InProcessService service = await InProcessService.StartOnAsync("", settings, address, configure: null);
        using var hello = new MemoryStream();
        await using var recorder = new SslStream(hello);
        await Assert.ThrowsAsync<IOException>(() => recorder.AuthenticateAsClientAsync("localhost"));
        byte[][] handshakes =
        [
            [.. hello.ToArray(), 22, 3, 3, 0, 0],
            [22, 3, 3, 0, 4, 1, 0, 0, 0],
            [22, 3, 3, 0, 5, 1, 0, 0, 1, 3],
        ];

        foreach (byte[] handshake in handshakes)
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, address.Port);
            await client.GetStream().WriteAsync(handshake);

            // Kestrel logs before it closes or resets the connection.
            NetworkStream response = client.GetStream();
            client.Client.Shutdown(SocketShutdown.Send);
            await Record.ExceptionAsync(() => response.CopyToAsync(Stream.Null));
        }

        Assert.DoesNotContain("Exception", service.Log, StringComparison.Ordinal);
    }
}
