using System.Net;
using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper.Transport;

namespace LockService.ZooKeeper.Session;

/// <summary>
/// Sends a <see cref="FourLetterWord"/> instead of a handshake, and reads the response until the server closes the connection.
/// </summary>
internal static class SessionlessRequest
{
    private const int MaxBytes = 64 * 1024;

    internal static async Task<string> SendAsync(ServerName server, string word, TlsOptions? tls, CancellationToken cancellationToken)
    {
        try
        {
            IPAddress[] addresses = await NameResolver
                .Shared.ResolveAsync(server.Host, TimeProvider.System, cancellationToken)
                .ConfigureAwait(false);
            using var connection = new TcpClient();
            await connection.ConnectAsync(addresses, server.Port, cancellationToken).ConfigureAwait(false);
            NetworkStream plain = connection.GetStream();
            // The TLS handshake blocks, and only closing the connection interrupts it.
            using CancellationTokenRegistration abort = cancellationToken.Register(connection.Dispose);
            using Stream stream = await SecureAsync(plain, server, tls, cancellationToken).ConfigureAwait(false);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(word), cancellationToken).ConfigureAwait(false);
            byte[] response = new byte[MaxBytes];
            return Encoding.UTF8.GetString(
                response,
                0,
                await stream.ReadAtLeastAsync(response, MaxBytes, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false)
            );
        }
        catch (Exception e) when (e is SocketException || cancellationToken.IsCancellationRequested)
        {
            throw new IOException(cancellationToken.IsCancellationRequested ? "No response in time" : e.Message, e);
        }
    }

    private static Task<Stream> SecureAsync(NetworkStream plain, ServerName server, TlsOptions? tls, CancellationToken cancellationToken)
    {
        if (tls is null)
        {
            return Task.FromResult<Stream>(plain);
        }

        return Task.Run<Stream>(() => TlsChannel.Open(plain, tls, server.Host), cancellationToken);
    }
}
