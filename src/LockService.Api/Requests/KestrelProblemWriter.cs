using System.Diagnostics;
using System.IO.Pipelines;
using LockService.Api.Problems;
using LockService.Api.Settings;
using LockService.Store.Background;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Options;

namespace LockService.Api.Requests;

/// <summary>
/// Adds a problem details body to the errors that Kestrel returns without running any middleware, such as for a malformed request line,
/// <c>%00</c> in a path or oversized headers. The diagnostic event that Kestrel raises before such a response is the only hook.
/// </summary>
/// <remarks>On HTTP/2 these errors have no body: bytes outside a frame would break the connection for all its requests.</remarks>
internal sealed class KestrelProblemWriter(DiagnosticListener diagnostics, BackgroundWork background, IOptions<ServerOptions> options)
    : IHostedService,
        IObserver<KeyValuePair<string, object?>>,
        IDisposable
{
    private const string EventName = "Microsoft.AspNetCore.Server.Kestrel.BadRequest";

    private const string EncodingAdvice =
        "Percent-encode spaces and non-ASCII characters in the URL, such as %20 for a space and %C3%A4 for U+00E4. "
        + "A path cannot contain %00.";

    private IDisposable? _subscription;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _subscription = diagnostics.Subscribe(this, name => name == EventName);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (
            value.Value is IFeatureCollection features
            && features.Get<IHttp2StreamIdFeature>() is null
            && features.Get<IBadRequestExceptionFeature>()?.Error is BadHttpRequestException error
            && features.Get<IHttpResponseFeature>() is { HasStarted: false } response
            && features.Get<IHttpResponseBodyFeature>() is { } body
            && features.Get<IConnectionTransportFeature>()?.Transport.Output is { } output
        )
        {
            background.Start("rejecting a malformed request", () => RespondAsync(response, body, output, error));
        }
    }

    public void OnCompleted() { }

    public void OnError(Exception error) { }

    public void Dispose() => _subscription?.Dispose();

    /// <summary>Kestrel exposes its reason only as text.</summary>
    private static string Describe(BadHttpRequestException error) =>
        error.Message.StartsWith("Invalid request target", StringComparison.Ordinal)
        || error.Message.StartsWith("Invalid request line", StringComparison.Ordinal)
            ? $"The request line is invalid. {EncodingAdvice}"
            : error.Message;

    private async Task RespondAsync(
        IHttpResponseFeature response,
        IHttpResponseBodyFeature body,
        PipeWriter output,
        BadHttpRequestException error
    )
    {
        ProblemResult problem = ProblemMapper.FromBadRequest(error.StatusCode, Describe(error));
        byte[] json = problem.ToJson(ActivityTraceId.CreateRandom().ToHexString(), options.Value.Prefix);
        response.StatusCode = problem.Kind.Status;
        response.Headers.ContentType = ProblemResult.ContentType;
        response.Headers.ContentLength = json.Length;
        response.Headers.CacheControl = "no-store";
        response.Headers.Connection = "close";

        // The response body accepts writes only while a handler runs. So send the headers, and then write directly to the transport;
        // Kestrel adds nothing and closes the connection.
        await body.StartAsync();
        await output.WriteAsync(json);
    }
}
