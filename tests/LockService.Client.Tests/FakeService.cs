using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using LockService.Contracts;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace LockService.Client.Tests;

/// <summary>An HTTP handler that records requests and responds as the test decides.</summary>
internal sealed class FakeService : HttpMessageHandler
{
    internal Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> Next { get; set; } = null!;

    internal ConcurrentQueue<Uri> Addresses { get; } = new();

    internal static HttpResponseMessage Ok<T>(T body) => new() { Content = JsonContent.Create(body, ContractJson.Of<T>()) };

    internal static HttpResponseMessage Error(HttpStatusCode status, string code, long? retryAfterMs = null)
    {
        var problem = new Problem
        {
            Status = (int)status,
            Code = code,
            RetryAfterMs = retryAfterMs,
        };
        return new(status)
        {
            Content = JsonContent.Create(problem, ContractJson.Of<Problem>(), new MediaTypeHeaderValue("application/problem+json")),
        };
    }

    /// <summary>Reads the body, as a real connection does. Only then does the client count the request as sent.</summary>
    internal static void Receive(HttpRequestMessage request) => _ = request.Content?.CopyToAsync(Stream.Null);

    internal static async Task<HttpResponseMessage> HangAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellationToken);
        throw new InvalidOperationException();
    }

    /// <summary>Creates a client. Only a test about the retry timeout should shorten it, because it also limits each attempt.</summary>
    internal LockServiceClient NewClient(string url = "http://service", ILogger<LockServiceClient>? logger = null, int retrySeconds = 30) =>
        new(
            new LockServiceOptions
            {
                Url = new Uri(url),
                Handler = this,
                RetryTimeout = TimeSpan.FromSeconds(retrySeconds),
            },
            logger ?? NullLogger<LockServiceClient>.Instance
        );

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Addresses.Enqueue(request.RequestUri!);
        return Next(request, cancellationToken);
    }
}
