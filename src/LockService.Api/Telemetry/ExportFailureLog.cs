namespace LockService.Api.Telemetry;

/// <summary>
/// Warns of failed OTLP exports, at most once an hour for all signals together. The exporter itself reports them only to its event source,
/// which an operator does not see. Thread-safe.
/// </summary>
/// <remarks>The logger is resolved late, because the logging framework creates the exporter of logs, which needs this object.</remarks>
internal sealed partial class ExportFailureLog(IServiceProvider services, TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private long? _warnedAt;

    /// <summary>Returns a handler that reports the failed requests of <paramref name="inner"/>.</summary>
    internal HttpMessageHandler Watch(HttpMessageHandler inner) => new Handler(this, inner);

    private void Report(HttpRequestMessage request, string reason)
    {
        lock (_gate)
        {
            if (_warnedAt is { } last && clock.GetElapsedTime(last) < s_interval)
            {
                return;
            }

            _warnedAt = clock.GetTimestamp();
        }

        // The user information and the query can contain a credential.
        string endpoint = request.RequestUri!.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        string protocol = request.Content?.Headers.ContentType?.MediaType == "application/grpc" ? "grpc" : "http/protobuf";
        Warn(services.GetRequiredService<ILogger<ExportFailureLog>>(), endpoint, protocol, reason.TrimEnd('.'));
    }

    [LoggerMessage(
        1,
        LogLevel.Warning,
        "Could not export telemetry to {Endpoint} with the protocol {Protocol}: {Reason}. Check OTEL_EXPORTER_OTLP_HEADERS and OTEL_EXPORTER_OTLP_PROTOCOL: a collector usually expects grpc on port 4317 and http/protobuf on port 4318"
    )]
    private static partial void Warn(ILogger logger, string endpoint, string protocol, string reason);

    private sealed class Handler(ExportFailureLog log, HttpMessageHandler inner) : DelegatingHandler(inner)
    {
        /// <summary>The exporter sends HTTP/1.1 synchronously, on a thread of its own.</summary>
        protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
            SendAsync(request, cancellationToken).GetAwaiter().GetResult();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
                if (!response.IsSuccessStatusCode)
                {
                    log.Report(request, $"The collector returned the HTTP status {(int)response.StatusCode}");
                }
                else if (response.Headers.TryGetValues("grpc-status", out IEnumerable<string>? status) && status.First() != "0")
                {
                    // A gRPC server rejects a call with the HTTP status 200 and no body ("Trailers-Only").
                    log.Report(request, $"The collector returned the gRPC status {status.First()}");
                }

                return response;
            }
            catch (Exception e)
            {
                log.Report(request, e is OperationCanceledException ? "The request timed out" : e.GetBaseException().Message);
                throw;
            }
        }
    }
}
