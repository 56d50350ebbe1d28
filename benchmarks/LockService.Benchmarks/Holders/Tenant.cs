using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;

namespace LockService.Benchmarks.Holders;

/// <summary>A client with an address of its own, so that the service gives it its own share. Thread-safe.</summary>
internal sealed class Tenant(Uri service, int maxConnections) : IDisposable
{
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { ConnectCallback = ConnectAsync, MaxConnectionsPerServer = maxConnections }
    )
    {
        BaseAddress = new Uri(service, "/v1/"),
    };

    private long _calls;
    private long _failures;

    /// <summary>The percentage of the calls so far that got a 429 or a 5xx.</summary>
    internal double FailedPercent => 100.0 * Interlocked.Read(ref _failures) / Interlocked.Read(ref _calls);

    /// <summary>Sends a request once.</summary>
    /// <returns>The response's body; null after a 429 or a 5xx, and a pause like that of a library.</returns>
    /// <exception cref="HttpRequestException">The request is invalid.</exception>
    internal async Task<JsonNode?> TryPostAsync(string path, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.PostAsync(new Uri(path, UriKind.Relative), body);
        Interlocked.Increment(ref _calls);
        if (response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError)
        {
            Interlocked.Increment(ref _failures);
            await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(750, 1250)), TimeProvider.System);
            return null;
        }

        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
    }

    /// <summary>Sends a request until it succeeds.</summary>
    internal async Task<JsonNode> PostAsync(string path, string json)
    {
        JsonNode? result = null;
        while (result is null)
        {
            result = await TryPostAsync(path, json);
        }

        return result;
    }

    public void Dispose() => _http.Dispose();

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(IPEndPoint.Parse("127.0.0.2:0"));
        await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
