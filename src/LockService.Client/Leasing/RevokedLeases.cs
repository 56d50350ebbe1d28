using System.Net.ServerSentEvents;
using System.Text.Json;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Leases;

namespace LockService.Client.Leasing;

/// <summary>
/// Watches the service's revocation stream, so that a holder learns of a force-release immediately instead of at its next renewal. An event
/// only triggers an early renewal, whose response decides whether the lease is lost. Safety does not depend on the stream.
/// </summary>
/// <param name="events">Reads the stream.</param>
/// <param name="renewals">The client's leases.</param>
/// <param name="clock">The clock.</param>
internal sealed class RevokedLeases(EventStream events, Renewals renewals, TimeProvider clock) : IDisposable
{
    /// <summary>The delay before the stream is opened, so that short-lived leases never pay for it.</summary>
    private static readonly TimeSpan s_openDelay = TimeSpan.FromSeconds(1);

    /// <summary>The lifetime of one stream. It is reopened only if leases are still held.</summary>
    private static readonly TimeSpan s_streamLifetime = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _end = new();
    private int _isListening;

    /// <summary>Starts watching, unless the stream is already being watched.</summary>
    internal void Listen()
    {
        if (Volatile.Read(ref _isListening) != 0)
        {
            return;
        }

        if (Interlocked.Exchange(ref _isListening, 1) == 0)
        {
            _ = Background.Run(ListenAsync);
        }
    }

    public void Dispose() => _end.Cancel();

    private async Task ListenAsync()
    {
        await Task.Delay(s_openDelay, clock, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!renewals.IsEmpty && !_end.IsCancellationRequested)
        {
            try
            {
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(_end.Token);
                limit.CancelAfter(s_streamLifetime);
                await WatchAsync(limit.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // The stream reached its lifetime, or the client was disposed.
            }
            catch (Exception)
            {
                // The service rejected the stream. Renewals still detect revocations, so there is no hurry to retry.
                await Task.Delay(s_streamLifetime, clock, _end.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        Volatile.Write(ref _isListening, 0);
        if (!renewals.IsEmpty && !_end.IsCancellationRequested)
        {
            Listen();
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        await foreach (SseItem<byte[]> item in events.WatchAsync("/v1/leases/revoked", cancellationToken).ConfigureAwait(false))
        {
            long? token = JsonSerializer.Deserialize(item.Data, ContractJson.Of<RevokedLeaseReply>())!.FencingToken;
            renewals.RenewNow(token);
        }
    }
}
