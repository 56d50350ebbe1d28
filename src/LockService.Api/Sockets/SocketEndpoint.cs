using System.Diagnostics;
using System.Net.WebSockets;
using LockService.Api.Access;
using LockService.Api.Problems;
using LockService.Api.Requests;

namespace LockService.Api.Sockets;

/// <summary>One connection for many operations: every endpoint can be asked through it.</summary>
internal static class SocketEndpoint
{
    internal const string Path = "/v1/socket";

    /// <summary>The subprotocol, which says what messages mean.</summary>
    internal const string Protocol = "lockservice.v1";

    /// <summary>How often an idle connection is asked whether it lives, and how long it may take to answer.</summary>
    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Takes connections. What comes behind this in the pipeline, routes included, also serves the requests that come through them: the same guards, limits,
    /// permissions and handlers. So routing must begin here, and not in front of everything as it would by itself.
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
        app.Use(next =>
            context =>
            {
                NameInPath.Unescape(context);
                return next(context);
            }
        );
    }

    internal static void AddSockets(this WebApplicationBuilder builder) => builder.Services.AddSingleton<RequestPipeline>();

    internal static void MapSocket(this IEndpointRouteBuilder routes) =>
        routes.MapGet(Path, ServeAsync).WithPermission(kind: null).ExcludeFromDescription();

    /// <summary>
    /// A WebSocket with the subprotocol `lockservice.v1`. Each text message is one request, or an array of them:
    /// `{ "id": 1, "post": "/v1/locks/report/acquire", "body": { "ttlMs": 30000 }, "key": "..." }`. `get`, `put` and `delete` work alike; `headers` takes conditions.
    /// Each is answered by `{ "id": 1, "status": 200, "body": { ... } }` as soon as it is ready, in any order, alone or in arrays. `headers` is there if the answer has
    /// some that matter. Events come as one message each, with `event`. `{ "cancel": 1 }` cancels a request, closing the connection all of them.
    /// It is not in the document: no generated client could do anything with it.
    /// </summary>
    private static async Task ServeAsync(
        HttpContext context,
        RequestPipeline pipeline,
        ApiOptions options,
        IHostApplicationLifetime lifetime
    )
    {
        if (!context.WebSockets.IsWebSocketRequest || !context.WebSockets.WebSocketRequestedProtocols.Contains(Protocol))
        {
            throw new ProblemException(
                new ProblemResult(ProblemKind.InvalidRequest, $"This takes WebSockets with the subprotocol '{Protocol}'.")
            );
        }

        using WebSocket socket = await AcceptAsync(context, options.MaxConnections);
        // Each request has a trace of its own. This one would last for days.
        Activity.Current = null;
        // Each request is asked anew who sent it. The connection ends all the same when its key has, so that its client comes again with another one.
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping, context.Caller?.Ended ?? default);
        await new SocketSession(context, socket, pipeline.Next, closing.Token).RunAsync();
    }

    private static async Task<WebSocket> AcceptAsync(HttpContext context, long limit)
    {
        try
        {
            return await context.WebSockets.AcceptWebSocketAsync(Protocol);
        }
        catch (InvalidOperationException)
        {
            // So the server says that it has as many as it may have.
            context.Response.Headers.Upgrade = default;
            context.Response.Headers.Connection = "close";
            throw new ProblemException(new QuotaExceeded("sockets", limit, limit));
        }
    }
}

/// <summary>All that serves a request, from its arrival on.</summary>
internal sealed class RequestPipeline
{
    internal RequestDelegate Next { get; set; } = _ => throw new InvalidOperationException("The pipeline is not built yet.");
}
