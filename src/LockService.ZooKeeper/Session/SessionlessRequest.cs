using System.Net.Sockets;
using System.Text;
using LockService.ZooKeeper.Transport;

namespace LockService.ZooKeeper.Session;

/// <summary>A connection that carries one <see cref="FourLetterWord"/> in the place of a handshake. The server answers, and closes it.</summary>
internal static class SessionlessRequest
{
    private const int MaxBytes = 64 * 1024;

    internal static async Task<string> SendAsync(ServerName server, string word, TlsOptions? tls, CancellationToken cancellation)
    {
        try
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(server.Host, server.Port, cancellation).ConfigureAwait(false);
            NetworkStream plain = connection.GetStream();
            // The handshake blocks, and ends only with its connection.
            using CancellationTokenRegistration abort = cancellation.Register(connection.Dispose);
            using Stream stream = tls is null
                ? plain
                : await Task.Run(() => TlsChannel.Open(plain, tls, server.Host), cancellation).ConfigureAwait(false);
            await stream.WriteAsync(Encoding.ASCII.GetBytes(word), cancellation).ConfigureAwait(false);
            byte[] answer = new byte[MaxBytes];
            return Encoding.UTF8.GetString(
                answer,
                0,
                await stream.ReadAtLeastAsync(answer, MaxBytes, throwOnEndOfStream: false, cancellation).ConfigureAwait(false)
            );
        }
        catch (Exception e) when (e is SocketException || cancellation.IsCancellationRequested)
        {
            throw new IOException(cancellation.IsCancellationRequested ? "No answer in time" : e.Message, e);
        }
    }
}
