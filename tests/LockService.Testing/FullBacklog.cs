using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace LockService.Testing;

/// <summary>
/// A black-holed TCP port. Its listen backlog is full and never drained, so the kernel drops every further SYN and a connect hangs. Linux
/// only.
/// </summary>
public sealed class FullBacklog : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<Socket> _fillers = [];
    private readonly int _own;

    /// <summary>Starts listening and fills the backlog.</summary>
    public FullBacklog()
    {
        _listener.Start(1);
        for (int i = 0; i < 4; i++)
        {
            var filler = new Socket(SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
            _fillers.Add(filler);
            try
            {
                filler.Connect(IPAddress.Loopback, Port);
            }
            catch (SocketException)
            {
                // A non-blocking connect throws while it is still in progress, which is expected here.
            }
        }

        _own = Connecting();
    }

    /// <summary>The port.</summary>
    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>The number of pending connects to this port, excluding this object's own.</summary>
    public int Waiting => Connecting() - _own;

    /// <inheritdoc/>
    public void Dispose()
    {
        _fillers.ForEach(filler => filler.Dispose());
        _listener.Dispose();
    }

    /// <summary>Counts the sockets that are in state SYN_SENT to this port, according to <c>/proc/net</c>.</summary>
    private int Connecting()
    {
        const string synSent = "02";
        string port = Port.ToString("X4", CultureInfo.InvariantCulture);
        return File.ReadLines("/proc/net/tcp")
            .Concat(File.ReadLines("/proc/net/tcp6"))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Count(fields => fields[2].EndsWith($":{port}", StringComparison.Ordinal) && fields[3] == synSent);
    }
}
