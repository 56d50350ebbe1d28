using System.Diagnostics;
using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Idempotency;

namespace LockService.Recipes.Queueing.Dequeueing;

/// <summary>A caller that wants messages; answered with none if there was none in time.</summary>
internal sealed class PendingDequeue(
    int max,
    TimeSpan lease,
    string? owner,
    long waitsUntil,
    OutcomeRecord? record,
    CallerLiveness? liveness
) : SharedCall<IReadOnlyList<LeasedMessage>>
{
    internal int Max => max;

    /// <summary>What the caller's request is doing, if that is recorded.</summary>
    internal Activity? Caller { get; } = Tracing.Caller;

    internal TimeSpan Lease => lease;

    /// <summary>Who that is, for the history of the messages; null if it does not say.</summary>
    internal string? Owner => owner;

    /// <summary>Until when the caller waits for a first message, as a timestamp of the clock.</summary>
    internal long WaitsUntil => waitsUntil;

    /// <summary>What the leasing must create along with it; null for nothing.</summary>
    internal OutcomeRecord? Record => record;

    /// <inheritdoc cref="CallerLiveness.IsSuspected"/>
    internal bool IsSuspected => liveness is { IsSuspected: true };
}

/// <summary>A message that is taken for a caller: as it was ready, its delivery, and the record of that once the message is leased.</summary>
internal sealed record TakenMessage(PendingDequeue For, ReadyMessage Seen, DeliveryId Id, DeliveryRecord Record);
