using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace LockService.Api.Connections;

/// <summary>Kestrel's socket transport, which accepts connections only as fast as <see cref="ConnectionLimiter"/> counts them.</summary>
/// <remarks>
/// Kestrel accepts the whole listen backlog in one loop, and runs each connection's middleware later on the thread pool. A burst of
/// connections would therefore use up the file descriptors before the first idle connection is evicted. In the backlog they need none.
/// </remarks>
internal sealed class PacedTransport(SocketTransportFactory sockets, ConnectionLimiter limiter)
    : IConnectionListenerFactory,
        IConnectionListenerFactorySelector
{
    public bool CanBind(EndPoint endpoint) => sockets.CanBind(endpoint);

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await sockets.BindAsync(endpoint, cancellationToken), limiter);

    private sealed class Listener(IConnectionListener listener, ConnectionLimiter limiter) : IConnectionListener
    {
        public EndPoint EndPoint => listener.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            ConnectionContext? connection = await listener.AcceptAsync(cancellationToken);
            if (connection is not null)
            {
                await limiter.ArriveAsync();
            }

            return connection;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => listener.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => listener.DisposeAsync();
    }
}
