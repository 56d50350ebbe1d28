using LockService.Api.Limits.Limiters;

namespace LockService.Api.Limits;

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
