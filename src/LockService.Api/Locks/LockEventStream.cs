using System.Text.Json;
using LockService.Api.Responses;
using LockService.Contracts;
using LockService.Contracts.Locks;
using LockService.Recipes.Leases;
using LockService.Store.Feeds;

namespace LockService.Api.Locks;

/// <summary>Converts lock and lease events to server-sent events.</summary>
internal static class LockEventStream
{
    internal static EventStream ToStream(this Subscription<LeaseEvent> events) =>
        new(events, async (most, cancellationToken) =>
            events.IsOver ? null : [.. (await events.ReadAsync(most, cancellationToken)).Select(ToSent)]
        );

    private static SentEvent ToSent(LeaseEvent change)
    {
        byte[] data = change.State is { } state
            ? JsonSerializer.SerializeToUtf8Bytes(state.ToReply(), ContractJson.Of<LockReply>())
            : JsonSerializer.SerializeToUtf8Bytes(change.ToReply(), ContractJson.Of<LockEventReply>());
        return new SentEvent(NameOf(change.Type), change.Id, data);
    }

    /// <summary>Returns the name of an event type in the stream.</summary>
    internal static string NameOf(LeaseEventType type) =>
        type switch
        {
            LeaseEventType.Resync => "resync",
            LeaseEventType.Queued => "queued",
            LeaseEventType.Acquired => "acquired",
            LeaseEventType.Renewed => "renewed",
            LeaseEventType.ExpiringSoon => "expiring-soon",
            LeaseEventType.Released => "released",
            LeaseEventType.Expired => "expired",
            LeaseEventType.Revoked => "revoked",
            _ => throw new InvalidOperationException($"Unknown event {type}."),
        };
}
