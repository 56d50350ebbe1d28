using System.Net;
using System.Net.Sockets;

namespace LockService.Testing;

/// <summary>An address that never responds to a TCP connect. It is a listener with a full backlog, for which Linux drops every SYN.</summary>
public sealed class DeadHost : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _backlog = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Occupies an IPv4 address, by default a free loopback port.</summary>
    public DeadHost(IPEndPoint? address = null)
    {
        _listener.Bind(address ?? new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen(0);
        _backlog.Connect(_listener.LocalEndPoint!);
        _listener.Poll(Eventually.DefaultDeadline, SelectMode.SelectRead);
    }

    /// <summary>The address as a base URL.</summary>
    public Uri Url => new($"http://{_listener.LocalEndPoint}");

    /// <inheritdoc/>
    public void Dispose()
    {
        _backlog.Dispose();
        _listener.Dispose();
    }
}
