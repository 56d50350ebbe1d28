using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace LockService.Api.Responses;

/// <summary>
/// A response inside the body of another response, which has already started with <see cref="Heartbeats"/>. It consists of one line of
/// JSON, such as <c>{"status":409,"headers":{"retry-after":"1"}}</c>, and the unchanged body. The first access to the body writes that
/// line.
/// </summary>
internal sealed class ResponseAfterHeartbeats(IHttpResponseFeature outer, IHttpResponseBodyFeature outerBody)
    : HttpResponseFeature,
        IHttpResponseBodyFeature
{
    private bool _hasStarted;

    public override bool HasStarted => _hasStarted;

    public Stream Stream => Start().Stream;

    public PipeWriter Writer => Start().Writer;

    public override void OnCompleted(Func<object, Task> callback, object state) => outer.OnCompleted(callback, state);

    public void DisableBuffering() => outerBody.DisableBuffering();

    public Task StartAsync(CancellationToken cancellationToken = default) => Start().StartAsync(cancellationToken);

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        Start().SendFileAsync(path, offset, count, cancellationToken);

    public Task CompleteAsync() => Start().CompleteAsync();

    private IHttpResponseBodyFeature Start()
    {
        if (_hasStarted)
        {
            return outerBody;
        }

        _hasStarted = true;
        using var json = new Utf8JsonWriter(outerBody.Writer);
        json.WriteStartObject();
        json.WriteNumber("status", StatusCode);
        json.WriteStartObject("headers");
        foreach ((string name, StringValues value) in Headers)
        {
            json.WriteString(name.ToLowerInvariant(), value.ToString());
        }

        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        outerBody.Writer.Write("\n"u8);
        return outerBody;
    }
}
