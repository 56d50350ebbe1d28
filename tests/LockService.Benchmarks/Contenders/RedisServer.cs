using System.Net;
using System.Net.Sockets;
using LockService.Testing;

namespace LockService.Benchmarks.Contenders;

/// <summary>A real Redis (Debian's package <c>redis-server</c>) that has each write on the disk before it answers, as all others here do.</summary>
internal sealed class RedisServer(WatchedProcess process, int port) : IDisposable
{
    internal Uri Address { get; } = new($"http://127.0.0.1:{port}");

    internal int ProcessId => process.Id;

    internal static async Task<RedisServer> StartAsync()
    {
        int port = FreePort.Next();
        WatchedProcess process = await WatchedProcess.StartAsync(
            "redis-server",
            "--port",
            $"{port}",
            "--bind",
            "127.0.0.1",
            "--appendonly",
            "yes",
            "--appendfsync",
            "always",
            "--save",
            ""
        );
        await Eventually.TrueAsync("Redis listens", () => IsListening(port), TimeSpan.FromSeconds(30));
        return new RedisServer(process, port);
    }

    public void Dispose() => process.Dispose();

    private static bool IsListening(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(IPAddress.Loopback, port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
