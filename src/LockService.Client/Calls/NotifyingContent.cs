using System.Net;

namespace LockService.Client.Calls;

/// <summary>A request body that reports when it is sent. An attempt that fails before then cannot have been applied.</summary>
/// <param name="body">The body.</param>
/// <param name="onSending">Called before the first byte is written.</param>
internal sealed class NotifyingContent(byte[] body, Action onSending) : HttpContent
{
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        onSending();
        return stream.WriteAsync(body, cancellationToken).AsTask();
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
