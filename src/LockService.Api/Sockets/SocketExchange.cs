using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace LockService.Api.Sockets;

/// <summary>
/// One request that came through a socket, in the place of the server's own: what serves it sees no difference. What it writes goes to the socket when it is
/// complete; events go at once.
/// </summary>
internal sealed class SocketExchange
    : IHttpRequestFeature,
        IHttpResponseFeature,
        IHttpResponseBodyFeature,
        IHttpRequestLifetimeFeature,
        IHttpRequestBodyDetectionFeature,
        IRequestBodyPipeFeature,
        IDisposable
{
    private readonly SocketRequest _request;
    private readonly SocketOutput _output;
    private readonly Action _cut;
    private readonly bool _hasBody;
    private readonly CancellationTokenSource _aborted = new();
    private readonly AnswerWriter _writer;
    private readonly Stack<(Func<object, Task> Callback, object State)> _starting = new();
    private readonly Stack<(Func<object, Task> Callback, object State)> _completed = new();
    private IHeaderDictionary _answerHeaders = new HeaderDictionary();
    private PipeReader? _reader;
    private int _status = StatusCodes.Status200OK;

    /// <param name="request">The request.</param>
    /// <param name="output">Where answers go.</param>
    /// <param name="cut">Ends the whole connection, as a server does if an answer cannot be told to its end.</param>
    internal SocketExchange(SocketRequest request, SocketOutput output, Action cut)
    {
        (_request, _output, _cut) = (request, output, cut);
        _writer = new AnswerWriter(this);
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

    /// <summary>The request's body. Only this has it from now on, and lets go what has been read: the request may last for hours.</summary>
    public PipeReader Reader => _reader ??= PipeReader.Create(new ReadOnlySequence<byte>(_request.TakeBody()));

    int IHttpResponseFeature.StatusCode
    {
        get => _status;
        set => _status = value;
    }

    string? IHttpResponseFeature.ReasonPhrase { get; set; }

    IHeaderDictionary IHttpResponseFeature.Headers
    {
        get => _answerHeaders;
        set => _answerHeaders = value;
    }

    Stream IHttpResponseFeature.Body
    {
        get => Stream;
        set => throw new NotSupportedException();
    }

    /// <summary>Whether the answer's head is settled.</summary>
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

    /// <summary>Ends the connection: the client must not take what it has for the whole answer.</summary>
    public void Abort() => _cut();

    /// <summary>Cancels this request alone.</summary>
    internal void Cancel()
    {
        try
        {
            _aborted.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // It has been answered meanwhile.
        }
    }

    /// <summary>Has the request served, and the answer sent.</summary>
    /// <param name="pipeline">What serves it.</param>
    /// <param name="connection">What it knows of the connection.</param>
    /// <param name="scopes">Makes the services of one request.</param>
    /// <param name="forget">Called right before the answer is sent: its id may be used again then.</param>
    internal async Task RunAsync(RequestDelegate pipeline, IFeatureCollection connection, IServiceScopeFactory scopes, Action forget)
    {
        try
        {
            await pipeline(new DefaultHttpContext(FeaturesWith(connection)) { ServiceScopeFactory = scopes });
            await StartAsync();
            if (_answerHeaders.ContentLength > _writer.Written.Length && !HttpMethods.IsHead(_request.Method))
            {
                // Its handler stopped when it was cancelled. Half an answer is none, and half of a JSON would spoil the message that it comes in.
                _answerHeaders = new HeaderDictionary();
                _writer.Clear();
                _status = StatusCodes.Status499ClientClosedRequest;
            }

            forget();
            _output.Add(
                static (output, exchange) =>
                    SocketAnswer.Write(output, exchange._request.Id.Span, exchange._status, exchange._answerHeaders, exchange.AnswerBody),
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

    /// <summary>As a server does, it drops what a handler writes although only the head was asked for.</summary>
    private ReadOnlySpan<byte> AnswerBody => HttpMethods.IsHead(_request.Method) ? default : _writer.Written;

    private FeatureCollection FeaturesWith(IFeatureCollection connection)
    {
        var features = new FeatureCollection(connection);
        features.Set<IHttpRequestFeature>(this);
        features.Set<IHttpResponseFeature>(this);
        features.Set<IHttpResponseBodyFeature>(this);
        features.Set<IHttpRequestLifetimeFeature>(this);
        features.Set<IHttpRequestBodyDetectionFeature>(this);
        features.Set<IRequestBodyPipeFeature>(this);
        return features;
    }

    /// <summary>Collects the answer's body, or passes events on.</summary>
    private sealed class AnswerWriter(SocketExchange exchange) : PipeWriter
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
            if (exchange._answerHeaders.ContentType == EventStream.ContentType)
            {
                SocketAnswer.SendEvents(exchange._output, exchange._request.Id, _body);
            }

            await exchange._output.RoomAsync().WaitAsync(cancellationToken);
            return new FlushResult(isCanceled: false, isCompleted: exchange._aborted.IsCancellationRequested);
        }
    }
}
