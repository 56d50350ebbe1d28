using System.Net;
using System.Net.Sockets;

namespace LockService.Client.Calls;

/// <summary>
/// Opens TCP connections with a short timeout for each address, because a load balancer may still send new connections to a host that has
/// died. <see cref="SocketsHttpHandler.ConnectTimeout"/> would include DNS and TLS, and be shared among the addresses.
/// </summary>
/// <param name="resolve">Looks up a host name's addresses.</param>
/// <param name="clock">Measures the timeout.</param>
internal sealed class TcpConnector(Func<string, CancellationToken, Task<IPAddress[]>> resolve, TimeProvider clock)
{
    /// <summary>Allows for one lost SYN, which is resent after a second.</summary>
    private static readonly TimeSpan s_addressTimeout = TimeSpan.FromSeconds(1.5);

    internal static TcpConnector Default { get; } = new(Dns.GetHostAddressesAsync, TimeProvider.System);

    /// <summary>Tries the addresses in turn. Each generation starts at another address, because a frozen instance still accepts connections.</summary>
    /// <exception cref="SocketException">No address accepted the connection in time.</exception>
    internal async ValueTask<Stream> ConnectAsync(DnsEndPoint host, long generation, CancellationToken cancellationToken)
    {
        IPAddress[] addresses = await ResolveAsync(host.Host, cancellationToken).ConfigureAwait(false);
        for (int i = 0; i < addresses.Length; i++)
        {
            var address = new IPEndPoint(addresses[(generation + i) % addresses.Length], host.Port);
            try
            {
                return await ConnectAsync(address, cancellationToken).ConfigureAwait(false);
            }
            catch (SocketException) when (i < addresses.Length - 1)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>Waits for a connect, and returns whether it is still without a response at the timeout.</summary>
    internal async Task<bool> TimesOutAsync(Socket socket, Task connecting)
    {
        await connecting.WaitAsync(s_addressTimeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A starved thread pool can run the timer before the completion of a connect that succeeded long ago, so ask the kernel.
        return !connecting.IsCompleted && !socket.Poll(TimeSpan.Zero, SelectMode.SelectWrite);
    }

    private async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out IPAddress? literal))
        {
            return [literal];
        }

        try
        {
            return await resolve(host, cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException)
        {
            // Without a file descriptor, the resolver reports a misleading error. Opening a socket then throws the real one.
            new Socket(SocketType.Stream, ProtocolType.Tcp).Dispose();
            throw;
        }
    }

    private async Task<Stream> ConnectAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        Socket socket = address.Address.IsIPv4MappedToIPv6
            ? new(SocketType.Stream, ProtocolType.Tcp)
            : new(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            Task connecting = socket.ConnectAsync(address, cancellationToken).AsTask();
            if (await TimesOutAsync(socket, connecting).ConfigureAwait(false))
            {
                // Closing the socket fails the connect, whose exception must be observed.
                socket.Dispose();
                await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                throw new SocketException((int)SocketError.TimedOut);
            }

            await connecting.ConfigureAwait(false);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
