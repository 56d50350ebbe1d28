using System.Net.WebSockets;

namespace LockService.Testing;

/// <summary>Sends all requests of an <see cref="HttpClient"/> over one WebSocket, and reconnects when it closes.</summary>
/// <param name="service">The service's base address.</param>
public sealed class SocketHandler(Uri service) : HttpMessageHandler
{
    private static readonly TimeSpan s_openingTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<SocketClient>? _opening;
    private SocketClient? _socket;
    private long _requests;
    private int _opened;

    /// <summary>The number of requests sent.</summary>
    public long Requests => Interlocked.Read(ref _requests);

    /// <summary>The number of WebSockets opened.</summary>
    public int Opened => Volatile.Read(ref _opened);

    /// <inheritdoc/>
    /// <exception cref="HttpRequestException">
    /// The WebSocket could not be opened, so the request was not sent. Reported as a connection error.
    /// </exception>
    /// <exception cref="IOException">The WebSocket closed before the response arrived, so the outcome is unknown.</exception>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var way = new HttpMessageInvoker(await FindAsync().WaitAsync(cancellationToken), disposeHandler: false);
        Interlocked.Increment(ref _requests);
        return await way.SendAsync(request, cancellationToken);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        lock (_gate)
        {
            _socket?.Dispose();
        }

        base.Dispose(disposing);
    }

    private Task<SocketClient> FindAsync()
    {
        lock (_gate)
        {
            bool isUsable = _opening is { IsCompleted: false } || _socket is { Ended.IsCompleted: false };
            return isUsable ? _opening! : _opening = OpenAsync();
        }
    }

    private async Task<SocketClient> OpenAsync()
    {
        _socket?.Cut();
        _socket = null;
        using var limit = new CancellationTokenSource(s_openingTime, TimeProvider.System);
        try
        {
            _socket = await SocketClient.ConnectAsync(service, limit.Token);
            Interlocked.Increment(ref _opened);
            return _socket;
        }
        catch (Exception e) when (e is WebSocketException or OperationCanceledException)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, "No socket could be opened.", e);
        }
    }
}
