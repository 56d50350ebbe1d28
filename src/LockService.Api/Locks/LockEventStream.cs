using System.Text.Json;
using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Locks;

/// <summary>The events of a lock, or of a lease on one, as a client gets them.</summary>
internal static class LockEventStream
{
    internal static EventStream ToStream(this Subscription<LockEvent> events) =>
        new(events, async (most, cancellation) => events.IsOver ? null : [.. (await events.ReadAsync(most, cancellation)).Select(ToSent)]);

    private static SentEvent ToSent(LockEvent one)
    {
        byte[] data = one.State is { } state
            ? JsonSerializer.SerializeToUtf8Bytes(state.ToReply(), ContractJson.Of<LockReply>())
            : JsonSerializer.SerializeToUtf8Bytes(one.ToReply(), ContractJson.Of<LockEventReply>());
        return new SentEvent(NameOf(one.Type), one.Id, data);
    }

    /// <summary>What an event is called in a stream.</summary>
    internal static string NameOf(LockEventType type) =>
        type switch
        {
            LockEventType.Resync => "resync",
            LockEventType.Queued => "queued",
            LockEventType.Acquired => "acquired",
            LockEventType.Renewed => "renewed",
            LockEventType.ExpiringSoon => "expiring-soon",
            LockEventType.Released => "released",
            LockEventType.Expired => "expired",
            LockEventType.Broken => "broken",
            _ => throw new InvalidOperationException($"Unknown event {type}."),
        };
}
