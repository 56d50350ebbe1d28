using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace LockService.Api.Tests.Requests;

/// <summary>Connections that end while the service reads a request's body.</summary>
[Trait("Category", "Integration")]
public sealed class RawBodyReaderTests : IDisposable
{
    /// <summary>The failed read races with Kestrel's own notice of the disconnect, so one connection would prove little.</summary>
    private const int Connections = 20;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("lockservice-https-");
    private readonly CertificateAuthority _authority = new();
    private readonly StatusRecorder _recorder = new();

    public enum Ending
    {
        Reset,
        Close,
        CorruptTlsRecord,
    }

    public void Dispose()
    {
        _authority.Dispose();
        _directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData(false, Ending.Reset, "499")]
    [InlineData(false, Ending.Close, "400|499")]
    [InlineData(true, Ending.Reset, "499")]
    [InlineData(true, Ending.CorruptTlsRecord, "499")]
    public async Task Disconnect_during_the_body_is_no_server_error_and_logs_no_warning(bool usesTls, Ending ending, string statuses)
    {
        var secure = new Uri($"https://127.0.0.1:{FreePort.Next()}");
        await using InProcessService service = await StartAsync(secure);

        for (int count = 1; count <= Connections; count++)
        {
            await SendPartOfBodyAsync(usesTls ? secure : service.Address, ending);
            await Eventually.TrueAsync("Kestrel has finished the connection", () => LinesWith(" stopped.").Length >= count);
        }

        Assert.Equal(Connections, _recorder.Statuses.Count);
        Assert.All(_recorder.Statuses, status => Assert.Matches(statuses, $"{status}"));
        Assert.All(LinesWith("Exception"), line => Assert.Contains("\"Debug\"", line, StringComparison.Ordinal));

        string[] LinesWith(string text) => [.. service.Log.Split('\n').Where(line => line.Contains(text, StringComparison.Ordinal))];
    }

    private Task<InProcessService> StartAsync(Uri secure)
    {
        using X509Certificate2 server = _authority.IssueServer();
        (string certificate, string key) = (Path.Combine(_directory.FullName, "crt"), Path.Combine(_directory.FullName, "key"));
        CertificateAuthority.WritePem(server, certificate, key);
        string[] settings =
        [
            $"Kestrel:Certificates:Default:Path={certificate}",
            $"Kestrel:Certificates:Default:KeyPath={key}",
            "Logging:LogLevel:Microsoft.AspNetCore.Server.Kestrel.Connections=Debug",
        ];
        return InProcessService.StartOnAsync("", settings, secure, services => services.AddSingleton<IStartupFilter>(_recorder));
    }

    private async Task SendPartOfBodyAsync(Uri address, Ending ending)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address.Host, address.Port);
        await using var plain = new NetworkStream(socket);
        await using var tls = new SslStream(plain);
        Stream stream = plain;
        if (address.Scheme == Uri.UriSchemeHttps)
        {
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions { TargetHost = "localhost", CertificateChainPolicy = _authority.Trust() }
            );
            stream = tls;
        }

        await stream.WriteAsync(
            "POST /v1/counters/a/increment HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n{"u8.ToArray()
        );

        // Kestrel sends this response when the service waits for the rest of the body.
        const string expected = "HTTP/1.1 100 Continue\r\n\r\n";
        byte[] response = new byte[expected.Length];
        await stream.ReadExactlyAsync(response);
        Assert.Equal(expected, Encoding.ASCII.GetString(response));

        if (ending == Ending.Reset)
        {
            socket.Close(timeout: 0);
        }
        else if (ending == Ending.CorruptTlsRecord)
        {
            byte[] record = [23, 3, 3, 0, 32, .. new byte[32]];
            await plain.WriteAsync(record);
            await Record.ExceptionAsync(() => plain.CopyToAsync(Stream.Null));
        }
    }

    private sealed class StatusRecorder : IStartupFilter
    {
        internal ConcurrentQueue<int> Statuses { get; } = new();

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(RecordAsync));

        private async Task RecordAsync(HttpContext context, RequestDelegate next)
        {
            await next(context);
            Statuses.Enqueue(context.Response.StatusCode);
        }
    }
}
