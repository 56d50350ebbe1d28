using System.Buffers.Text;

namespace LockService.Benchmarks.Load;

/// <summary>A minimal HTTP/1.1 response parser.</summary>
internal readonly ref struct HttpResponse
{
    private const int StatusOffset = 9;

    internal HttpResponse(int status, ReadOnlySpan<byte> body, int length)
    {
        Status = status;
        Body = body;
        Length = length;
    }

    internal int Status { get; }

    internal ReadOnlySpan<byte> Body { get; }

    /// <summary>The total length in bytes, including the headers.</summary>
    internal int Length { get; }

    /// <summary>Parses a response. A chunked body is reassembled in place.</summary>
    /// <returns>False if the response is incomplete.</returns>
    internal static bool TryRead(Span<byte> received, out HttpResponse response)
    {
        response = default;
        int headLength = received.IndexOf("\r\n\r\n"u8);
        if (headLength < 0)
        {
            return false;
        }

        ReadOnlySpan<byte> head = received[..headLength];
        Span<byte> rest = received[(headLength + 4)..];
        int status = Number(head[StatusOffset..]);
        int bodyLength = 0;
        int consumed = 0;
        int length = head.IndexOf("\r\nContent-Length: "u8);
        if (length >= 0)
        {
            bodyLength = consumed = Number(head[(length + 18)..]);
        }
        else if (head.IndexOf("\r\nTransfer-Encoding: chunked"u8) >= 0 && !TryJoin(rest, out bodyLength, out consumed))
        {
            return false;
        }

        if (consumed > rest.Length)
        {
            return false;
        }

        response = new HttpResponse(status, rest[..bodyLength], headLength + 4 + consumed);
        return true;
    }

    private static bool TryJoin(Span<byte> rest, out int bodyLength, out int consumed)
    {
        (bodyLength, consumed) = (0, 0);
        if (rest.IndexOf("\r\n0\r\n\r\n"u8) < 0 && !rest.StartsWith("0\r\n\r\n"u8))
        {
            // The last chunk has not arrived. Leave the buffer unchanged, because the next call parses it from the start.
            return false;
        }

        while (true)
        {
            Span<byte> left = rest[consumed..];
            int line = left.IndexOf("\r\n"u8);
            if (line < 0 || !Utf8Parser.TryParse(left[..line], out int size, out _, 'x') || left.Length < line + 4 + size)
            {
                throw new InvalidDataException("The response has a malformed chunk.");
            }

            left.Slice(line + 2, size).CopyTo(rest[bodyLength..]);
            bodyLength += size;
            consumed += line + 4 + size;
            if (size == 0)
            {
                return true;
            }
        }
    }

    private static int Number(ReadOnlySpan<byte> digits) =>
        Utf8Parser.TryParse(digits, out int value, out _)
            ? value
            : throw new InvalidDataException("The response has a malformed status code or Content-Length.");
}
