using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Queues;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Workers;

/// <summary>Dequeues as many messages as there are free handler slots, runs the handlers, and extends all their leases in one request.</summary>
internal sealed partial class QueueConsumer(
    ServiceCaller calls,
    string path,
    Func<MessageReply, Lease, Task> handler,
    ConsumerOptions options,
    string owner,
    TimeProvider clock,
    ILogger logger
)
{
    /// <summary>The duration of one long poll, short enough for the idle timeout of a typical proxy.</summary>
    private static readonly TimeSpan s_pollTime = TimeSpan.FromSeconds(30);

    /// <summary>How long shutdown waits to learn whether the cancelled poll had leased messages.</summary>
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        using var slots = new SemaphoreSlim(options.Concurrency);
        using var renewals = new Renewals(ExtendAsync, AckRequest.MaxLeases, clock, logger);
        try
        {
            while (true)
            {
                await slots.WaitAsync(cancellationToken).ConfigureAwait(false);
                int reserved = 1;
                while (reserved < options.Concurrency && slots.Wait(0, CancellationToken.None))
                {
                    reserved++;
                }

                try
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    foreach ((MessageReply message, Lease lease) in await DequeueAsync(reserved, cancellationToken).ConfigureAwait(false))
                    {
                        reserved--;
                        renewals.Add(lease, options.Lease, this);

                        // On the thread pool, because a handler that blocks would otherwise delay the rest of the batch.
                        _ = Task.Run(() => ProcessAsync(message, lease, renewals, slots), CancellationToken.None);
                    }
                }
                catch (LockServiceException e) when (e.IsTransient)
                {
                    Log.NotExtended(logger, e.Message);
                }
                finally
                {
                    if (reserved > 0)
                    {
                        slots.Release(reserved);
                    }
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Cancellation is the normal way to stop a consumer.
        }
        finally
        {
            // Taking every slot waits for the running handlers.
            for (int i = 0; i < options.Concurrency; i++)
            {
                await slots.WaitAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// The response does not say when during the poll the messages were leased, so their leases are counted from the start of the request.
    /// After a long poll, too little lease time may remain, so the leases are extended before any handler starts.
    /// </summary>
    private async Task<IReadOnlyList<(MessageReply Message, Lease Lease)>> DequeueAsync(int max, CancellationToken cancellationToken)
    {
        var request = new DequeueRequest
        {
            Max = max,
            WaitMs = (long)s_pollTime.TotalMilliseconds,
            LeaseMs = (long)options.Lease.TotalMilliseconds,
            Owner = owner,
        };
        long countedFrom = clock.GetTimestamp();
        IReadOnlyList<MessageReply> messages = await PollAsync(Call.Post($"{path}/dequeue", request, s_pollTime), cancellationToken)
            .ConfigureAwait(false);
        if (messages.Count > 0 && clock.GetElapsedTime(countedFrom) > options.Lease / 10)
        {
            countedFrom = clock.GetTimestamp();
            string[] ids = [.. messages.Select(message => message.LeaseId)];
            IReadOnlyDictionary<string, TimeSpan?> extended = await ExtendAsync(ids, CancellationToken.None).ConfigureAwait(false);
            messages = [.. messages.Where(message => extended.ContainsKey(message.LeaseId))];
        }

        return [.. messages.Select(message => (message, new Lease(message.LeaseId, countedFrom, options.Lease, options.Lease / 5, clock)))];
    }

    /// <summary>
    /// Cancellation races with delivery: the service may already have leased messages, which would stay invisible until their leases
    /// expire. A retry with the same idempotency key and no wait returns them, and they are processed before the consumer stops.
    /// </summary>
    private async Task<IReadOnlyList<MessageReply>> PollAsync(Call call, CancellationToken cancellationToken)
    {
        try
        {
            return (await calls.SendUntilCancelledAsync(call, cancellationToken).ConfigureAwait(false)).Read<DequeueReply>().Messages;
        }
        catch (OperationCanceledException)
        {
            using var timeout = new CancellationTokenSource(s_settleTime);
            CallResult result = await calls.SendAsync(call.WithWait(TimeSpan.Zero), timeout.Token).ConfigureAwait(false);
            return result.Problem is null ? result.Read<DequeueReply>().Messages : [];
        }
    }

    private async Task ProcessAsync(MessageReply message, Lease lease, Renewals renewals, SemaphoreSlim slots)
    {
        try
        {
            string? failure = await RunHandlerAsync(message, lease).ConfigureAwait(false);
            Call call = failure is null ? Ack(message) : Nack(message, failure);
            (await calls.SendAsync(call, CancellationToken.None).ConfigureAwait(false)).ThrowIfFailed();
        }
        catch (Exception e)
        {
            Log.NotSettled(logger, message.MessageId, e.Message);
        }
        finally
        {
            renewals.Remove(lease);
            lease.Dispose();
            slots.Release();
        }
    }

    /// <returns>The reason for the failure; null if the handler ran to completion.</returns>
    private async Task<string?> RunHandlerAsync(MessageReply message, Lease lease)
    {
        try
        {
            await Callbacks.AwaitAsync(handler(message, lease)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            Log.HandlerFailed(logger, e, message.MessageId, message.DeliveryCount);
            return string.Concat(e.Message.EnumerateRunes().Take(NackRequest.MaxReasonLength));
        }

        // A handler may react to its cancelled token by returning early. The service would still accept an ack during the lease's
        // margin, and the unfinished message would be lost.
        return lease.IsHeld ? null : "The consumer lost the message's lease before its handler finished.";
    }

    private Call Ack(MessageReply message) => Call.Post($"{path}/ack", new AckRequest { LeaseIds = [message.LeaseId] });

    private Call Nack(MessageReply message, string reason)
    {
        var request = new NackRequest
        {
            LeaseIds = [message.LeaseId],
            DelayMs = (long?)options.RetryDelay?.TotalMilliseconds,
            Reason = reason,
        };
        return Call.Post($"{path}/nack", request);
    }

    private async Task<IReadOnlyDictionary<string, TimeSpan?>> ExtendAsync(string[] ids, CancellationToken cancellationToken)
    {
        // No idempotency key: extending twice is harmless.
        var request = new ExtendRequest { LeaseIds = ids, LeaseMs = (long)options.Lease.TotalMilliseconds };
        CallResult result = await calls
            .SendOnceAsync(Call.Post($"{path}/extend", request) with { Key = null }, cancellationToken)
            .ConfigureAwait(false);
        IReadOnlyList<string> lost = result.SucceededUnless(ErrorCodes.LeaseLost) ? result.Read<ExtendReply>().Lost : ids;
        return ids.Except(lost).ToDictionary(id => id, _ => (TimeSpan?)options.Lease);
    }

    private static partial class Log
    {
        [LoggerMessage(
            1,
            LogLevel.Warning,
            "The handler failed on message {Id} in delivery {Delivery}. Returning the message to the queue."
        )]
        internal static partial void HandlerFailed(ILogger logger, Exception failure, string id, int delivery);

        [LoggerMessage(2, LogLevel.Warning, "Could not acknowledge or return message {Id}, so it may be delivered again: {Reason}")]
        internal static partial void NotSettled(ILogger logger, string id, string reason);

        [LoggerMessage(3, LogLevel.Warning, "Could not extend the leases of dequeued messages, so they will be delivered again: {Reason}")]
        internal static partial void NotExtended(ILogger logger, string reason);
    }
}
