using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using LockService.Api.Telemetry;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using OpenTelemetry.Exporter;
using Xunit;

namespace LockService.Api.Tests.Telemetry;

[Trait("Category", "Integration")]
public sealed class CollectorClientTests(ServiceFixture fixture) : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-collector-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("grpc", HttpProtocols.Http1, 200, "")]
    [InlineData("grpc", HttpProtocols.Http2, 200, "The collector returned the gRPC status 16")]
    [InlineData("http/protobuf", HttpProtocols.Http1, 401, "The collector returned the HTTP status 401")]
    public async Task Failing_exports_cause_one_warning_with_the_endpoint_and_the_protocol(
        string protocol,
        HttpProtocols served,
        int status,
        string reason
    )
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(server => server.Listen(IPAddress.Loopback, 0, port => port.Protocols = served));
        await using WebApplication collector = builder.Build();
        collector.Run(context =>
        {
            context.Response.StatusCode = status;
            context.Response.Headers.GrpcStatus = "16";
            return context.Request.Body.CopyToAsync(Stream.Null);
        });
        await collector.StartAsync();
        string endpoint = collector.Urls.Single();
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(
            "",
            [
                $"OTEL_EXPORTER_OTLP_ENDPOINT={endpoint}",
                $"OTEL_EXPORTER_OTLP_PROTOCOL={protocol}",
                "OTEL_EXPORTER_OTLP_TIMEOUT=60000",
                "OTEL_BLRP_SCHEDULE_DELAY=100",
            ],
            [$"--LockService:DataDirectory={_directory}"]
        );
        await service.ReadyAsync();
        string warning = $"Could not export telemetry to {endpoint}/";
        await Eventually.TrueAsync("the failure is logged", () => service.Log.Contains(warning, StringComparison.Ordinal));

        // The shutdown exports again.
        await service.TerminateAsync();
        await Eventually.CompletesAsync("the service exits", service.Exited);

        string line = Assert.Single(service.Log.Split('\n'), line => line.Contains(warning, StringComparison.Ordinal));
        Assert.Contains($"with the protocol {protocol}: {reason}", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Standard_variables_set_the_trusted_authority_and_the_client_certificate()
    {
        using var authority = new CertificateAuthority();
        using X509Certificate2 server = authority.IssueServer();
        using X509Certificate2 own = authority.IssueClient("service");
        using var collector = new TlsFront(fixture.Service.Address.Port, server, SslProtocols.None, clientsFrom: authority);
        CertificateAuthority.WritePem(own, $"{_directory}/own.crt", $"{_directory}/own.key");
        await File.WriteAllTextAsync($"{_directory}/authority.crt", authority.Certificate.ExportCertificatePem());
        using var configuration = new ConfigurationManager();
        configuration["OTEL_EXPORTER_OTLP_CERTIFICATE"] = $"{_directory}/authority.crt";
        configuration["OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"] = $"{_directory}/own.crt";
        configuration["OTEL_EXPORTER_OTLP_CLIENT_KEY"] = $"{_directory}/own.key";

        var failures = new ExportFailureLog(fixture.Service.Services, TimeProvider.System);
        using HttpClient client = CollectorClient.Create(configuration, new OtlpExporterOptions { TimeoutMilliseconds = 60_000 }, failures);
        using HttpResponseMessage response = await client.GetAsync(new Uri($"https://localhost:{collector.Port}/healthz"));

        Assert.True(response.IsSuccessStatusCode);
    }
}
