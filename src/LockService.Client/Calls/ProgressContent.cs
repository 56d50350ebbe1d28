using System.Net;

namespace LockService.Client.Calls;

/// <summary>A request body that reports its upload progress, so that the attempt timeout can measure inactivity.</summary>
/// <param name="body">The body.</param>
/// <param name="onProgress">Called before the first byte is written, and after each chunk.</param>
internal sealed class ProgressContent(byte[] body, Action onProgress) : HttpContent
{
    private const int ChunkBytes = 16 * 1024;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        onProgress();
        for (int offset = 0; offset < body.Length; offset += ChunkBytes)
        {
            int length = Math.Min(ChunkBytes, body.Length - offset);
            await stream.WriteAsync(body.AsMemory(offset, length), cancellationToken).ConfigureAwait(false);
            onProgress();
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = body.Length;
        return true;
    }
}
