using System.Threading.Channels;
using LockService.Store;

namespace LockService.Recipes.Leases.Holding;

/// <summary>Limits the leases that are being renewed or released at once, across all batch requests. Thread-safe.</summary>
internal sealed class BatchRequestSlots(TimeProvider clock)
{
    /// <summary>That many writes fill about five transactions, which bounds how long other requests wait behind them.</summary>
    private const int MaxInFlight = 1_000;

    private readonly Channel<bool> _inFlight = Channel.CreateBounded<bool>(MaxInFlight);

    /// <summary>Waits for a slot, which the caller must <see cref="Return"/>.</summary>
    /// <exception cref="StoreUnavailableException">No slot became free by the deadline.</exception>
    internal async Task TakeAsync(Deadline deadline)
    {
        if (_inFlight.Writer.TryWrite(true))
        {
            return;
        }

        using var limit = new CancellationTokenSource(deadline.Remaining(clock), clock);
        try
        {
            await _inFlight.Writer.WriteAsync(true, limit.Token);
        }
        catch (OperationCanceledException e)
        {
            throw new StoreUnavailableException("Too many leases are already being renewed or released.", e);
        }
    }

    internal void Return() => _inFlight.Reader.TryRead(out _);
}
