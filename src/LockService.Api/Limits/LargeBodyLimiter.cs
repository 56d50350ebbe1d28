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

/// <summary>The slot and the deadline of a long body that is being received. Disposing it releases the slot.</summary>
internal sealed class LargeBodySlot : IDisposable
{
    /// <summary>The deadline for receiving a long body. It allows 1 MiB at 280 kbit/s.</summary>
    private static readonly TimeSpan s_receivingTime = TimeSpan.FromSeconds(30);

    private readonly FairLimiterSlot _turn;
    private readonly CancellationTokenSource _late;
    private readonly CancellationTokenSource _over;

    internal LargeBodySlot(FairLimiterSlot turn, TimeProvider clock, CancellationToken aborted)
    {
        _turn = turn;
        _late = new CancellationTokenSource(s_receivingTime, clock);
        _over = CancellationTokenSource.CreateLinkedTokenSource(_late.Token, aborted);
    }

    /// <summary>Cancelled when the deadline passes or the client disconnects.</summary>
    internal CancellationToken Over => _over.Token;

    /// <summary>Whether the deadline has passed.</summary>
    internal bool IsLate => _late.IsCancellationRequested;

    public void Dispose()
    {
        _over.Dispose();
        _late.Dispose();
        _turn.Dispose();
    }
}
