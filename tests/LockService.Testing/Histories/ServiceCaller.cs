using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace LockService.Testing.Histories;

/// <summary>
/// An HTTP client for several instances that tolerates broken connections and timeouts, and moves to the next instance if it cannot
/// connect. It collects responses that violate the API contract in <see cref="Unexpected"/>.
/// </summary>
/// <param name="instances">One HTTP client per instance.</param>
public sealed class ServiceCaller(IReadOnlyList<HttpClient> instances)
{
    /// <summary>The request timeout, in addition to any wait that the request asks for.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan s_connectPause = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentQueue<string> _unexpected = new();
    private long _operations;

    /// <summary>The number of instances.</summary>
    public int Count => instances.Count;

    /// <summary>The number of commands sent so far, excluding retries.</summary>
    public long Operations => Interlocked.Read(ref _operations);

    /// <summary>One message per response that violated the API contract.</summary>
    public IReadOnlyList<string> Unexpected => [.. _unexpected];

    /// <summary>Sends one POST request, without retrying it.</summary>
    /// <param name="instance">The index of the instance to try first, modulo the number of instances.</param>
    /// <param name="path">The request path.</param>
    /// <param name="body">The body, which is serialized as JSON.</param>
    /// <param name="key">The idempotency key; null for none.</param>
    /// <param name="wait">How long the request asks the service to wait. It extends the timeout.</param>
    /// <param name="hangUp">Disconnects the request.</param>
    /// <returns>The response, or null if none arrived.</returns>
    public Task<Reply?> PostAsync(
        int instance,
        string path,
        object body,
        string? key = null,
        TimeSpan wait = default,
        CancellationToken hangUp = default
    ) => SendOnceAsync(instance, new ServiceCommand(HttpMethod.Post, path, body), key, wait, hangUp);

    /// <summary>Sends one request of any method, without retrying it.</summary>
    /// <returns>The response, or null if none arrived.</returns>
    public Task<Reply?> SendOnceAsync(
        int instance,
        ServiceCommand command,
        string? key = null,
        TimeSpan wait = default,
        CancellationToken hangUp = default
    )
    {
        Interlocked.Increment(ref _operations);
        return SendAsync(instance, () => command.ToRequest(key), wait, hangUp);
    }

    /// <summary>Retries a POST request with its idempotency key. The retry is not counted in <see cref="Operations"/>.</summary>
    /// <returns>The response, or null if none arrived.</returns>
    public Task<Reply?> RepeatAsync(int instance, string path, object body, string key, TimeSpan wait = default) =>
        SendAsync(instance, () => new ServiceCommand(HttpMethod.Post, path, body).ToRequest(key), wait, CancellationToken.None);

    /// <summary>Sends one GET request.</summary>
    /// <returns>The response, or null if none arrived.</returns>
    public Task<Reply?> GetAsync(int instance, string path, TimeSpan wait = default, HttpCondition? condition = null) =>
        SendAsync(
            instance,
            () => new ServiceCommand(HttpMethod.Get, path, Body: null, condition).ToRequest(key: null),
            wait,
            CancellationToken.None
        );

    /// <summary>Sends a command with an idempotency key, and retries it at the other instances until its outcome is known.</summary>
    /// <param name="instance">The index of the instance to try first, modulo the number of instances.</param>
    /// <param name="path">The request path.</param>
    /// <param name="body">The body, which is serialized as JSON.</param>
    /// <param name="key">The idempotency key.</param>
    /// <param name="giveUp">Stops the retries, which may leave the outcome unknown.</param>
    /// <param name="method">The HTTP method. Default: POST.</param>
    /// <param name="wait">How long the request asks the service to wait. It extends the timeout.</param>
    public Task<SettledReply> SettleAsync(
        int instance,
        string path,
        object body,
        string key,
        CancellationToken giveUp,
        HttpMethod? method = null,
        TimeSpan wait = default
    ) => SettleAsync(instance, new ServiceCommand(method ?? HttpMethod.Post, path, body), key, giveUp, wait);

    /// <inheritdoc cref="SettleAsync(int, string, object, string, CancellationToken, HttpMethod, TimeSpan)"/>
    public async Task<SettledReply> SettleAsync(
        int instance,
        ServiceCommand command,
        string key,
        CancellationToken giveUp,
        TimeSpan wait = default
    )
    {
        Interlocked.Increment(ref _operations);
        Task<Reply?> SendOnceAsync() => SendAsync(instance, () => command.ToRequest(key), wait, CancellationToken.None);
        Reply? reply = await SendOnceAsync();
        bool wasOpen = IsOpen(reply);
        while (reply is null || NeedsRepetition(reply))
        {
            if (giveUp.IsCancellationRequested)
            {
                // If no attempt had an unknown outcome, the last rejection proves that the command was not applied.
                return new SettledReply(wasOpen ? null : reply, wasOpen);
            }

            await PauseAsync(10, 200);
            instance++;
            reply = await SendOnceAsync();
            wasOpen |= IsOpen(reply);
        }

        return new SettledReply(reply, wasOpen);
    }

