using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Queues;

namespace LockService.Client.Workers;

/// <summary>Lets a consumer's acks share requests, so that it needs no connection for each slot. Thread-safe.</summary>
/// <remarks>
/// An ack waits only while two requests are in flight, and never for a request to fill. A request stops counting after 250 ms or its first
/// failure, so that an instance that hangs does not hold up the acks that another instance could take.
/// </remarks>
/// <param name="path">The queue's path.</param>
/// <param name="send">Sends a request, with its retries.</param>
/// <param name="clock">The clock.</param>
internal sealed class AckBatcher(string path, Func<Call, Task<CallResult>> send, TimeProvider clock)
{
    private const int MaxInFlight = 2;

    private static readonly TimeSpan s_maxTimeInFlight = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();

    /// <summary>Empty unless <see cref="MaxInFlight"/> is reached.</summary>
    private readonly List<Ack> _waiting = [];
    private int _inFlight;

    /// <summary>Acknowledges a message, and throws the error of the request if that fails.</summary>
    /// <returns>False if the service reports the lease as lost.</returns>
    internal Task<bool> AckAsync(string leaseId)
    {
        var ack = new Ack(leaseId, new(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_gate)
        {
            if (_inFlight >= MaxInFlight)
            {
                _waiting.Add(ack);
                return ack.Result.Task;
            }

            _inFlight++;
        }

        _ = SendAsync([ack]);
        return ack.Result.Task;
    }

    private async Task SendAsync(Ack[] batch)
    {
        using var inFlight = new CancellationTokenSource(s_maxTimeInFlight, clock);
        inFlight.Token.UnsafeRegister(_ => SendWaiting(), state: null);
        try
        {
            string[] ids = [.. batch.Select(ack => ack.LeaseId)];
            Call call = Call.EndLease($"{path}/ack", new AckRequest { LeaseIds = ids }) with { OnRetry = inFlight.Cancel };
            IReadOnlyList<string> lost = LostIn(await send(call).ConfigureAwait(false), ids);
            foreach (Ack ack in batch)
            {
                ack.Result.SetResult(!lost.Contains(ack.LeaseId));
            }
        }
        catch (Exception e)
        {
            foreach (Ack ack in batch)
            {
                ack.Result.TrySetException(e);
            }
        }
        finally
        {
            inFlight.Cancel();
        }
    }

    /// <summary>Runs once for each request, when it stops counting as in flight.</summary>
    private void SendWaiting()
    {
        Ack[][] batches;
        lock (_gate)
        {
            _inFlight--;
            if (_inFlight >= MaxInFlight)
            {
                return;
            }

            batches = [.. _waiting.Chunk(AckRequest.MaxLeases)];
            _waiting.Clear();
            _inFlight += batches.Length;
        }

        foreach (Ack[] batch in batches)
        {
            // The request must not join the trace of the message whose ack has just ended.
            _ = Background.Run(() => SendAsync(batch));
        }
    }

    /// <summary>The result has no body after an attempt with an unknown outcome, which may itself have ended the leases.</summary>
    /// <exception cref="LockServiceException">The request failed.</exception>
    private static IReadOnlyList<string> LostIn(CallResult result, string[] ids)
    {
        if (!result.SucceededUnless(ErrorCodes.LeaseLost))
        {
            return ids;
        }

        return result.Body.Length == 0 ? [] : result.Read<AckReply>().Lost;
    }

    private sealed record Ack(string LeaseId, TaskCompletionSource<bool> Result);
}
