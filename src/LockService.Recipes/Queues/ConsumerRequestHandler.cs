using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Idempotency;
using LockService.Store.Instances;
using LockService.Store.Quotas;
using LockService.Store.Requests;

namespace LockService.Recipes.Queues;

/// <summary>
/// Executes the validated requests of consumers: dequeue, ack, nack and extend. The retry of a dequeue with an idempotency key also
/// restarts the leases that its first attempt granted. Thread-safe.
/// </summary>
internal sealed class ConsumerRequestHandler(
    DeliveryOperations operations,
    LeasingLimiter limiter,
    IdempotentRequests idempotency,
    StoreQuotas quotas,
    SharedClock sharedClock,
    InstanceLifetime lifetime,
    CoordinationOptions options,
    TimeProvider clock
)
{
    /// <summary>Counts and limits the dequeues that are waiting for a message.</summary>
    internal FairLimiter Waiters { get; } = new(options.MaxWaiters);

    /// <inheritdoc cref="QueueRecipe.DequeueAsync" path="/summary"/>
    internal Task<IReadOnlyList<LeasedMessage>> DequeueAsync(
        LocalQueue queue,
        int max,
        TimeSpan wait,
        TimeSpan lease,
        string? owner,
        CallerLiveness? liveness,
        KeyedRequest? key,
        CancellationToken cancellationToken
    )
    {
        // Omit the owner from the delivery history if the store is nearly full. The quotas never reject the write for a redelivery, so they
        // could not stop this optional text from using up the remaining capacity.
        owner = quotas.IsNearlyFull ? null : owner;
        return idempotency.RunAsync(
            key?.AsSingleWrite(),
            (record, deadline) =>
            {
                long waitsUntil = Deadline.After(wait, clock).Timestamp;
                var request = new PendingDequeue(
                    max,
                    lease,
                    owner,
                    waitsUntil,
                    Deadline.After(wait + options.StoreDeadline, clock),
                    record,
                    liveness
                )
                {
                    Draining = lifetime.Draining,
                };

                if (record is null)
                {
                    return WaitForMessagesAsync(queue, request, wait, cancellationToken);
                }

                return idempotency.WaitUnlessRecordedAsync(
                    record,
                    stop => WaitForMessagesAsync(queue, request, wait, stop),
                    request.StartsToWait,
                    deadline,
                    cancellationToken
                );
            },
            async (outcome, deadline) => (await ReplayAsync(queue, QueueOutcomeSerializer.Parse(outcome.Json), lease, deadline), true)
        );
    }

    /// <inheritdoc cref="QueueRecipe.AckAsync" path="/summary"/>
    internal Task<IReadOnlyList<string>> AckAsync(LocalQueue queue, IReadOnlyList<string> leaseIds, CancellationToken cancellationToken) =>
        operations.EndAsync(queue.TailCache, leaseIds, _ => Task.CompletedTask, (_, _) => null, NewDeadline(), cancellationToken);

    /// <inheritdoc cref="QueueRecipe.EnlistAck" path="/summary"/>
    internal AckParticipant EnlistAck(LocalQueue queue, IReadOnlyList<string> leaseIds) =>
        operations.NewParticipant(queue.TailCache, leaseIds);

    /// <inheritdoc cref="QueueRecipe.NackAsync" path="/summary"/>
    internal Task<IReadOnlyList<string>> NackAsync(
        LocalQueue queue,
        IReadOnlyList<string> leaseIds,
        DeliveryEnd outcome,
        TimeSpan? delay,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        // Omit the reason from the delivery history if the store is nearly full. The quotas never reject a nack, so they could not stop
        // this optional text from using up the remaining capacity.
        reason = quotas.IsNearlyFull ? null : reason;
        TimeSpan postponement = outcome == DeliveryEnd.Released ? delay.GetValueOrDefault() : TimeSpan.Zero;
        return operations.EndAsync(
            queue.TailCache,
            leaseIds,
            PrepareAsync,
            (leased, settings) =>
                leased.Ended(settings, outcome, reason, delay, sharedClock.Latest).Postponed(postponement, sharedClock.WallMs),
            NewDeadline(),
            cancellationToken
        );

        async Task PrepareAsync(Deadline deadline)
        {
            // Read the current settings, because another instance may have changed the backoff or the maximum deliveries.
            VersionedTail? tail = await queue.TailCache.ReadAndCacheAsync(deadline);
            TimeSpan? backoff = outcome == DeliveryEnd.Failed ? tail?.Record.Settings.Backoff : null;
            if ((delay ?? backoff) > TimeSpan.Zero)
            {
                await sharedClock.EnsureSynchronizedAsync(cancellationToken);
            }
        }
    }

    /// <inheritdoc cref="QueueRecipe.ExtendAsync" path="/summary"/>
    internal Task<ExtendResult> ExtendAsync(
        LocalQueue queue,
        IReadOnlyList<string> leaseIds,
        TimeSpan? lease,
        CancellationToken cancellationToken
    ) => operations.ExtendAsync(queue.TailCache, leaseIds, lease ?? TimeSpan.Zero, NewDeadline(), cancellationToken);

    private Deadline NewDeadline() => Deadline.After(options.StoreDeadline, clock);

    /// <summary>Waits for a place until the given deadline, and then replays the dequeue with a new deadline.</summary>
    private async Task<IReadOnlyList<LeasedMessage>> ReplayAsync(
        LocalQueue queue,
        IReadOnlyList<string> leaseIds,
        TimeSpan lease,
        Deadline deadline
    )
    {
        using LimiterSlot place = limiter.RequestReplayPlace(RequestContext.Current.Client, leaseIds);
        if (!place.IsHeld)
        {
            RequestContext.Current.ReleaseWorkSlot();
            using var overdue = new CancellationTokenSource(deadline.Remaining(clock), clock);
            if (!await place.WaitAsync(overdue.Token))
            {
                throw new OverloadedException();
            }
        }

        return await operations.ReplayAsync(queue.TailCache, leaseIds, lease, NewDeadline());
    }

    private async Task<IReadOnlyList<LeasedMessage>> WaitForMessagesAsync(
        LocalQueue queue,
        PendingDequeue request,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        using IDisposable? reservation = ReserveIfWaiting(wait);
        using CancellationTokenRegistration draining = request.Draining.Register(queue.Dequeues.Wake);
        using CancellationTokenRegistration overdue = AbandonAtDrainDeadline(request, wait);
        using ITimer timeout = clock.CreateTimer(
            _ => queue.Dequeues.OnDeadline(request),
            state: null,
            request.Deadline.Remaining(clock),
            Timeout.InfiniteTimeSpan
        );
        queue.Dequeues.Add(request);
        return await request.WaitAsync(cancellationToken);
    }

    private LimiterSlot? ReserveIfWaiting(TimeSpan wait)
    {
        if (wait > TimeSpan.Zero)
        {
            return Waiters.TryTake(RequestContext.Current.Client) ?? throw new TooManyWaitersException(options.MaxWaiters);
        }

        return null;
    }

    private CancellationTokenRegistration AbandonAtDrainDeadline(PendingDequeue request, TimeSpan wait)
    {
        // The loop hangs while ZooKeeper is unavailable, and must not hold up a drain. A request that arrives during a shutdown still waits
        // for the loop, because a message may be ready for it.
        bool mayAbandon = wait > TimeSpan.Zero && !lifetime.Stopping.IsCancellationRequested;
        if (!mayAbandon)
        {
            return default;
        }

        return lifetime.DrainDeadline.Register(request.Drain);
    }
}
