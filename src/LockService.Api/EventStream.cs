using System.Buffers;
using System.Reflection;
using System.Text;
using LockService.Recipes;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;

namespace LockService.Api;

/// <summary>
/// An answer of server-sent events that ends when the client disconnects, the instance shuts down, or nothing more can come. A comment every
/// 15 s keeps proxies from closing it, and notices clients that have gone.
/// </summary>
/// <param name="source">Where the events come from; disposed at the end.</param>
/// <param name="next">
/// Waits for the next events, for the time given at most: none if nothing happened, null if nothing more will come. It may throw
/// <see cref="StoreUnavailableException"/>, and is then asked again.
/// </param>
internal sealed class EventStream(IDisposable source, Func<TimeSpan, CancellationToken, Task<IReadOnlyList<SentEvent>?>> next)
    : IResult,
        IEndpointMetadataProvider
{
    internal const string ContentType = "text/event-stream";

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(15);

    /// <summary>Between attempts to find out what was missed: a refusal may come at once, again and again.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    public async Task ExecuteAsync(HttpContext httpContext)
    {
        using IDisposable open = source;
        HttpResponse response = httpContext.Response;
        TimeProvider clock = httpContext.RequestServices.GetRequiredService<TimeProvider>();
        httpContext.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        response.ContentType = ContentType;
        response.Headers["X-Accel-Buffering"] = "no";
        if (HttpMethods.IsHead(httpContext.Request.Method))
        {
            return;
        }

        // Clients that lose the connection come again after a second.
        response.BodyWriter.Write("retry: 1000\n\n"u8);
        await response.BodyWriter.FlushAsync(httpContext.RequestAborted);
        try
        {
            while (await ReadAsync(clock, httpContext.RequestAborted) is { } events)
            {
                foreach (SentEvent one in events)
                {
                    Write(response.BodyWriter, one);
                }

                if (events.Count == 0)
                {
                    response.BodyWriter.Write(":\n\n"u8);
                }

                await response.BodyWriter.FlushAsync(httpContext.RequestAborted);
            }
        }
        catch (DrainingException)
        {
            // The client comes again, to another instance.
        }
    }

    public static void PopulateMetadata(MethodInfo method, EndpointBuilder builder) =>
        builder.Metadata.Add(new ProducesResponseTypeMetadata(StatusCodes.Status200OK, typeof(string), [ContentType]));

    /// <summary>While ZooKeeper is away there are no events, and what was missed is found out when it is back.</summary>
    private async Task<IReadOnlyList<SentEvent>?> ReadAsync(TimeProvider clock, CancellationToken cancellation)
    {
        try
        {
            return await next(s_heartbeat, cancellation);
        }
        catch (StoreUnavailableException)
        {
            await Task.Delay(s_retryPause, clock, cancellation);
            return [];
        }
    }

    private static void Write(IBufferWriter<byte> body, SentEvent one)
    {
        // The end of a line would end the data. In JSON there are such only between its parts, where a caller has written them.
        one.Data.AsSpan().Replace((byte)'\n', (byte)' ');
        one.Data.AsSpan().Replace((byte)'\r', (byte)' ');
        body.Write(Encoding.ASCII.GetBytes($"event: {one.Type}\nid: {one.Id}\ndata: "));
        body.Write(one.Data);
        body.Write("\n\n"u8);
    }
}

/// <summary>One event as a client gets it.</summary>
/// <param name="Type">What happened, in one word.</param>
/// <param name="Id">The place in the stream, so that a client can go on from there later.</param>
/// <param name="Data">JSON.</param>
internal readonly record struct SentEvent(string Type, string Id, byte[] Data);
