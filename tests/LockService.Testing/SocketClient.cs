using System.Collections.Concurrent;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace LockService.Testing;

/// <summary>
/// A client for the service's WebSocket endpoint. It is also an <see cref="HttpMessageHandler"/>, so that HTTP tests can run over the
/// WebSocket.
/// </summary>
public sealed class SocketClient : HttpMessageHandler
{
    /// <summary>The keep-alive ping interval, which is also the timeout for the pong.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(15);

    private readonly ClientWebSocket _socket = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<JsonElement>> _asked = new();
    private Task _receiving = Task.CompletedTask;
    private long _last;

    /// <summary>Received messages that are not the response to a pending request, such as events.</summary>
    public ConcurrentQueue<JsonObject> Others { get; } = new();

    /// <summary>Completes when the connection has closed or broken.</summary>
    public Task Ended => _receiving;

    /// <summary>The close status that the service sent, or null.</summary>
    public WebSocketCloseStatus? CloseStatus => _socket.CloseStatus;

    /// <summary>Opens a connection.</summary>
    /// <exception cref="WebSocketException">The service is unreachable or rejected the connection.</exception>
    public static async Task<SocketClient> ConnectAsync(
        Uri service,
        CancellationToken cancellationToken = default,
        params (string Name, string Value)[] headers
    )
    {
        ArgumentNullException.ThrowIfNull(service);
        ArgumentNullException.ThrowIfNull(headers);
        var client = new SocketClient();
        client._socket.Options.AddSubProtocol("lockservice.v1");
        (client._socket.Options.KeepAliveInterval, client._socket.Options.KeepAliveTimeout) = (s_pingInterval, s_pingInterval);
        foreach ((string name, string value) in headers)
        {
            client._socket.Options.SetRequestHeader(name, value);
        }

        try
        {
            await client._socket.ConnectAsync(
                new UriBuilder(service) { Scheme = "ws", Path = $"{service.AbsolutePath.TrimEnd('/')}/v1/socket" }.Uri,
                cancellationToken
            );
        }
        catch
        {
            client.Dispose();
            throw;
        }

        client._receiving = client.ReceiveAsync();
        return client;
    }

    /// <summary>Sends a raw text message.</summary>
    public async Task SendAsync(string message)
    {
        await _turn.WaitAsync();
        try
        {
            await _socket.SendAsync(Encoding.UTF8.GetBytes(message), WebSocketMessageType.Text, endOfMessage: true, CancellationToken.None);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Adds an id to a JSON request, sends it, and returns the response.</summary>
    public async Task<JsonObject> AskAsync(string request)
    {
        ArgumentNullException.ThrowIfNull(request);
        return JsonObject.Create(await AskAsync(request[1..], CancellationToken.None))!;
    }

    /// <summary>Sends a close frame, and keeps receiving.</summary>
    public Task CloseAsync() => _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);

    /// <summary>Aborts the connection without a close frame.</summary>
    public void Cut() => _socket.Abort();

    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        var headers = new JsonObject();
        foreach (
            (string name, IEnumerable<string> values) in request.Headers.Concat(
                request.Content?.Headers ?? Enumerable.Empty<KeyValuePair<string, IEnumerable<string>>>()
            )
        )
        {
            if (name is not ("Content-Length" or "Host"))
            {
                headers[name] = string.Join(", ", values);
            }
        }

        string body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        string target = JsonSerializer.Serialize(
            request.RequestUri!.OriginalString[request.RequestUri.GetLeftPart(UriPartial.Authority).Length..]
        );
        try
        {
            return ToResponse(
                await AskAsync(
                    $"\"{request.Method.Method.ToLowerInvariant()}\":{target},\"headers\":{headers.ToJsonString()}{(body.Length > 0 ? ",\"body\":" : "")}{body}}}",
                    cancellationToken
                )
            );
        }
        catch (Exception e) when (e is WebSocketException or ObjectDisposedException)
        {
            throw new IOException("The WebSocket is closed.", e);
        }
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        _socket.Dispose();
        _turn.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>
    /// Converts a WebSocket response to an HTTP response, restoring the default headers that the WebSocket protocol omits.
    /// </summary>
    private static HttpResponseMessage ToResponse(JsonElement answer)
    {
        int status = answer.GetProperty("status").GetInt32();
        string body =
            answer.TryGetProperty("body", out JsonElement json) ? json.GetRawText()
            : answer.TryGetProperty("text", out JsonElement text) ? text.GetString()!
            : "";
        var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(body) };
        response.Headers.TryAddWithoutValidation("Cache-Control", "no-store");
        response.Content.Headers.Remove("Content-Type");
        response.Content.Headers.TryAddWithoutValidation(
            "Content-Type",
            status < 400 ? "application/json; charset=utf-8" : "application/problem+json"
        );
        foreach (
            JsonProperty header in answer.TryGetProperty("headers", out JsonElement headers)
                ? [.. headers.EnumerateObject()]
                : Array.Empty<JsonProperty>()
        )
        {
            if (!response.Headers.TryAddWithoutValidation(header.Name, header.Value.GetString()))
            {
                response.Content.Headers.TryAddWithoutValidation(header.Name, header.Value.GetString());
            }
        }

        return response;
    }

    /// <param name="members">The JSON request without its opening brace, so that the id can be prepended.</param>
    /// <param name="cancellationToken">Sends a cancel message for the request.</param>
    private async Task<JsonElement> AskAsync(string members, CancellationToken cancellationToken)
    {
        long id = Interlocked.Increment(ref _last);
        var answer = new TaskCompletionSource<JsonElement>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked[id] = answer;
        try
        {
            await SendAsync($"{{\"id\":{id},{members}").WaitAsync(cancellationToken);
            return await answer.Task.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            _ = SendAsync($$"""{"cancel":{{id}}}""");
            throw;
        }
    }

    private async Task ReceiveAsync()
    {
        byte[] buffer = new byte[64 * 1024];
        using var message = new MemoryStream();
        try
        {
            while (true)
            {
                WebSocketReceiveResult received = await _socket.ReceiveAsync(buffer, CancellationToken.None);
                if (received.MessageType == WebSocketMessageType.Close)
                {
                    await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
                    break;
                }

                message.Write(buffer, 0, received.Count);
                if (received.EndOfMessage)
                {
                    OnMessage(JsonElement.Parse(message.ToArray()));
                    message.SetLength(0);
                }
            }
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The connection broke. The pending requests are failed below.
        }

        foreach (TaskCompletionSource<JsonElement> open in _asked.Values)
        {
            open.TrySetException(new IOException("The WebSocket closed before the response arrived."));
        }
    }

    private void OnMessage(JsonElement message)
    {
        foreach (JsonElement one in message.ValueKind == JsonValueKind.Array ? [.. message.EnumerateArray()] : new[] { message })
        {
            JsonElement id = one.GetProperty("id");
            if (
                !one.TryGetProperty("event", out _)
                && id.ValueKind == JsonValueKind.Number
                && _asked.TryRemove(id.GetInt64(), out TaskCompletionSource<JsonElement>? answer)
            )
            {
                answer.SetResult(one);
            }
            else
            {
                Others.Enqueue(JsonObject.Create(one)!);
            }
        }
    }
}
