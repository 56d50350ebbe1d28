using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Benchmarks.Load;

/// <summary>Calls the service with <see cref="HttpClient"/>, for requests whose cost in the load generator does not matter.</summary>
internal static class ServiceApi
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    /// <summary>Sends a request and returns the response body, or null if the body is empty.</summary>
    /// <param name="service">The instance.</param>
    /// <param name="method">The HTTP method.</param>
    /// <param name="path">The path and query.</param>
    /// <param name="json">The request body, if any.</param>
    /// <param name="key">The idempotency key, if any.</param>
    /// <exception cref="HttpRequestException">The status is not 2xx.</exception>
    /// <exception cref="OperationCanceledException">There was no response within 30 s.</exception>
    internal static async Task<JsonNode?> CallAsync(
        this ServiceProcess service,
        HttpMethod method,
        string path,
        string? json = null,
        string? key = null
    )
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        if (key is not null)
        {
            request.Headers.Add("Idempotency-Key", key);
        }

        using var timeout = new CancellationTokenSource(s_timeout, TimeProvider.System);
        using HttpResponseMessage response = await service.Http.SendAsync(request, timeout.Token);
        string body = await response.Content.ReadAsStringAsync(timeout.Token);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"{method} {path}: {(int)response.StatusCode} {body}", inner: null, response.StatusCode);
        }

        return body.Length == 0 ? null : JsonNode.Parse(body);
    }

    /// <summary>The sum of all series of a Prometheus metric, or 0 if it has none.</summary>
    internal static async Task<double> MetricAsync(this ServiceProcess service, string name)
    {
        string metrics = await service.Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        return metrics
            .Split('\n')
            .Where(line => line.StartsWith(name + "{", StringComparison.Ordinal))
            .Sum(line => double.Parse(line[(line.LastIndexOf('}') + 2)..].Split(' ')[0], CultureInfo.InvariantCulture));
    }
}
