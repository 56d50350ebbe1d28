using System.Net;
using System.Text;

namespace LockService.Testing;

/// <summary>A JSON request body whose last byte is never sent.</summary>
public sealed class UnfinishedContent : HttpContent
{
    private readonly byte[] _start;
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates a body that stalls after <paramref name="bytes"/> bytes.</summary>
    public UnfinishedContent(int bytes)
    {
        _start = Encoding.ASCII.GetBytes("{".PadRight(bytes));
        Headers.ContentType = new("application/json");
    }

    /// <summary>Completes when the client starts to send. With <c>Expect: 100-continue</c>, the server is then reading the body.</summary>
    public Task Started => _started.Task;

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _started.TrySetResult();
        await stream.WriteAsync(_start, cancellationToken);
        await stream.FlushAsync(cancellationToken);
        await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = _start.Length + 1;
        return true;
    }
}