    /// <summary>
    /// Classifies a response. An unexpected response is recorded in <see cref="Unexpected"/> and counts as an unknown outcome.
    /// </summary>
    /// <param name="reply">The response, or null if none arrived.</param>
    /// <param name="call">Describes the request in the message for an unexpected response.</param>
    /// <param name="refusals">The status codes that may reject this request, besides 408, 503 and <c>429 overloaded</c>.</param>
    public CallOutcome Judge(Reply? reply, object call, params ReadOnlySpan<int> refusals)
    {
        switch (reply?.Status)
        {
            case null or HttpStatusCode.GatewayTimeout:
                return CallOutcome.Unknown;
            case HttpStatusCode.NoContent:
            case HttpStatusCode.OK or HttpStatusCode.Created when reply.Body.ValueKind == JsonValueKind.Object:
                return CallOutcome.Done;
            // 408 means that a stalled link delayed the request body, so the request was not executed.
            case HttpStatusCode.ServiceUnavailable or HttpStatusCode.RequestTimeout:
                return CallOutcome.Rejected;
            case { } status when refusals.Contains((int)status) || IsOverloaded(reply):
                return CallOutcome.Rejected;
            default:
                Report($"{call} returned {reply}");
                return CallOutcome.Unknown;
        }
    }

    /// <summary>Adds a message to <see cref="Unexpected"/>.</summary>
    public void Report(string sentence) => _unexpected.Enqueue(sentence);

    /// <summary>Whether a command with an idempotency key should be retried after this response.</summary>
    public static bool NeedsRepetition(Reply reply) =>
        reply.Status is HttpStatusCode.GatewayTimeout or HttpStatusCode.ServiceUnavailable or HttpStatusCode.RequestTimeout
        || IsOverloaded(reply)
        || reply.Code == "idempotency-in-progress";

    /// <summary>Waits for a random time.</summary>
    /// <param name="leastMs">The minimum, in milliseconds.</param>
    /// <param name="mostMs">The maximum, in milliseconds.</param>
    public static Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(leastMs, mostMs)), TimeProvider.System);

    private static bool IsOpen(Reply? reply) => reply is null or { Status: HttpStatusCode.GatewayTimeout };

    /// <summary>
    /// Whether load shedding rejected the request. A fault run can cause that, because it has more clients than one instance serves
    /// concurrently from one address.
    /// </summary>
    private static bool IsOverloaded(Reply reply) => reply is { Status: HttpStatusCode.TooManyRequests, Code: "overloaded" };

    /// <summary>Whether the request only extends or ends a lease, so that an overloaded instance must still serve it.</summary>
    private static bool BypassesLoadShedding(HttpRequestMessage request) =>
        request.RequestUri!.Segments is [.., "renew" or "release" or "ack" or "nack" or "extend" or "resign" or "leave"]
        || (request.Method == HttpMethod.Put && request.RequestUri.Segments is [_, _, "once/", _]);

    private async Task<Reply?> SendAsync(int instance, Func<HttpRequestMessage> create, TimeSpan wait, CancellationToken hangUp)
    {
        using var late = new CancellationTokenSource(wait + s_timeout, TimeProvider.System);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(late.Token, hangUp);
        try
        {
            while (true)
            {
                try
                {
                    using HttpRequestMessage request = create();
                    using HttpResponseMessage response = await instances[instance++ % instances.Count].SendAsync(request, end.Token);
                    Reply reply = Reply.Parse(response.StatusCode, await response.Content.ReadAsByteArrayAsync(end.Token));
                    if (IsOverloaded(reply) && BypassesLoadShedding(request))
                    {
                        Report($"{request.Method} {request.RequestUri} returned {reply}");
                    }

                    return reply with
                    {
                        Version = response.Headers.ETag is { } tag ? long.Parse(tag.Tag.Trim('"'), CultureInfo.InvariantCulture) : null,
                        ConfigVersion = response.Headers.TryGetValues("X-Config-Version", out IEnumerable<string>? version)
                            ? long.Parse(version.Single(), CultureInfo.InvariantCulture)
                            : null,
                    };
                }
                catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConnectionError)
                {
                    // The connect failed, so nothing was sent and it is safe to try the next instance.
                    await Task.Delay(s_connectPause, TimeProvider.System, end.Token);
                }
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            // All of these leave the outcome unknown. HttpClient can throw a bare SocketException if the connection is reset while it is
            // being established.
            return null;
        }
    }
}

/// <summary>The result of a command that was retried with its idempotency key.</summary>
/// <param name="Reply">The last response, or null if the outcome is still unknown.</param>
/// <param name="WasOpen">Whether any attempt had an unknown outcome (no response, or 504).</param>
public sealed record SettledReply(Reply? Reply, bool WasOpen)
{
    /// <summary>
    /// For a command that ends a lease: whether the retry found the lease ended after an attempt with an unknown outcome. Such a command
    /// has no idempotency record, so either that attempt was applied or the lease ended in another way.
    /// </summary>
    public bool MayHaveEndedLease => WasOpen && Reply?.Status == HttpStatusCode.Gone;

    /// <summary>The response to a command that ends a lease, or null if it is unknown whether the command was applied.</summary>
    public Reply? LeaseEndReply => MayHaveEndedLease ? null : Reply;
}
