using System.Net.Sockets;
using System.Text;

namespace LockService.Api.Tests;

/// <summary>Sends bytes that no HTTP client would.</summary>
internal static class RawRequest
{
    /// <returns>All data received until the service closed the connection or stopped sending.</returns>
    internal static async Task<string> SendAsync(Uri address, string request)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(address.Host, address.Port);
        NetworkStream stream = socket.GetStream();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request));
        var response = new StringBuilder();
        byte[] buffer = new byte[64 * 1024];
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20), TimeProvider.System);
        try
        {
            int count;
            while ((count = await stream.ReadAsync(buffer, timeout.Token)) > 0)
            {
                response.Append(Encoding.UTF8.GetString(buffer, 0, count));
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            response.Append($"\n({e.GetType().Name})");
        }

        return response.ToString();
    }
}
