using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The notifications that a systemd unit with <c>Type=notify</c> and a watchdog needs.</summary>
[Trait("Category", "Integration")]
public sealed class SystemdWatchdogTests
{
    private const string Ping = "WATCHDOG=1";

    [Fact]
    public async Task Systemd_is_notified_of_readiness_watchdog_pings_and_shutdown()
    {
        string path = Path.Combine(Path.GetTempPath(), $"lockservice-notify-{Guid.NewGuid():n}");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        var heard = new ConcurrentQueue<string>();
        Task stopping = ListenAsync(socket, heard);
        await using StandaloneService service = await StandaloneService.StartAsync([$"NOTIFY_SOCKET={path}", "WATCHDOG_USEC=1000000"], []);

        await Eventually.TrueAsync("pings follow the start", () => heard.SkipWhile(message => message == Ping).Count() > 2);
        await service.Process.TerminateAsync();
        await Eventually.CompletesAsync("systemd is notified of the shutdown", stopping);

        Assert.Equal(["READY=1", "STOPPING=1"], heard.Where(message => message != Ping));
        File.Delete(path);
    }

    private static async Task ListenAsync(Socket socket, ConcurrentQueue<string> heard)
    {
        byte[] message = new byte[1024];
        while (!heard.Contains("STOPPING=1"))
        {
            heard.Enqueue(Encoding.ASCII.GetString(message, 0, await socket.ReceiveAsync(message)));
        }
    }
}
