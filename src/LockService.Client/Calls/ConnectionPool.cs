using System.Net;

namespace LockService.Client.Calls;

/// <summary>The client's connections, which are replaced after a failure. Background renewals have their own. Thread-safe.</summary>
/// <remarks>
/// <para>
/// Behind a TCP load balancer, any number of idle connections can lead to the failed instance, and a timeout ends only one stream of an
/// HTTP/2 connection. Each retry on such a connection would cost another timeout.
/// </para>
/// <para>
/// In a common pool, the waits that reconnect after a crash would take or close a renewal's connection, so that nearly every renewal
/// would queue for a TLS handshake behind them.
/// </para>
/// <para>
/// A handler cannot limit its idle connections, so each renewal in flight has a handler to itself.
/// </para>
/// </remarks>
/// <param name="createHandler">Creates the handler for a generation.</param>
internal sealed class ConnectionPool(Func<long, HttpMessageHandler> createHandler) : HttpMessageHandler
{
    /// <summary>The attempt's target, which chooses the pool and says whether a failure has made connections suspect.</summary>
    internal static readonly HttpRequestOptionsKey<Target> Attempt = new("LockService.Attempt");

    /// <summary>
    /// Asks for HTTP/2, which is negotiated in the TLS handshake. An application's own handler ignores this option. Such a handler opens just
    /// one HTTP/2 connection by default, where a hundred waiting acquires would use up the server's stream limit and block the release that
    /// they wait for.
    /// </summary>
    internal static readonly HttpRequestOptionsKey<bool> MayShareConnection = new("LockService.MayShareConnection");

    /// <summary>Leaves two of a renewal's six attempts for new connections, in case all idle ones lead to a frozen instance.</summary>
    private const int MaxIdleRenewals = 4;

    private readonly Lock _gate = new();
    private readonly Stack<HttpMessageInvoker> _idleRenewals = new();
    private HttpMessageInvoker _calls = new(createHandler(0));
    private Generations _generations;
    private int _renewalsInFlight;
    private bool _isDisposed;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.Options.TryGetValue(MayShareConnection, out bool mayShare) && mayShare)
        {
            request.Version = HttpVersion.Version20;
        }

        _ = request.Options.TryGetValue(Attempt, out Target? target);
        Generations generations = target?.Generations ?? default;
        AdvanceTo(generations);
        if (target is { IsRenewal: true })
        {
            return await SendRenewalAsync(request, generations.Renewals, cancellationToken).ConfigureAwait(false);
        }

        while (true)
        {
            HttpMessageInvoker connections = Volatile.Read(ref _calls);
            try
            {
                return await connections.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (ObjectDisposedException) when (connections != Volatile.Read(ref _calls))
            {
                // Another request replaced the handler before this one was sent.
            }
            catch (ObjectDisposedException)
            {
                // Work that outlasts the client still releases its lease, on connections that are not kept.
                using var temporary = new HttpMessageInvoker(createHandler(generations.Calls));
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
                _isDisposed = true;
                _calls.Dispose();
                CloseIdleRenewals();
            }
        }

        base.Dispose(disposing);
    }

    private async Task<HttpResponseMessage> SendRenewalAsync(
        HttpRequestMessage request,
        long generation,
        CancellationToken cancellationToken
    )
    {
        HttpMessageInvoker? connection;
        lock (_gate)
        {
            _ = _idleRenewals.TryPop(out connection);
        }

        int othersInFlight = Interlocked.Increment(ref _renewalsInFlight) - 1;
        try
        {
            // The resend of an overdue renewal starts at the host's next address, because a frozen instance still accepts connections.
            connection ??= new HttpMessageInvoker(createHandler(generation + othersInFlight));
            HttpResponseMessage response = await connection.SendAsync(request, cancellationToken).ConfigureAwait(false);
            lock (_gate)
            {
                if (!_isDisposed && generation >= _generations.Renewals && _idleRenewals.Count < MaxIdleRenewals)
                {
                    _idleRenewals.Push(connection);
                    connection = null;
                }
            }

            return response;
        }
        finally
        {
            Interlocked.Decrement(ref _renewalsInFlight);
            connection?.Dispose();
        }
    }

    /// <summary>Closes the connections that a failure has made suspect. A renewal's failure applies to both pools.</summary>
    private void AdvanceTo(Generations generations)
    {
        lock (_gate)
        {
            var next = new Generations(
                Math.Max(_generations.Calls, generations.Calls),
                Math.Max(_generations.Renewals, generations.Renewals)
            );
            if (_isDisposed || next == _generations)
            {
                return;
            }

            if (next.Renewals > _generations.Renewals)
            {
                CloseIdleRenewals();
            }

            // Disposing a handler closes its idle connections, and the others when their requests have ended.
            HttpMessageInvoker previous = Interlocked.Exchange(ref _calls, new HttpMessageInvoker(createHandler(next.Calls)));
            previous.Dispose();
            _generations = next;
        }
    }

    private void CloseIdleRenewals()
    {
        while (_idleRenewals.TryPop(out HttpMessageInvoker? connection))
        {
            connection.Dispose();
        }
    }
}
