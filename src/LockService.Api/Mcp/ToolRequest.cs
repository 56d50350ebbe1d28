using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using LockService.Api.Configuration;
using LockService.Api.Requests;
using LockService.Api.Sockets;
using LockService.Contracts;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace LockService.Api.Mcp;

/// <summary>The request of the API that carries out one call of a tool. It takes the way of all others: the same permissions, limits, checks and logs.</summary>
/// <param name="method">Its method.</param>
/// <param name="path">Its path.</param>
internal sealed class ToolRequest(string method, string path)
{
    internal string Path { get; set; } = path;

    internal QueryBuilder Query { get; } = [];

    internal IHeaderDictionary Headers { get; } = new HeaderDictionary();

    /// <summary>The body, unless there is a <see cref="Text"/>. A GET has none.</summary>
    internal JsonObject Body { get; } = [];

    internal string? Text { get; set; }

    internal bool IsRead => HttpMethods.IsGet(method);

    /// <summary>Has it served for the caller of another request, which is the one that called the tool.</summary>
    /// <param name="pipeline">What serves it.</param>
    /// <param name="call">That other request. If its client disconnects, so does this one.</param>
    internal async Task<ToolAnswer> SendAsync(RequestPipeline pipeline, HttpContext call)
    {
        Headers.Host = call.Request.Headers.Host;
        Headers.Authorization = call.Request.Headers.Authorization;
        Headers[WaitPreference.Header] = call.Request.Headers[WaitPreference.Header];
        Headers.TraceParent = Activity.Current?.Id ?? call.Request.Headers.TraceParent;
        Headers["X-Request-Id"] = call.TraceIdentifier;
        byte[] body = IsRead ? [] : Encoding.UTF8.GetBytes(Text ?? Body.ToJsonString());
        Headers.ContentType = AnyBody.IsJson(body) ? "application/json" : "text/plain; charset=utf-8";
        string query = Query.ToQueryString().Value!;
        var answer = new AnswerHead(call.Response);
        using var answered = new MemoryStream();
        FeatureCollection features = SocketSession.ConnectionOf(call.Features);
        features.Set(call.Features.Get<IHttpRequestLifetimeFeature>());
        features.Set<IHttpRequestFeature>(
            new HttpRequestFeature
            {
                Protocol = HttpProtocol.Http11,
                Scheme = call.Request.Scheme,
                Method = method,
                Path = PathString.FromUriComponent(Path).Value!,
                QueryString = query,
                RawTarget = Path + query,
                Headers = Headers,
                Body = new MemoryStream(body),
            }
        );
        features.Set<IHttpResponseFeature>(answer);
        features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(answered));
        await pipeline.Next(new DefaultHttpContext(features) { RequestServices = call.RequestServices });
        await answer.StartAsync();
        call.RequestAborted.ThrowIfCancellationRequested();
        return new ToolAnswer(answer.StatusCode, answer.Headers, answered.ToArray());
    }

    /// <summary>Headers that are set when an answer starts. Here that is when it is complete.</summary>
    /// <param name="call">The answer of which it becomes a part. What is to be released afterwards is released with that.</param>
    private sealed class AnswerHead(HttpResponse call) : HttpResponseFeature
    {
        private readonly Stack<(Func<object, Task> Callback, object State)> _starting = new();

        public override void OnStarting(Func<object, Task> callback, object state) => _starting.Push((callback, state));

        public override void OnCompleted(Func<object, Task> callback, object state) => call.OnCompleted(callback, state);

        internal async Task StartAsync()
        {
            while (_starting.TryPop(out (Func<object, Task> Callback, object State) next))
            {
                await next.Callback(next.State);
            }
        }
    }
}

/// <summary>What the API answered.</summary>
internal sealed record ToolAnswer(int Status, IHeaderDictionary Headers, byte[] Body)
{
    /// <summary>Clients read what is nested as deeply as other messages here, and the protocol puts two objects around an answer.</summary>
    private const int MaxDepth = ContractJson.MaxDepth - 2;

    internal bool IsError => Status >= StatusCodes.Status400BadRequest;

    /// <summary>The answer as one object, with what its headers say that matters to agents.</summary>
    internal JsonObject ToJson()
    {
        // A note is anything that somebody has put there, and not an answer of the service's own.
        bool isNote = Headers.TryGetValue(BodyAnswer.VersionHeader, out StringValues version);
        JsonObject json =
            Body.Length == 0 && !isNote ? []
            : isNote || !AnyBody.IsJson(Body, MaxDepth) ? new JsonObject { ["text"] = Encoding.UTF8.GetString(Body) }
            : JsonNode.Parse(Body)!.AsObject();
        if (isNote)
        {
            json["version"] = long.Parse(version!, CultureInfo.InvariantCulture);
        }

        if (Headers.ETag.Count > 0)
        {
            json["etag"] = Headers.ETag.ToString().Trim('"');
        }

        if (Headers.ContainsKey(IdempotencyKey.ReplayedHeader))
        {
            json["replayed"] = true;
        }

        return json;
    }
}
