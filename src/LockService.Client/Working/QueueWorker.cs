using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Working;

/// <summary>Takes messages of one queue whenever a handler is free, and extends all their leases in one request.</summary>
internal sealed partial class QueueWorker(
    ServiceCaller calls,
    string path,
    Func<MessageReply, Lease, Task> handler,
    WorkerOptions options,
    string owner,
    TimeProvider clock,
    ILogger logger
)
{
    /// <summary>How long one request waits for messages: short enough for proxies.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(30);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        options.ThrowIfInvalid();
        using var free = new SemaphoreSlim(options.Concurrency);
        using var renewals = new Renewals(ExtendAsync, AckRequest.MaxLeases, clock, logger);
        try
        {
            while (true)
            {
                await free.WaitAsync(cancellation).ConfigureAwait(false);
                int more = 1;
                while (more < options.Concurrency && free.Wait(0, CancellationToken.None))
                {
                    more++;
                }

                int taken = 0;
                try
                {
                    foreach ((MessageReply message, Lease lease) in await TakeAsync(more, cancellation).ConfigureAwait(false))
                    {
                        taken++;
                        _ = HandleAsync(message, lease, renewals, free);
                    }
                }
                catch (LockServiceException e) when (e.IsPassing)
                {
                    // It was tried until the client's retry timeout was over; a worker has more.
                    Log.Away(logger, e.Message);
                }
                finally
                {
                    if (more > taken)
                    {
                        free.Release(more - taken);
                    }
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // This is how the work ends.
        }
        finally
        {
            for (int i = 0; i < options.Concurrency; i++)
            {
                await free.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// The answer does not say how long it was held back. So leases are counted from before the request, and if that took long they are extended first.
    /// </summary>
    private async Task<IReadOnlyList<(MessageReply Message, Lease Lease)>> TakeAsync(int most, CancellationToken cancellation)
    {
        long countedFrom = clock.GetTimestamp();
        var request = new DequeueRequest
        {
            Max = most,
            WaitMs = (long)s_wait.TotalMilliseconds,
            LeaseMs = (long)options.Lease.TotalMilliseconds,
            Owner = owner,
        };
        Answer answer = await calls.SendAsync(Call.Post($"{path}/dequeue", request, s_wait), cancellation).ConfigureAwait(false);
        IReadOnlyList<MessageReply> messages = answer.Read<DequeueReply>().Messages;
        if (messages.Count > 0 && clock.GetElapsedTime(countedFrom) > options.Lease / 10)
        {
            countedFrom = clock.GetTimestamp();
            string[] ids = [.. messages.Select(message => message.LeaseId)];
            IReadOnlyDictionary<string, TimeSpan?> extended = await ExtendAsync(ids, CancellationToken.None).ConfigureAwait(false);
            messages = [.. messages.Where(message => extended.ContainsKey(message.LeaseId))];
        }

        return [.. messages.Select(message => (message, new Lease(message.LeaseId, countedFrom, options.Lease, options.Lease / 5, clock)))];
    }

    private async Task HandleAsync(MessageReply message, Lease lease, Renewals renewals, SemaphoreSlim free)
    {
        renewals.Add(lease, options.Lease, this);
        try
        {
            string[] ids = [message.LeaseId];
            TimeSpan pause = options.PauseAfter(message.DeliveryCount);
            string? failure = await TryHandleAsync(message, lease, pause).ConfigureAwait(false);
            await SendAsync(
                    failure is null
                        ? Call.Post($"{path}/ack", new AckRequest { LeaseIds = ids })
                        : Call.Post(
                            $"{path}/nack",
                            new NackRequest
                            {
                                LeaseIds = ids,
                                DelayMs = (long)pause.TotalMilliseconds,
                                Reason = failure,
                            }
                        )
                )
                .ConfigureAwait(false);
        }
        catch (LockServiceException e)
        {
            Log.Lost(logger, message.MessageId, e.Message);
        }
        finally
        {
            renewals.Remove(lease);
            lease.Dispose();
            free.Release();
        }
    }

    /// <returns>Why it failed, as briefly as messages remember it; null if it did not.</returns>
    private async Task<string?> TryHandleAsync(MessageReply message, Lease lease, TimeSpan pause)
    {
        try
        {
            await handler(message, lease).ConfigureAwait(false);
            return null;
        }
        catch (Exception e)
        {
            Log.Failed(logger, e, message.MessageId, message.DeliveryCount, pause);
            return string.Concat(e.Message.EnumerateRunes().Take(NackRequest.MaxReasonLength));
        }
    }

    private async Task SendAsync(Call call) => (await calls.SendAsync(call, CancellationToken.None).ConfigureAwait(false)).ThrowIfRefused();

    private async Task<IReadOnlyDictionary<string, TimeSpan?>> ExtendAsync(string[] ids, CancellationToken cancellation)
    {
        // Without a key: an extension that is sent twice is one extension.
        var request = new ExtendRequest { LeaseIds = ids, LeaseMs = (long)options.Lease.TotalMilliseconds };
        Answer answer = await calls
            .SendOnceAsync(Call.Post($"{path}/extend", request) with { Key = null }, cancellation)
            .ConfigureAwait(false);
        IReadOnlyList<string> lost = answer.IsUnless(ErrorCodes.LeaseLost) ? answer.Read<ExtendReply>().Lost : ids;
        return ids.Except(lost).ToDictionary(id => id, _ => (TimeSpan?)options.Lease);
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The handler of message {Id} failed in delivery {Delivery}; it comes back after {Pause}.")]
        internal static partial void Failed(ILogger logger, Exception failure, string id, int delivery, TimeSpan pause);

        [LoggerMessage(2, LogLevel.Warning, "Message {Id} comes back, unless it was acknowledged: {Reason}")]
        internal static partial void Lost(ILogger logger, string id, string reason);

        [LoggerMessage(3, LogLevel.Warning, "No messages can be taken: {Reason}")]
        internal static partial void Away(ILogger logger, string reason);
    }
}
