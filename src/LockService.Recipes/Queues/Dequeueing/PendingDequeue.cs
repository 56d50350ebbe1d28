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
    private readonly Lock _gate = new();
    private bool _isLeasing;

    internal int Max => max;

    internal override int Weight => max;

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

    /// <summary>Records whether a write that leases messages to this request may be in flight.</summary>
    internal void SetLeasing(bool isLeasing)
    {
        lock (_gate)
        {
            _isLeasing = isLeasing;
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
