using System.Net;

namespace LockService.Client.Calls;

/// <summary>The client's connections, which are replaced after a failure. Thread-safe.</summary>
/// <remarks>
/// Behind a TCP load balancer, any number of idle connections can lead to the failed instance, and a timeout ends only one stream of an
/// HTTP/2 connection. Each retry on such a connection would cost another timeout.
/// </remarks>
/// <param name="createHandler">Creates the handler for a generation.</param>
internal sealed class ConnectionPool(Func<long, HttpMessageHandler> createHandler) : HttpMessageHandler
{
    /// <summary>Increases after a failure. A request never uses a connection of an earlier generation.</summary>
    internal static readonly HttpRequestOptionsKey<long> Generation = new("LockService.ConnectionGeneration");

    /// <summary>
    /// Asks for HTTP/2, which is negotiated in the TLS handshake. An application's own handler ignores this option. Such a handler opens just
    /// one HTTP/2 connection by default, where a hundred waiting acquires would use up the server's stream limit and block the release that
    /// they wait for.
    /// </summary>
    internal static readonly HttpRequestOptionsKey<bool> MayShareConnection = new("LockService.MayShareConnection");

    private readonly Lock _gate = new();
    private HttpMessageInvoker _current = new(createHandler(0));
    private long _generation;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Options.TryGetValue(MayShareConnection, out bool mayShare) && mayShare)
        {
            request.Version = HttpVersion.Version20;
        }

        _ = request.Options.TryGetValue(Generation, out long generation);
        while (true)
        {
            HttpMessageInvoker connections = AtLeast(generation);
            try
            {
                return await connections.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (ObjectDisposedException) when (connections != Volatile.Read(ref _current))
            {
                // Another request replaced the handler before this one was sent.
            }
            catch (ObjectDisposedException)
            {
                // Work that outlasts the client still renews and releases its lease, on connections that are not kept.
                using var temporary = new HttpMessageInvoker(createHandler(generation));
                return await temporary.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            lock (_gate)
            {
                _generation = long.MaxValue;
                _current.Dispose();
            }
        }

        base.Dispose(disposing);
    }

    private HttpMessageInvoker AtLeast(long generation)
    {
        lock (_gate)
        {
            if (generation > _generation)
            {
                // Disposing a handler closes its idle connections, and the others when their requests have ended.
                HttpMessageInvoker previous = Interlocked.Exchange(ref _current, new HttpMessageInvoker(createHandler(generation)));
                previous.Dispose();
                _generation = generation;
            }

            return _current;
        }
    }
}
