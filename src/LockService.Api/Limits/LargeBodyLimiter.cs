using LockService.Api.Connections;
using LockService.Api.Limits.Limiters;
using LockService.Api.Problems;

namespace LockService.Api.Limits;

/// <summary>
/// Limits how many request bodies over 64 KiB are received concurrently, because each is buffered in memory until it is complete. A request
/// that waits for a slot is not read, so TCP flow control holds its data at the client. Each body also has a deadline.
/// </summary>
internal sealed class LargeBodyLimiter(TimeProvider clock) : IDisposable
{
    /// <summary>Bodies up to this size need no slot, because they fit in the connection's read buffer.</summary>
    internal const int LongBytes = 64 * 1024;

    /// <summary>The number of concurrent long bodies. Each has up to 1 MiB.</summary>
    private const int MaxReceived = 64;

    private const int MaxOfOneCaller = 32;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly FairLimiter _turns = new(MaxReceived, MaxOfOneCaller);

    /// <summary>Waits for a slot to receive the rest of a long body.</summary>
    /// <exception cref="ProblemException">No slot became free in time.</exception>
    internal async Task<LargeBodySlot> BeginAsync(HttpContext context)
    {
        var turn = new FairLimiterSlot(_turns, CallerAddress.NameOf(context));
        bool hasTurn = await turn.TakeAsync(s_timeout, context.RequestAborted);
        if (!hasTurn)
        {
            throw new ProblemException(new QuotaExceeded("concurrent request bodies over 64 KiB", MaxOfOneCaller, MaxOfOneCaller));
        }

        return new LargeBodySlot(turn, clock, context.RequestAborted);
    }

    public void Dispose() => _turns.Dispose();
}
