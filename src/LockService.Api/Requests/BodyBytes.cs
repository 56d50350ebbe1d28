using System.Buffers;
using System.IO.Pipelines;
using LockService.Api.Problems;

namespace LockService.Api.Requests;

/// <summary>Reads bodies as they come, up to a limit.</summary>
internal static class BodyBytes
{
    /// <summary>Reads a whole body and copies it.</summary>
    /// <inheritdoc cref="ReadToEndAsync"/>
    internal static async ValueTask<byte[]> CopyAsync(HttpRequest request, long most, ProblemResult refusal, CancellationToken cancellation)
    {
        ReadResult read = await ReadToEndAsync(request, most, refusal, cancellation);
        byte[] bytes = read.Buffer.ToArray();
        request.BodyReader.AdvanceTo(read.Buffer.End);
        return bytes;
    }

    /// <summary>Reads a whole body. Whoever calls this gives back what it read, by <see cref="PipeReader.AdvanceTo(SequencePosition)"/>, in any case.</summary>
    /// <param name="request">The request.</param>
    /// <param name="most">The most bytes that it may have.</param>
    /// <param name="refusal">What a larger one is answered with.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="ProblemException">The body is too large.</exception>
    internal static async ValueTask<ReadResult> ReadToEndAsync(
        HttpRequest request,
        long most,
        ProblemResult refusal,
        CancellationToken cancellation
    )
    {
        PipeReader reader = request.BodyReader;
        LongBody? longBody = null;
        try
        {
            while ((request.ContentLength ?? 0) <= most)
            {
                ReadResult read = await reader.ReadAsync(longBody?.Over ?? cancellation);
                if (read.Buffer.Length > most)
                {
                    // Given back as consumed: after the answer, the server reads what remains of the body and throws it away.
                    reader.AdvanceTo(read.Buffer.End);
                    break;
                }

                if (read.IsCompleted)
                {
                    return read;
                }

                // Everything is examined and nothing consumed, so that the reader goes on.
                long length = read.Buffer.Length;
                reader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (length > LongBodies.LongBytes)
                {
                    LongBodies others = request.HttpContext.RequestServices.GetRequiredService<LongBodies>();
                    longBody ??= await others.BeginAsync(request.HttpContext);
                    await (
                        length > LongBodies.LargeBytes && !longBody.IsLarge
                            ? others.GrowAsync(longBody, request.HttpContext)
                            : Task.CompletedTask
                    );
                }
            }
        }
        catch (OperationCanceledException) when (longBody is { IsLate: true })
        {
            throw new BadHttpRequestException("The body took too long.", StatusCodes.Status408RequestTimeout);
        }
        finally
        {
            longBody?.Dispose();
        }

        throw new ProblemException(refusal);
    }
}
