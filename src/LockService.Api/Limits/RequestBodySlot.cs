using System.IO.Pipelines;
using LockService.Api.Problems;
using LockService.Store.Requests;

namespace LockService.Api.Limits;

/// <summary>The slot and the deadline of a request body that is being received. Disposing it releases the slot.</summary>
internal sealed class RequestBodySlot : IDisposable
{
    private readonly ProblemResult _rejection;
    private readonly CancellationTokenSource _deadline;
    private readonly CancellationTokenRegistration _interruption;
    private LimiterSlot? _slot;

    /// <param name="slot">The slot to release, or null if the body got none.</param>
    /// <param name="body">The body, whose pending read returns at the deadline.</param>
    /// <param name="timeout">The time until the deadline.</param>
    /// <param name="rejection">The response to a body that misses the deadline.</param>
    internal RequestBodySlot(LimiterSlot? slot, PipeReader body, TimeSpan timeout, ProblemResult rejection, TimeProvider clock)
    {
        _slot = slot;
        _rejection = rejection;
        _deadline = new CancellationTokenSource(timeout, clock);

        // On HTTP/1.1, a read that a cancellation token ends stays in progress for Kestrel, which then fails to drain the body.
        _interruption = _deadline.Token.Register(() => Interrupt(body));
    }

    /// <exception cref="ProblemException">The deadline has passed.</exception>
    internal void ThrowIfLate()
    {
        if (_deadline.IsCancellationRequested)
        {
            throw new ProblemException(_rejection);
        }
    }

    /// <summary>Passes the slot of a complete large body on to its request, at the body's weight, unless the request is a holder's.</summary>
    /// <remarks>
    /// A parsed body can wait seconds for the <see cref="LoadSheddingFilter"/>. Without a slot, every connection could have one in memory.
    /// A holder's request does not wait there, and the <see cref="RequestBytesLimiter"/> bounds its bytes until its response.
    /// </remarks>
    internal void KeepUntilAdmitted(HttpContext context, int bodyBytes)
    {
        if (_slot is not { } slot || RequestContext.Current.IsHolder)
        {
            return;
        }

        _slot = null;
        slot.ReduceTo((bodyBytes + 1023) / 1024);
        context.Features.Set(new LargeBodyFeature(slot, bodyBytes));

        // An invalid or rejected request is never admitted.
        slot.HoldUntilResponse(context);
    }

    public void Dispose()
    {
        // This waits for a running callback, which could otherwise interrupt the next request that reuses the reader.
        _interruption.Dispose();
        _deadline.Dispose();
        _slot?.Dispose();
    }

    private static void Interrupt(PipeReader body)
    {
        try
        {
            body.CancelPendingRead();
        }
        catch (Exception)
        {
            // The request has just been aborted, which also ends the read. On the timer's thread, an exception would end the process.
        }
    }
}
