using System.Diagnostics;
using System.Net.WebSockets;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Telemetry;
using Microsoft.Extensions.Options;

namespace LockService.Api.Sockets;

/// <summary>The WebSocket endpoint, which multiplexes requests to all other endpoints over one connection.</summary>
internal static class SocketEndpoint
{
    internal const string Path = "/v1/socket";

    /// <summary>The WebSocket subprotocol, which identifies the message format.</summary>
    internal const string Protocol = "lockservice.v1";

    /// <summary>The interval between pings, and the timeout for the pong.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Adds WebSocket support and captures the rest of the pipeline, so that tunnelled requests pass through the same routing, limits,
    /// permissions and handlers. Routing is added explicitly here; by default it would come first and be missing from the captured
    /// pipeline.
    /// </summary>
    internal static void UseSockets(this WebApplication app)
    {
        app.UseWebSockets(new WebSocketOptions { KeepAliveInterval = s_pingInterval, KeepAliveTimeout = s_pingInterval });
        RequestPipeline pipeline = app.Services.GetRequiredService<RequestPipeline>();
        app.Use(next =>
        {
            pipeline.Next = next;
            return next;
        });
        app.UseRouting();
    }

    internal static void AddSockets(this WebApplicationBuilder builder) => builder.Services.AddSingleton<RequestPipeline>();

    internal static void MapSocket(this IEndpointRouteBuilder routes) =>
        routes.MapGet(Path, ServeAsync).WithPermission(kind: null).ExcludeFromDescription();

    /// <summary>
    /// Serves a WebSocket with the subprotocol <c>lockservice.v1</c>. Each text message is one request or an array of requests, such as
    /// <c>{ "id": 1, "post": "/v1/locks/report/acquire", "body": { "ttlMs": 30000 } }</c>. Responses such as <c>{ "id": 1, "status": 200,
    /// "body": { ... } }</c> are sent as they complete, in any order, singly or in arrays. <c>{ "cancel": 1 }</c> cancels one request, and
    /// closing the connection cancels all. The endpoint is not in the OpenAPI document, because generated clients could not use it.
    /// </summary>
    private static async Task ServeAsync(
        HttpContext context,
        RequestPipeline pipeline,
        IOptions<ServerOptions> options,
        IHostApplicationLifetime lifetime
    )
    {
        if (!context.WebSockets.IsWebSocketRequest || !context.WebSockets.WebSocketRequestedProtocols.Contains(Protocol))
        {
            throw new ProblemException(
                new ProblemResult(ProblemKind.InvalidRequest, $"This endpoint requires a WebSocket with the subprotocol '{Protocol}'.")
            );
        }

        using WebSocket socket = await AcceptAsync(context, options.Value.MaxConnections);
        // Each tunnelled request gets its own trace, because the connection's trace could last for days.
        Activity.Current = null;
        // Each request is authenticated separately. Still close the connection when its credential ends, so that the client reconnects with
        // a new one.
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping, context.Caller?.Ended ?? default);
        await new SocketSession(context, socket, request => pipeline.InvokeAsync(request, "websocket"), closing.Token).RunAsync();
    }

    private static async Task<WebSocket> AcceptAsync(HttpContext context, long limit)
    {
        try
        {
            return await context.WebSockets.AcceptWebSocketAsync(Protocol);
        }
        catch (InvalidOperationException)
        {
            // Kestrel throws this when its limit on upgraded connections is reached.
            context.Response.Headers.Upgrade = default;
            context.Response.Headers.Connection = "close";
            throw new ProblemException(new QuotaExceeded("sockets", limit, limit, "LockService:MaxConnections"));
        }
    }
}

/// <summary>The middleware pipeline from routing onwards, for requests that are tunnelled through a WebSocket or an MCP call.</summary>
internal sealed class RequestPipeline(TunnelTelemetry telemetry)
{
    internal RequestDelegate Next { private get; set; } = _ => throw new InvalidOperationException("The pipeline is not built yet.");

    internal Task InvokeAsync(HttpContext context, string protocol) => telemetry.InvokeAsync(context, protocol, Next);
}
