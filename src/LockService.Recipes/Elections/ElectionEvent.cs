using System.Text;
using LockService.Recipes.Leases;
using LockService.Store.Feeds;

namespace LockService.Recipes.Elections;

/// <summary>Something that happened in an election.</summary>
public sealed record ElectionEvent(ElectionEventType Type, string Name) : CoordinationEvent
{
    /// <inheritdoc/>
    public override bool IsResync => Type == ElectionEventType.Resync;

    /// <summary>The name of the present or former leader; null for <see cref="ElectionEventType.Resync"/>.</summary>
    public string? Candidate { get; init; }

    /// <summary>The leader's published JSON value.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The leader's term.</summary>
    public long? Term { get; init; }

    /// <summary>The whole state; only for <see cref="ElectionEventType.Resync"/>.</summary>
    public ElectionState? State { get; init; }

    /// <summary>Translates an event of the underlying lock; null if it does not change the leader or its value.</summary>
    internal static ElectionEvent? Of(LeaseEvent next)
    {
        ElectionEventType? type = next.Type switch
        {
            LeaseEventType.Resync => ElectionEventType.Resync,
            LeaseEventType.Acquired => ElectionEventType.Elected,
            LeaseEventType.Announced => ElectionEventType.Proclaimed,
            LeaseEventType.Released => ElectionEventType.Resigned,
            LeaseEventType.Expired or LeaseEventType.Revoked => ElectionEventType.Lost,
            _ => null,
        };
        if (type is not { } known)
        {
            return null;
        }

        return new ElectionEvent(known, next.Name)
        {
            Candidate = next.Owner,
            Value = next.Value is null ? default : Encoding.UTF8.GetBytes(next.Value),
            Term = next.FencingToken,
            State = next.State is null ? null : ElectionState.Of(next.State),
        };
    }
}
