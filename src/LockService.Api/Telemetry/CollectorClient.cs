using System.Security.Cryptography.X509Certificates;
using LockService.Api.Access;
using LockService.Api.Connections;
using LockService.Api.Settings;
using OpenTelemetry.Exporter;

namespace LockService.Api.Telemetry;

/// <summary>
/// Creates the OTLP exporter's HTTP client, because the exporter's own client downloads from URLs in the collector's certificate (see
/// <see cref="OutgoingTlsPolicy"/>). The exporter applies the standard certificate variables only to its own client, so they are read here.
/// </summary>
internal static class CollectorClient
{
    internal static HttpClient Create(IConfiguration configuration, OtlpExporterOptions options, ExportFailureLog failures)
    {
        X509Certificate2Collection? authorities = null;
        if (configuration["OTEL_EXPORTER_OTLP_CERTIFICATE"] is { Length: > 0 } authorityFile)
        {
            authorities = [];
            authorities.ImportFromPemFile(authorityFile);
        }

        SocketsHttpHandler handler = OutgoingTlsPolicy.CreateHandler(authorities);

        // The headers can contain a credential, which must not follow a redirect.
        handler.AllowAutoRedirect = false;
        if (configuration["OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"] is { Length: > 0 } file)
        {
            string keyFile = configuration["OTEL_EXPORTER_OTLP_CLIENT_KEY"] is { Length: > 0 } path ? path : file;
            handler.SslOptions.ClientCertificateContext = ServerCertificate.Read(FileReloader.ReadBytes(file), null, keyFile, null).Context;
        }

        return new HttpClient(failures.Watch(handler))
        {
            Timeout = TimeSpan.FromMilliseconds(options.TimeoutMilliseconds),
            MaxResponseContentBufferSize = options.MaxResponseSizeBytes,
        };
    }
}
