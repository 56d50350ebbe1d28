using LockService.Api.Responses;
using LockService.Recipes.Leases;

namespace LockService.Api.Locks;

/// <summary>Converts lock and lease events to server-sent events.</summary>
internal static class LockEventStream
{
    internal static SentEvent ToSent(LeaseEvent change) =>
        change.State is { } state
            ? SentEvent.Of(NameOf(change.Type), change.Id, state.ToReply())
            : SentEvent.Of(NameOf(change.Type), change.Id, change.ToReply());

    /// <summary>Returns the name of an event type in the stream.</summary>
    internal static string NameOf(LeaseEventType type) =>
        type switch
        {
            LeaseEventType.Resync => "resync",
            LeaseEventType.Queued => "queued",
            LeaseEventType.Acquired => "acquired",
            LeaseEventType.Renewed => "renewed",
            LeaseEventType.Released => "released",
            LeaseEventType.Expired => "expired",
            LeaseEventType.Revoked => "revoked",
            _ => throw new InvalidOperationException($"Unknown event {type}."),
        };
}
