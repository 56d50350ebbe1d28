using Microsoft.AspNetCore.Connections;

namespace LockService.Api.Connections;

/// <summary>Logs a malformed TLS handshake at the Debug level, as Kestrel logs other failed handshakes.</summary>
/// <remarks>
/// SslStream's parser throws an out-of-range exception on an empty record or a truncated ClientHello. Kestrel does not expect those types
/// and logs an error with a stack trace, so a stranger could flood the log.
/// </remarks>
internal sealed partial class MalformedHandshakeMiddleware(ILogger<MalformedHandshakeMiddleware> log)
{
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection);
        }
        catch (Exception e) when (IsFromTlsParser(e))
        {
            Log.Malformed(log, connection.ConnectionId, e);
        }
    }

    /// <summary>Only the stack trace separates the parser's exceptions from bugs in our code, which the parser calls for its input.</summary>
    /// <remarks>
    /// Only the method's name is matched, because the native executable prints an async frame as <c>Type.&lt;Method&gt;d__1</c>.
    /// </remarks>
    private static bool IsFromTlsParser(Exception e) =>
        e.StackTrace?.Split("ReceiveHandshakeFrameAsync", 2) is [string callees, _]
        && !callees.Contains($"{nameof(LockService)}.", StringComparison.Ordinal);

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Debug, "Connection {ConnectionId} sent a malformed TLS handshake")]
        internal static partial void Malformed(ILogger log, string connectionId, Exception exception);
    }
}
