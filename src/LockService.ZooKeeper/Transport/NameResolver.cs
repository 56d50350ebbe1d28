using System.Net;
using System.Net.Sockets;

namespace LockService.ZooKeeper.Transport;

/// <summary>
/// Resolves host names with a timeout, and falls back to the last known addresses, so that a DNS outage cannot expire the session.
/// </summary>
/// <remarks>
/// The system resolver can block for many seconds and cannot be cancelled, so each lookup runs on a helper thread that is abandoned after
/// the timeout. Not thread-safe.
/// </remarks>
internal sealed class NameResolver(Func<string, IPAddress[]> system, TimeSpan limit)
{
    private readonly Dictionary<string, IPAddress[]> _known = [];

    /// <summary>Uses the system resolver with a timeout of one second.</summary>
    internal NameResolver()
        : this(Dns.GetHostAddresses, TimeSpan.FromSeconds(1)) { }

    /// <exception cref="SocketException">The lookup failed or timed out, and no earlier result is known.</exception>
    internal IPAddress[] Resolve(string host)
    {
        // Do not pass IP addresses to the resolver: it rejects 0.0.0.0, which is a valid way to reach the local host.
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return [address];
        }

        IPAddress[] found = [];
        var failure = new SocketException((int)SocketError.TimedOut);
        var asking = new Thread(() =>
        {
            try
            {
                Volatile.Write(ref found, system(host));
            }
            catch (SocketException e)
            {
                Volatile.Write(ref failure, e);
            }
        });
        asking.IsBackground = true;
        asking.Name = "zookeeper-resolver";
        asking.Start();
        bool answered = asking.Join(limit);
        IPAddress[] addresses = Volatile.Read(ref found);
        if (addresses.Length > 0)
        {
            return _known[host] = addresses;
        }

        if (_known.TryGetValue(host, out IPAddress[]? before))
        {
            return before;
        }

        SocketException reason = answered ? Volatile.Read(ref failure) : new SocketException((int)SocketError.TimedOut);
        throw new SocketException((int)reason.SocketErrorCode, $"{host} has no address: {reason.Message}");
    }
}
