using System.Buffers.Binary;
using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;

namespace LockService.Testing;

/// <summary>
/// Ends a client's session by connecting with its id and password and closing it. The client sees this as a session expiry.
/// </summary>
internal static class SessionKiller
{
    internal static async Task KillAsync(int port, long sessionId, byte[] password, CancellationToken cancellationToken = default)
    {
        if (!await TryCloseAsync(port, sessionId, password, cancellationToken))
        {
            throw new InvalidOperationException($"There is no session 0x{sessionId:x} with that password.");
        }

        // The owner may have reconnected before the close took effect. Repeat until the server no longer knows the session.
        await Eventually.TrueAsync("the session is gone", async () => !await TryCloseAsync(port, sessionId, password, cancellationToken));
    }

    /// <returns>False if the session does not exist.</returns>
    private static async Task<bool> TryCloseAsync(int port, long sessionId, byte[] password, CancellationToken cancellationToken)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync("127.0.0.1", port, cancellationToken);
        NetworkStream stream = socket.GetStream();
        await stream.WriteAsync(Frames(sessionId, password), cancellationToken);
        try
        {
            byte[] response = await ReadFrameAsync(stream, cancellationToken);
            if (BinaryPrimitives.ReadInt32BigEndian(response.AsSpan(sizeof(int))) <= 0)
            {
                return false;
            }

            await ReadFrameAsync(stream, cancellationToken);
        }
        catch (IOException)
        {
            // The owner reconnected, which made the server close this connection.
        }

        return true;
    }

    /// <summary>Encodes the connect and close requests together, to win the race against the owner's reconnect.</summary>
    private static byte[] Frames(long sessionId, byte[] password)
    {
        using var writer = new JuteWriter();
        new ConnectRequest(0, 10_000, sessionId, password).WriteTo(writer);
        int frame = writer.BeginFrame();
        // Use an xid far from the owner's, so that the server cannot confuse this request with one of the owner's.
        writer.WriteInt(int.MaxValue);
        writer.WriteInt((int)OpCode.CloseSession);
        writer.EndFrame(frame);
        return writer.Written.ToArray();
    }

    private static async Task<byte[]> ReadFrameAsync(NetworkStream stream, CancellationToken cancellationToken)
    {
        byte[] length = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(length, cancellationToken);
        byte[] frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await stream.ReadExactlyAsync(frame, cancellationToken);
        return frame;
    }
}
