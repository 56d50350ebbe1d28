using System.Diagnostics;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Storage;
using LockService.Store;
using LockService.Store.Batching.Writes;
using LockService.Store.Idempotency;
using LockService.Store.Requests;
using LockService.Store.Telemetry;

namespace LockService.Recipes.Queues.Dequeueing;

/// <summary>A waiting dequeue request. It completes with an empty list on timeout.</summary>
internal sealed class PendingDequeue(
    int max,
    TimeSpan lease,
    string? owner,
    long waitsUntil,
    Deadline deadline,
    IdempotencyRecord? record,
    CallerLiveness? liveness
) : WriteRequest<IReadOnlyList<LeasedMessage>>(deadline, record)
{
    /// <summary>The most messages in one response.</summary>
    private const int MaxMessages = 90;

    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isLeasing;

    internal int Max { get; } = Math.Min(max, MaxMessages);

    internal override int Weight => Max;

    /// <summary>Completes when the request has found the queue empty, and starts to wait for a message.</summary>
    internal Task StartsToWait => _waiting.Task;

    /// <summary>Once this is cancelled, the request fails instead of waiting for a message.</summary>
    internal CancellationToken Draining { get; init; }

    /// <summary>The request's trace activity; null if it is not sampled.</summary>
    internal Activity? Caller { get; } = Tracing.Caller;

    internal TimeSpan Lease => lease;

    /// <summary>The consumer's name for the delivery history; null for none.</summary>
    internal string? Owner => owner;

    /// <summary>The monotonic timestamp until which the request waits for a first message.</summary>
    internal long WaitsUntil => waitsUntil;

    /// <inheritdoc cref="CallerLiveness.IsSuspected"/>
    internal bool IsSuspected => liveness is { IsSuspected: true };

    /// <summary>Returns the request's work slot, and completes <see cref="StartsToWait"/>.</summary>
    internal void StartToWait()
    {
        Context.ReleaseWorkSlot();
        _waiting.TrySetResult();
    }

    /// <summary>Records that a write which leases messages to this request may be in flight, until <see cref="EndLeasing"/>.</summary>
    /// <returns>False if the request has already completed. Its client may have learned that nothing was leased.</returns>
    internal bool TryBeginLeasing()
    {
        lock (_gate)
        {
            _isLeasing = !IsCompleted;
            return _isLeasing;
        }
    }

    internal void EndLeasing()
    {
        lock (_gate)
        {
            _isLeasing = false;
        }
    }

    /// <summary>Fails the request because it has waited behind others for too long, unless its write has begun. Thread-safe.</summary>
    internal void RejectAsOverloaded()
    {
        lock (_gate)
        {
            if (!_isLeasing && !IsCompleted)
            {
                TrySetException(new OverloadedException());
            }
        }
    }

    /// <summary>Fails the request because this instance is draining. Thread-safe, because the loop may be waiting for ZooKeeper.</summary>
    internal void Drain()
    {
        lock (_gate)
        {
            var draining = new DrainingException();
            TrySetException(_isLeasing ? new OutcomeUnknownException("Messages may have been leased.", draining) : draining);
        }
    }
}

/// <summary>A ready message that is assigned to a request, with the lease id and the delivery record that leasing it will write.</summary>
internal sealed record TakenMessage(PendingDequeue Request, ReadyMessage Ready, DeliveryId Id, DeliveryRecord Record);
