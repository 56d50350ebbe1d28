using System.Net;
using System.Net.Sockets;

namespace LockService.ZooKeeper.Transport;

/// <summary>
/// Cycles through the servers in an order that is shuffled once, trying all addresses of a host name before the next name. A name is
/// resolved again in every round. Only <see cref="Replace"/> is thread-safe.
/// </summary>
internal sealed class ServerList
{
    private ServerName[] _servers;
    private ServerName[]? _replacement;
    private readonly NameResolver _names;
    private readonly Queue<ServerAddress> _addresses = new();
    private int _next;

    internal ServerList(IReadOnlyList<ServerName> servers, NameResolver names)
    {
        _names = names;
        _servers = Shuffled(servers);
    }

    /// <summary>The number of host names.</summary>
    internal int Count => _servers.Length;

    /// <summary>Replaces the servers, starting with the next call to <see cref="Next"/>. May be called from any thread.</summary>
    internal void Replace(IReadOnlyList<ServerName> servers) => Interlocked.Exchange(ref _replacement, Shuffled(servers));

    /// <summary>The next address to try.</summary>
    /// <param name="roundEnded">True if this is the last address of the last name.</param>
    /// <exception cref="SocketException">The host name could not be resolved. The next call moves on to the next name.</exception>
    internal ServerAddress Next(out bool roundEnded)
    {
        if (Interlocked.Exchange(ref _replacement, null) is { } replacement)
        {
            _servers = replacement;
            _addresses.Clear();
            _next = 0;
        }

        if (_addresses.Count == 0)
        {
            ServerName server = _servers[_next];
            _next = (_next + 1) % _servers.Length;
            roundEnded = _next == 0;
            foreach (IPAddress resolved in _names.Resolve(server.Host))
            {
                _addresses.Enqueue(new ServerAddress(server.Host, new IPEndPoint(resolved, server.Port)));
            }
        }

        ServerAddress address = _addresses.Dequeue();
        roundEnded = _next == 0 && _addresses.Count == 0;
        return address;
    }

    private static ServerName[] Shuffled(IReadOnlyList<ServerName> servers)
    {
        ServerName[] shuffled = [.. servers];
        Random.Shared.Shuffle(shuffled);
        return shuffled;
    }
}
