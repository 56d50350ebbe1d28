using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>
/// Retries with the same idempotency key after a connection error, 503 or 504. Any other error fails the test, except for the 410 that the
/// retry of an applied release or acknowledgement gets.
/// </summary>
internal sealed class RetryingCaller(Uri address) : IDisposable
{
    private const int MaxAttempts = 30;

    private readonly HttpClient _http = new() { BaseAddress = address, Timeout = TimeSpan.FromMinutes(11) };
    private int _succeeded;

    internal int Succeeded => _succeeded;

    /// <summary>The attempts that had to be retried.</summary>
    internal ConcurrentQueue<string> Failures { get; } = new();

    internal Task<JsonNode> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    internal Task<JsonNode> PostAsync(string path, object body) => SendAsync(HttpMethod.Post, path, body);

    public void Dispose() => _http.Dispose();

    private async Task<JsonNode> SendAsync(HttpMethod method, string path, object? body)
    {
        string key = $"{Guid.NewGuid()}";
        bool endsLease = path.Split('/')[^1] is "release" or "ack";
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            using var request = new HttpRequestMessage(method, $"/v1/{path}")
            {
                Content = body is null ? null : JsonContent.Create(body),
                Headers = { { "Idempotency-Key", key } },
            };
            TimeSpan? pause = null;
            try
            {
                using HttpResponseMessage response = await _http.SendAsync(request);
                string text = await response.Content.ReadAsStringAsync();
                if (response.IsSuccessStatusCode || (endsLease && attempt > 0 && response.StatusCode == HttpStatusCode.Gone))
                {
                    Interlocked.Increment(ref _succeeded);
                    return JsonNode.Parse(text.Length > 0 ? text : "{}")!;
                }

                string failure = $"{path}: {(int)response.StatusCode} {text}";
                Assert.True(response.StatusCode is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout, failure);
                Failures.Enqueue(failure);
                pause = response.Headers.RetryAfter?.Delta;
            }
            catch (HttpRequestException e)
            {
                Failures.Enqueue($"{path}: {e.Message}");
            }

            await Task.Delay(pause ?? TimeSpan.FromSeconds(1), TimeProvider.System);
        }

        throw new TimeoutException($"{MaxAttempts} attempts have failed. {Failures.Last()}");
    }
}
