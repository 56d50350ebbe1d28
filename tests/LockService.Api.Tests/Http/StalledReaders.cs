using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using LockService.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace LockService.Api.Tests.Http;

/// <summary>
/// Clients that do not read their responses. Each body goes into a pipe that pauses its writer as Kestrel's does. With a real socket, the
/// kernel's buffers would take megabytes first.
/// </summary>
internal sealed class StalledReaders : IStartupFilter, IDisposable
{
    internal const int BufferBytes = 64 * 1024;

    private const string Header = "Stalled-Reader";

    private readonly ConcurrentDictionary<string, (Pipe Body, IPAddress Address)> _readers = [];

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(RedirectBodyAsync));

    public void Dispose()
    {
        foreach ((Pipe body, _) in _readers.Values)
        {
            body.Reader.Complete();
        }
    }

    /// <summary>Sends a request, and waits until its response has filled the buffer.</summary>
    /// <param name="service">A service that has this filter.</param>
    /// <param name="send">Sends the request.</param>
    /// <param name="address">The client's address, as the service sees it.</param>
    /// <returns>The number of buffered bytes.</returns>
    internal async Task<long> StallAsync(InProcessService service, Func<Caller, Task> send, string address)
    {
        string id = $"{Guid.NewGuid()}";
        var body = new Pipe(new PipeOptions(pauseWriterThreshold: BufferBytes, useSynchronizationContext: false));
        _readers[id] = (body, IPAddress.Parse(address));

        // The real client gets no body, and fails when the test ends.
        _ = Record.ExceptionAsync(() => send(new Caller(service.Http, (Header, id)))).AsTask();
        long bytes = 0;
        await Eventually.TrueAsync("the response fills the buffer", () =>
        {
            if (body.Reader.TryRead(out ReadResult read))
            {
                bytes = read.Buffer.Length;
                body.Reader.AdvanceTo(read.Buffer.Start);
            }

            return bytes >= BufferBytes;
        });
        return bytes;
    }

    private Task RedirectBodyAsync(HttpContext context, RequestDelegate next)
    {
        if (_readers.TryGetValue($"{context.Request.Headers[Header]}", out (Pipe Body, IPAddress Address) reader))
        {
            context.Connection.RemoteIpAddress = reader.Address;
            context.Features.Set<IHttpResponseBodyFeature>(new PipeBody(reader.Body.Writer));
        }

        return next(context);
    }

    private sealed class PipeBody(PipeWriter writer) : StreamResponseBodyFeature(writer.AsStream()), IHttpResponseBodyFeature
    {
        PipeWriter IHttpResponseBodyFeature.Writer => writer;
    }
}
