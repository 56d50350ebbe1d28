using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Sockets;

/// <summary>
/// Implements the HTTP features for one request that arrived over a WebSocket, so that middleware and handlers treat it like any other. The
/// response is buffered and sent when it is complete; events are sent immediately.
/// </summary>
internal sealed class SocketExchange
    : IHttpRequestFeature,
        IHttpResponseFeature,
        IHttpResponseBodyFeature,
        IHttpRequestLifetimeFeature,
        IHttpRequestBodyDetectionFeature,
        IRequestBodyPipeFeature,
        IEventWriter,
        IDisposable
{
    private readonly SocketRequest _request;
    private readonly SocketOutput _output;
    private readonly Action _cut;
    private readonly bool _hasBody;
    private readonly CancellationTokenSource _aborted = new();
    private readonly BodyWriter _writer;
    private readonly Stack<(Func<object, Task> Callback, object State)> _starting = new();
    private readonly Stack<(Func<object, Task> Callback, object State)> _completed = new();
    private IHeaderDictionary _responseHeaders = new HeaderDictionary();
    private PipeReader? _reader;
    private int _status = StatusCodes.Status200OK;

    /// <param name="request">The request.</param>
    /// <param name="output">The connection's output queue.</param>
    /// <param name="cut">Aborts the whole connection, as Kestrel does when a response cannot be completed.</param>
    internal SocketExchange(SocketRequest request, SocketOutput output, Action cut)
    {
        (_request, _output, _cut) = (request, output, cut);
        _writer = new BodyWriter(this);
        _hasBody = request.Body is not null;
        int query = request.Target.IndexOf('?', StringComparison.Ordinal);
        ((IHttpRequestFeature)this).Path = PathString.FromUriComponent(query < 0 ? request.Target : request.Target[..query]).Value!;
        ((IHttpRequestFeature)this).QueryString = query < 0 ? "" : request.Target[query..];
    }

    string IHttpRequestFeature.Protocol { get; set; } = HttpProtocol.Http11;

    string IHttpRequestFeature.Scheme { get; set; } = "http";

    string IHttpRequestFeature.Method
    {
        get => _request.Method;
        set => _request.Method = value;
    }

    string IHttpRequestFeature.PathBase { get; set; } = "";

    string IHttpRequestFeature.Path { get; set; } = "";

    string IHttpRequestFeature.QueryString { get; set; } = "";

    string IHttpRequestFeature.RawTarget
    {
        get => _request.Target;
        set => _request.Target = value;
    }

    IHeaderDictionary IHttpRequestFeature.Headers
    {
        get => _request.Headers;
        set => throw new NotSupportedException();
    }

    Stream IHttpRequestFeature.Body
    {
        get => Reader.AsStream();
        set => throw new NotSupportedException();
    }

    bool IHttpRequestBodyDetectionFeature.CanHaveBody => _hasBody;

    /// <summary>
    /// The request body. The reader takes ownership of it, so that the memory is freed once it is read; the request may last for hours.
    /// </summary>
    public PipeReader Reader => _reader ??= PipeReader.Create(new ReadOnlySequence<byte>(_request.TakeBody()));

    int IHttpResponseFeature.StatusCode
    {
        get => _status;
        set => _status = value;
    }

    string? IHttpResponseFeature.ReasonPhrase { get; set; }

    IHeaderDictionary IHttpResponseFeature.Headers
    {
        get => _responseHeaders;
        set => _responseHeaders = value;
    }

    Stream IHttpResponseFeature.Body
    {
        get => Stream;
        set => throw new NotSupportedException();
    }

    /// <summary>Whether the response's status and headers are final.</summary>
    public bool HasStarted { get; private set; }

    public Stream Stream => _writer.AsStream();

    public PipeWriter Writer => _writer;

    CancellationToken IHttpRequestLifetimeFeature.RequestAborted
    {
        get => _aborted.Token;
        set => throw new NotSupportedException();
    }

    public void OnStarting(Func<object, Task> callback, object state) => _starting.Push((callback, state));

    public void OnCompleted(Func<object, Task> callback, object state) => _completed.Push((callback, state));

    public void DisableBuffering() { }

    public async Task StartAsync(CancellationToken cancellationToken = default)
    {
        if (HasStarted)
        {
            return;
        }

        while (_starting.TryPop(out (Func<object, Task> Callback, object State) next))
        {
            await next.Callback(next.State);
        }

        HasStarted = true;
    }

    public Task CompleteAsync() => StartAsync();

    public Task SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken = default) =>
        SendFileFallback.SendFileAsync(Stream, path, offset, count, cancellationToken);

    void IEventWriter.WriteStart() { }

    /// <summary>The WebSocket has its own pings.</summary>
    void IEventWriter.WriteHeartbeat() { }

    void IEventWriter.Write(SentEvent sent) =>
        _output.Add(static (output, state) => SocketResponse.WriteEvent(output, state.Id.Span, state.Event), (_request.Id, Event: sent));

    /// <summary>Aborts the connection, so that the client cannot mistake a partial response for a complete one.</summary>
    public void Abort() => _cut();

    /// <summary>Cancels only this request.</summary>
    internal void Cancel()
    {
        try
        {
            _aborted.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The request completed concurrently.
        }
    }

    /// <summary>Runs the request through the pipeline and queues its response.</summary>
    /// <param name="pipeline">The middleware pipeline.</param>
    /// <param name="connection">The features of the underlying connection.</param>
    /// <param name="scopes">Creates the request's service scope.</param>
    /// <param name="forget">Called just before the response is queued, after which the client may reuse the request id.</param>
    internal async Task RunAsync(RequestDelegate pipeline, IFeatureCollection connection, IServiceScopeFactory scopes, Action forget)
    {
        try
        {
            await pipeline(new DefaultHttpContext(FeaturesWith(connection)) { ServiceScopeFactory = scopes });
            await StartAsync();
            if (_responseHeaders.ContentLength > _writer.Written.Length && !HttpMethods.IsHead(_request.Method))
            {
                // The handler was cancelled partway through the body. Discard the partial response and report the cancellation.
                _responseHeaders = new HeaderDictionary();
                _writer.Clear();
                _status = StatusCodes.Status499ClientClosedRequest;
            }

            forget();
            _output.Add(
                static (output, exchange) =>
                    SocketResponse.Write(
                        output,
                        exchange._request.Id.Span,
                        exchange._status,
                        exchange._responseHeaders,
                        exchange.ResponseBody
                    ),
                this
            );
        }
        finally
        {
            while (_completed.TryPop(out (Func<object, Task> Callback, object State) next))
            {
                await next.Callback(next.State);
            }
        }
    }

    public void Dispose() => _aborted.Dispose();

    /// <summary>The response body, or nothing for a HEAD request.</summary>
    private ReadOnlySpan<byte> ResponseBody => HttpMethods.IsHead(_request.Method) ? default : _writer.Written;

    private FeatureCollection FeaturesWith(IFeatureCollection connection)
    {
        var features = new FeatureCollection(connection);
        features.Set<IHttpRequestFeature>(this);
        features.Set<IHttpResponseFeature>(this);
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpRequestBodyDetectionFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        features.Set<IEventWriter>(this);
        return features;
    }

    /// <summary>Collects the response body. Flushing waits until the socket has room, which applies backpressure to event streams.</summary>
    private sealed class BodyWriter(SocketExchange exchange) : PipeWriter
    {
        private readonly ArrayBufferWriter<byte> _body = new(256);

        internal ReadOnlySpan<byte> Written => _body.WrittenSpan;

        internal void Clear() => _body.ResetWrittenCount();

        public override bool CanGetUnflushedBytes => true;

        public override long UnflushedBytes => 0;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _body.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => _body.GetSpan(sizeHint);

        public override void Advance(int bytes) => _body.Advance(bytes);

        public override void CancelPendingFlush() { }

        public override void Complete(Exception? exception = null) { }

        public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            await exchange.StartAsync(cancellationToken);
            await exchange._output.RoomAsync().WaitAsync(cancellationToken);
            return new FlushResult(isCanceled: false, isCompleted: exchange._aborted.IsCancellationRequested);
        }
    }
}
