using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace LockService.ZooKeeper;

/// <summary>
/// Resolves host names with a timeout, and falls back to the last known addresses, so that a DNS outage cannot expire the session.
/// </summary>
/// <remarks>
/// The system resolver cannot be cancelled, and blocks for 5 s for each name server that is down. So each lookup runs on a helper thread,
/// and continues when its caller stops waiting. A late result is kept for the next caller. There is at most one lookup per name at a time.
/// Thread-safe.
/// </remarks>
/// <param name="system">The system resolver.</param>
/// <param name="limit">How long a caller waits for a lookup before it uses the last known addresses.</param>
internal sealed class NameResolver(Func<string, IPAddress[]> system, TimeSpan limit)
{
    private readonly ConcurrentDictionary<string, IPAddress[]> _known = new();
    private readonly ConcurrentDictionary<string, SocketException> _failures = new();
    private readonly Dictionary<string, Lookup> _lookups = [];

    /// <summary>
    /// The system resolver with a timeout of one second. All sessions share it, so that a new session can connect during a DNS outage.
    /// </summary>
    internal static NameResolver Shared { get; } = new(Dns.GetHostAddresses, TimeSpan.FromSeconds(1));

    /// <summary>Blocks for at most the timeout, and does not depend on the thread pool.</summary>
    /// <exception cref="SocketException">The lookup failed or timed out, and no earlier result is known.</exception>
    internal IPAddress[] Resolve(string host)
    {
        // Do not pass IP addresses to the resolver: it rejects 0.0.0.0, which is a valid way to reach the local host.
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return [address];
        }

        Start(host).Thread.Join(limit);
        return ResultFor(host);
    }

    /// <summary>Like <see cref="Resolve"/>, but if no earlier result is known, it waits until the lookup ends or it is cancelled.</summary>
    /// <exception cref="SocketException">The lookup failed or the wait was cancelled, and no earlier result is known.</exception>
    internal async Task<IPAddress[]> ResolveAsync(string host, TimeProvider clock, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out IPAddress? address))
        {
            return [address];
        }

        TimeSpan timeout = _known.ContainsKey(host) ? limit : Timeout.InfiniteTimeSpan;
        await Start(host).Ended.WaitAsync(timeout, clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ResultFor(host);
    }

    private IPAddress[] ResultFor(string host)
    {
        if (_known.TryGetValue(host, out IPAddress[]? addresses))
        {
            return addresses;
        }

        SocketException reason = _failures.GetValueOrDefault(host) ?? new SocketException((int)SocketError.TimedOut);
        throw new SocketException((int)reason.SocketErrorCode, $"{host} has no address: {reason.Message}");
    }

    /// <summary>Starts a lookup, or returns the one that is in flight.</summary>
    private Lookup Start(string host)
    {
        lock (_lookups)
        {
            if (_lookups.TryGetValue(host, out Lookup? last) && !last.Ended.IsCompleted)
            {
                return last;
            }

            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var thread = new Thread(() =>
            {
                Ask(host);
                ended.SetResult();
            })
            {
                IsBackground = true,
                Name = "zookeeper-resolver",
            };
            thread.Start();
            return _lookups[host] = new Lookup(thread, ended.Task);
        }
    }

    private void Ask(string host)
    {
        try
        {
            IPAddress[] addresses = system(host);
            if (addresses.Length == 0)
            {
                throw new SocketException((int)SocketError.NoData);
            }

            _known[host] = addresses;
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            _failures[host] = e as SocketException ?? new SocketException((int)SocketError.HostNotFound);
        }
    }

    private sealed record Lookup(Thread Thread, Task Ended);
}
