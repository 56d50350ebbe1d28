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
    private readonly HashSet<Ack[]> _inFlight = [];

    /// <summary>Acknowledges a message, and throws the error of the request if that fails.</summary>
    /// <returns>False if the service reports the lease as lost.</returns>
    internal Task<bool> AckAsync(string leaseId)
    {
        var ack = new Ack(leaseId, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Ack[] batch;
        lock (_gate)
        {
            if (_inFlight.Count >= MaxInFlight)
            {
                _waiting.Add(ack);
                return ack.Result.Task;
            }

            batch = [ack];
            _inFlight.Add(batch);
        }

        _ = SendAsync(batch);
        return ack.Result.Task;
    }

    private async Task SendAsync(Ack[] batch)
    {
        // Not a CancellationTokenSource, which drops its callbacks if it is disposed while its timer fires.
        using ITimer timer = clock.CreateTimer(_ => StopCounting(batch), state: null, s_maxTimeInFlight, Timeout.InfiniteTimeSpan);
        try
        {
            string[] ids = [.. batch.Select(ack => ack.LeaseId)];
            Call call = Call.EndLease($"{path}/ack", new AckRequest { LeaseIds = ids }) with { OnRetry = () => StopCounting(batch) };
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
            StopCounting(batch);
        }
    }

    /// <summary>Stops counting a request as in flight, and sends the waiting acks if that frees capacity. Idempotent.</summary>
    private void StopCounting(Ack[] request)
    {
        Ack[][] batches;
        lock (_gate)
        {
            _inFlight.Remove(request);
            if (_inFlight.Count >= MaxInFlight)
            {
                return;
            }

            batches = [.. _waiting.Chunk(AckRequest.MaxLeases)];
            _waiting.Clear();
            _inFlight.UnionWith(batches);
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
