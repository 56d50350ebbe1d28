using System.Diagnostics;
using LockService.Client.Calls;
using LockService.Client.Leasing;
using LockService.Contracts;
using LockService.Contracts.Queues;
using Microsoft.Extensions.Logging;

namespace LockService.Client.Workers;

/// <summary>Dequeues as many messages as there are free handler slots, runs the handlers, and extends all their leases in one request.</summary>
/// <remarks>
/// A consumer stops in three steps, which by default end within the 30 s that Kubernetes and the .NET host allow:
/// <list type="number">
/// <item>It stops dequeuing, and releases the messages that it has not started. Handlers that finish within
/// <see cref="ConsumerOptions.ShutdownTimeout"/> are acknowledged.</item>
/// <item>It cancels the other handlers, waits up to <see cref="CancellationTime"/> for them, and returns their messages.</item>
/// <item>It gives up on acks and nacks that the service has not confirmed.</item>
/// </list>
/// </remarks>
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

    /// <summary>How long a stopping consumer retries acks and nacks after its cancelled handlers have had their time.</summary>
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(5);

    private static readonly Failure s_lost = new("The consumer lost the message's lease before its handler finished.");
    private static readonly Failure s_stopped = new("The consumer was stopped before its handler finished.", TimeSpan.Zero);
    private static readonly Failure s_unstarted = new("The consumer did not start its handler.", null, NackOutcome.Released);

    /// <summary>How long a stopping consumer waits for a handler that it has cancelled.</summary>
    internal static TimeSpan CancellationTime { get; } = TimeSpan.FromSeconds(3);

    /// <param name="stop">Starts the shutdown at step 1.</param>
    /// <param name="stopNow">Starts the shutdown at step 2, or moves it on to that step.</param>
    internal async Task RunAsync(CancellationToken stop, CancellationToken stopNow)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stop, stopNow);
        using var cancelHandlers = CancellationTokenSource.CreateLinkedTokenSource(stopNow);
        using var giveUp = new CancellationTokenSource();
        using CancellationTokenRegistration first = stopping.Token.Register(() => cancelHandlers.CancelAfter(options.ShutdownTimeout));
        using CancellationTokenRegistration second = cancelHandlers.Token.Register(() =>
            giveUp.CancelAfter(CancellationTime + s_settleTime)
        );
        CancellationToken cancellationToken = stopping.Token;
        using var slots = new SemaphoreSlim(options.Concurrency);
        using var renewals = new Renewals(ExtendAsync, AckRequest.MaxLeases, clock, logger);
        try
        {
            while (true)
            {
                await slots.WaitAsync(cancellationToken).ConfigureAwait(false);
                int reserved = 1;
                while (reserved < DequeueRequest.MaxMessages && slots.Wait(0, CancellationToken.None))
                {
                    reserved++;
                }

                try
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    foreach (
                        (MessageReply message, Lease lease) in await DequeueAsync(reserved, cancellationToken, giveUp.Token)
                            .ConfigureAwait(false)
                    )
                    {
                        reserved--;
                        lease.BeginHold(ClientTelemetry.KindOf(path));
                        renewals.Add(lease, options.Lease, this);
                        _ = ProcessAsync(message, lease, renewals, slots, cancellationToken, cancelHandlers.Token, giveUp.Token);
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
            // A permanent error stops the consumer too.
            await stopping.CancelAsync().ConfigureAwait(false);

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
    private async Task<IReadOnlyList<(MessageReply Message, Lease Lease)>> DequeueAsync(
        int max,
        CancellationToken cancellationToken,
        CancellationToken giveUp
    )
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
            string[] ids = [.. messages.Select(message => message.LeaseId)];
            CallResult result = await calls.SendAsync(Extend(ids), giveUp).ConfigureAwait(false);
            Dictionary<string, TimeSpan?> extended = ExtendedBy(result, ids);
            countedFrom = result.SentAt;
            messages = [.. messages.Where(message => extended.ContainsKey(message.LeaseId))];
        }

        return [.. messages.Select(message => (message, new Lease(message.LeaseId, countedFrom, options.Lease, options.Lease / 5, clock)))];
    }

    /// <summary>
    /// Cancellation races with delivery: the service may already have leased messages, which would stay invisible until their leases
    /// expire. A retry with the same idempotency key and no wait returns them, and they are released before the consumer stops.
    /// </summary>
    private async Task<IReadOnlyList<MessageReply>> PollAsync(Call call, CancellationToken cancellationToken)
    {
        try
        {
            return (await calls.SendUntilCancelledAsync(call, cancellationToken).ConfigureAwait(false)).Read<DequeueReply>().Messages;
        }
        catch (OperationCanceledException)
        {
            return (await calls.TryWithdrawAsync(call).ConfigureAwait(false))?.Read<DequeueReply>().Messages ?? [];
        }
    }

    private async Task ProcessAsync(
        MessageReply message,
        Lease lease,
        Renewals renewals,
        SemaphoreSlim slots,
        CancellationToken stopping,
        CancellationToken cancelHandler,
        CancellationToken giveUp
    )
    {
        try
        {
            using Activity? span = ClientTelemetry.Start("process", path, ActivityKind.Consumer, message.Traceparent);
            span?.SetTag("messaging.system", "lockservice")
                .SetTag("messaging.operation.name", "process")
                .SetTag("messaging.operation.type", "process")
                .SetTag("messaging.destination.name", span.GetTagItem(ClientTelemetry.NameTag))
                .SetTag("messaging.message.id", message.MessageId);
            bool mayStart = !stopping.IsCancellationRequested && lease.IsHeld;
            Failure? failure = mayStart
                ? await RunHandlerAsync(message, lease, renewals, cancelHandler).ConfigureAwait(false)
                : s_unstarted;
            if (failure is { Outcome: not NackOutcome.Released })
            {
                span?.SetStatus(ActivityStatusCode.Error, failure.Reason);
            }

            // The hold ends here. A renewal that crosses the ack finds the lease gone, and that must not be counted as a loss.
            lease.Dispose();
            Call call = failure is null ? Ack(message) : Nack(message, failure);
            (await calls.SendAsync(call, giveUp).ConfigureAwait(false)).ThrowIfFailed();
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

    /// <returns>Null if the handler ran to completion.</returns>
    private async Task<Failure?> RunHandlerAsync(MessageReply message, Lease lease, Renewals renewals, CancellationToken cancelHandler)
    {
        // On the thread pool, because a handler that blocks would otherwise delay the rest of the batch, and the shutdown.
        var work = Task.Run(() => Callbacks.AwaitAsync(handler(message, lease)), CancellationToken.None);
        await work.WaitAsync(cancelHandler).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!work.IsCompleted)
        {
            Log.HandlerCancelled(logger, message.MessageId);
            renewals.Remove(lease);
            lease.GiveUp();
            await work.WaitAsync(CancellationTime, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return s_stopped;
        }

        try
        {
            await work.ConfigureAwait(false);
        }
        catch (ReleaseMessageException e)
        {
            return new Failure(e.Message, e.Delay, NackOutcome.Released);
        }
        catch (RejectMessageException e) when (lease.IsHeld)
        {
            // After a loss, the handler may have mistaken its own cancellation for a fault of the message.
            Log.Rejected(logger, e, message.MessageId);
            return new Failure(e.Message, null, NackOutcome.Rejected);
        }
        catch (Exception e)
        {
            Log.HandlerFailed(logger, e, message.MessageId, message.DeliveryCount);
            return new Failure(e.Message, options.RetryDelay);
        }

        // A handler may react to its cancelled token by returning early. The service would still accept an ack during the lease's
        // margin, and the unfinished message would be lost.
        return lease.IsHeld ? null : s_lost with { Delay = options.RetryDelay };
    }

    private Call Ack(MessageReply message) => Call.EndLease($"{path}/ack", new AckRequest { LeaseIds = [message.LeaseId] });

    private Call Nack(MessageReply message, Failure failure)
    {
        var request = new NackRequest
        {
            LeaseIds = [message.LeaseId],
            Outcome = failure.Outcome,
            DelayMs = (long?)failure.Delay?.TotalMilliseconds,
            Reason = failure.Reason,
        };
        return Call.EndLease($"{path}/nack", request);
    }

    private async Task<IReadOnlyDictionary<string, TimeSpan?>> ExtendAsync(
        string[] ids,
        long resendAt,
        CancellationToken cancellationToken
    ) => ExtendedBy(await calls.SendOnceAsync(Extend(ids), resendAt, cancellationToken).ConfigureAwait(false), ids);

    private Call Extend(string[] ids)
    {
        var request = new ExtendRequest { LeaseIds = ids, LeaseMs = (long)options.Lease.TotalMilliseconds };
        return Call.Idempotent($"{path}/extend", request);
    }

    private Dictionary<string, TimeSpan?> ExtendedBy(CallResult result, string[] ids)
    {
        IReadOnlyList<string> lost = result.SucceededUnless(ErrorCodes.LeaseLost) ? result.Read<ExtendReply>().Lost : ids;
        return ids.Except(lost).ToDictionary(id => id, _ => (TimeSpan?)options.Lease);
    }

    /// <summary>Why a message is returned to the queue.</summary>
    /// <param name="Reason">The text for the message's delivery history.</param>
    /// <param name="Delay">Overrides the delay before the next delivery.</param>
    /// <param name="Outcome">How the delivery counts.</param>
    private sealed record Failure(string Reason, TimeSpan? Delay = null, NackOutcome Outcome = NackOutcome.Failed);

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

        [LoggerMessage(
            4,
            LogLevel.Warning,
            "The consumer is stopping, and the handler of message {Id} has not finished. Cancelling it and returning the message to the queue."
        )]
        internal static partial void HandlerCancelled(ILogger logger, string id);

        [LoggerMessage(5, LogLevel.Warning, "The handler rejected message {Id}. Making it a dead letter.")]
        internal static partial void Rejected(ILogger logger, Exception failure, string id);
    }
}
