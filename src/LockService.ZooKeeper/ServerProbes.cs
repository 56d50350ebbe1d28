using System.Net;
using System.Net.Sockets;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>
/// Tests for properties of servers that the protocol does not report. The tests open short sessions of their own, with the client's
/// settings, so they do not disturb the client's requests.
/// </summary>
public static class ServerProbes
{
    /// <summary>The lowest value that <see cref="MeasureRequestLimitAsync"/> returns, in bytes.</summary>
    public const int MinRequestLimit = 4 * 1024;

    /// <summary>The precision of <see cref="MeasureRequestLimitAsync"/>, in bytes.</summary>
    private const int Precision = 1024;

    /// <summary>The size of an <c>exists</c> request without its path: the xid, the operation, the path's length and the watch flag.</summary>
    private const int ExistsBytes = 13;

    /// <summary>How long a server has to open a session and reply to one request.</summary>
    private static readonly TimeSpan s_replyLimit = TimeSpan.FromSeconds(5);

    /// <summary>Long enough for a lookup that first tries two name servers that are down.</summary>
    private static readonly TimeSpan s_lookupLimit = TimeSpan.FromSeconds(15);

    /// <summary>Tests which addresses of the client's servers belong to the same ensemble as its session.</summary>
    /// <remarks>
    /// ZooKeeper has no cluster id, and a client connects to whichever address responds. So the session creates an ephemeral znode, and a
    /// session at every other address checks for that znode. The check is a transaction, which a quorum decides: a plain read at a member
    /// that lags behind would miss the znode. With only one address, nothing is sent.
    /// </remarks>
    /// <param name="client">The session to compare with.</param>
    /// <param name="marker">
    /// A path with a random name, for the ephemeral znode. Its parent must exist. The znode is deleted again before this method returns.
    /// </param>
    /// <param name="cancellationToken">Cancels the test. Each address has 5 s to respond, and each name 15 s to resolve.</param>
    /// <returns>The result for every address of every host name that could be resolved, and for the connected server.</returns>
    /// <exception cref="ZooKeeperException">The session lost its connection, or could not create or delete the znode.</exception>
    public static async Task<IReadOnlyDictionary<IPEndPoint, Membership>> FindMembersAsync(
        this ZooKeeperClient client,
        string marker,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ServerAddress own = await ConnectedAddressAsync(client, cancellationToken).ConfigureAwait(false);
        ServerAddress[] all = await ResolveAsync(client, s_lookupLimit, cancellationToken).ConfigureAwait(false);
        ServerAddress[] others = [.. all.Where(address => !address.EndPoint.Equals(own.EndPoint))];
        var found = new Dictionary<IPEndPoint, Membership> { [own.EndPoint] = Membership.Member };
        if (others.Length == 0)
        {
            return found;
        }

        try
        {
            await client.CreateAsync(marker, default, CreateMode.Ephemeral, cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (RequestRejectedException e) when (e.Code == ErrorCode.NodeExists)
        {
            // An earlier call lost its connection before it could delete the znode.
        }

        Membership[] results = await Task.WhenAll(others.Select(address => FindMarkerAsync(client, address, marker, cancellationToken)))
            .ConfigureAwait(false);

        // The results count only if the znode existed all the time. If it was deleted meanwhile, this throws.
        await client.DeleteAsync(marker, cancellationToken: cancellationToken).ConfigureAwait(false);
        foreach ((ServerAddress address, Membership result) in others.Zip(results))
        {
            found[address.EndPoint] = result;
        }

        return found;
    }

    /// <summary>Measures the size of the largest request that the connected server accepts (<c>jute.maxbuffer</c>).</summary>
    /// <remarks>
    /// A server does not reply to a larger request, but closes the connection and logs "Len error". The test is a binary search with reads
    /// of a very long path, which change nothing. A server with the default limit gets one request.
    /// </remarks>
    /// <returns>
    /// The size in bytes, at most 1 KiB below the real limit. It is between <see cref="MinRequestLimit"/> and
    /// <see cref="ZooKeeperOptions.MaxRequestBytes"/>.
    /// </returns>
    /// <exception cref="IOException">The server did not respond, or closed a connection for another reason.</exception>
    /// <exception cref="SessionEndedException">The client's session has ended.</exception>
    public static async Task<int> MeasureRequestLimitAsync(this ZooKeeperClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ServerAddress server = await ConnectedAddressAsync(client, cancellationToken).ConfigureAwait(false);
        int rejected = client.Options.MaxRequestBytes;
        if (await AcceptsAsync(client, server, rejected, cancellationToken).ConfigureAwait(false))
        {
            return rejected;
        }

        int accepted = MinRequestLimit;
        while (rejected - accepted > Precision)
        {
            int size = (accepted + rejected) / 2;
            bool isAccepted = await AcceptsAsync(client, server, size, cancellationToken).ConfigureAwait(false);
            (accepted, rejected) = isAccepted ? (size, rejected) : (accepted, size);
        }

        // A connection that broke by chance looks like a rejection, and the search then ends just below that size. So try it again.
        bool isAcceptedNow = await AcceptsAsync(client, server, rejected, cancellationToken).ConfigureAwait(false);
        if (isAcceptedNow)
        {
            throw new IOException($"The connection to {server.EndPoint} was lost during the test.");
        }

        return accepted;
    }

    private static async Task<bool> AcceptsAsync(
        ZooKeeperClient client,
        ServerAddress server,
        int bytes,
        CancellationToken cancellationToken
    )
    {
        bool? isAccepted = await AskAsync(client, server, SendAsync, cancellationToken).ConfigureAwait(false);
        return isAccepted ?? throw new IOException($"The server at {server.EndPoint} did not respond to the test.");

        async Task<bool> SendAsync(ZooKeeperClient probe, CancellationToken token)
        {
            try
            {
                var read = new ExistsMessage("/".PadRight(bytes - ExistsBytes, 'x'));
                await probe.Send<ExistsMessage, Stat?>(read, null, token).ConfigureAwait(false);
                return true;
            }
            catch (ConnectionLossException)
            {
                return false;
            }
        }
    }

    private static async Task<Membership> FindMarkerAsync(
        ZooKeeperClient client,
        ServerAddress server,
        string marker,
        CancellationToken cancellationToken
    )
    {
        ErrorCode? result = await AskAsync(client, server, CheckAsync, cancellationToken).ConfigureAwait(false);
        return result switch
        {
            ErrorCode.Ok => Membership.Member,
            ErrorCode.NoNode => Membership.Foreign,
            _ => Membership.Unknown,
        };

        async Task<ErrorCode> CheckAsync(ZooKeeperClient probe, CancellationToken token) =>
            (await probe.CommitAsync(new Transaction().Check(marker, -1), token).ConfigureAwait(false)).Error;
    }

    /// <summary>Opens a session at one address, and runs <paramref name="ask"/> on it.</summary>
    /// <returns>Null if the first connection attempt or the request failed, or if they took too long.</returns>
    internal static async Task<T?> AskAsync<T>(
        ZooKeeperClient client,
        ServerAddress server,
        Func<ZooKeeperClient, CancellationToken, Task<T>> ask,
        CancellationToken cancellationToken
    )
        where T : struct
    {
        ZooKeeperOptions options = client.Options;
        using var limit = new CancellationTokenSource(s_replyLimit, options.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        var probe = new ZooKeeperClient(
            options with
            {
                Servers = options.Servers.WithServers([new ServerName(server.EndPoint.Address.ToString(), server.EndPoint.Port)]),
                Tls = options.Tls is { } tls ? tls with { ServerName = tls.ServerName ?? server.Host } : null,
                // A connection attempt may take a third of the session timeout.
                SessionTimeout = 3 * s_replyLimit,
                Pin = null,
            }
        );
        await using (probe.ConfigureAwait(false))
        {
            try
            {
                SessionStatus status = probe.Status;
                if (status is { State: SessionState.Connecting, Failure: null })
                {
                    status = await status.Next.WaitAsync(either.Token).ConfigureAwait(false);
                }

                if (status.State != SessionState.Connected)
                {
                    return null;
                }

                return await ask(probe, either.Token).ConfigureAwait(false);
            }
            catch (Exception e) when (e is ZooKeeperException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                return null;
            }
        }
    }

    private static async Task<ServerAddress> ConnectedAddressAsync(ZooKeeperClient client, CancellationToken cancellationToken)
    {
        while (true)
        {
            await client.WhenConnectedAsync(cancellationToken).ConfigureAwait(false);
            if (client.Status is { Server: IPEndPoint endPoint } status)
            {
                return new ServerAddress(status.Host ?? endPoint.Address.ToString(), endPoint);
            }
        }
    }

    /// <summary>The distinct addresses of the client's servers. A name that takes too long contributes its last known addresses.</summary>
    internal static async Task<ServerAddress[]> ResolveAsync(ZooKeeperClient client, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ZooKeeperOptions options = client.Options;
        using var limit = new CancellationTokenSource(timeout, options.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
        ServerAddress[][] found = await Task.WhenAll(client.Servers.Distinct().Select(AddressesOfAsync)).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return [.. found.SelectMany(addresses => addresses).DistinctBy(address => address.EndPoint)];

        async Task<ServerAddress[]> AddressesOfAsync(ServerName server)
        {
            try
            {
                IPAddress[] addresses = await options.Names.ResolveAsync(server.Host, options.Clock, either.Token).ConfigureAwait(false);
                return [.. addresses.Select(address => new ServerAddress(server.Host, new IPEndPoint(address, server.Port)))];
            }
            catch (SocketException)
            {
                return [];
            }
        }
    }
}
