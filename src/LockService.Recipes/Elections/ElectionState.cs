using System.Text;
using LockService.Recipes.Leases;
using LockService.Store.Feeds;

namespace LockService.Recipes.Elections;

/// <summary>The leader of an election and its candidates.</summary>
/// <param name="Name">The election.</param>
/// <param name="Leader">The leader; null if there is none.</param>
/// <param name="Candidates">The first 100 waiting candidates, in the order in which they will be elected.</param>
public sealed record ElectionState(string Name, ElectionLeader? Leader, IReadOnlyList<string> Candidates)
{
    internal static ElectionState Of(LeaseResourceState state) =>
        new(
            state.Name,
            state.Holders is [var leader, ..]
                ? new ElectionLeader(
                    leader.Owner,
                    Encoding.UTF8.GetBytes(leader.Value ?? "null"),
                    leader.FencingToken,
                    leader.AcquiredAt,
                    leader.Remaining
                )
                : null,
            [.. state.Waiters.Select(waiter => waiter.Owner)]
        );
}

/// <summary>The public information about a leader.</summary>
/// <param name="Candidate">The leader's name.</param>
/// <param name="Value">The leader's published JSON value.</param>
/// <param name="Term">The number of this leadership. It increases with every new leader and serves as the fencing token.</param>
/// <param name="ElectedAt">The time of the election. Informational only.</param>
/// <param name="Remaining">The approximate remaining TTL of the leader's lease.</param>
public sealed record ElectionLeader(string Candidate, ReadOnlyMemory<byte> Value, long Term, DateTimeOffset ElectedAt, TimeSpan? Remaining);

/// <summary>Something that happened in an election.</summary>
/// <param name="Type">What happened.</param>
/// <param name="Name">The election.</param>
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

/// <summary>The types of <see cref="ElectionEvent"/>.</summary>
public enum ElectionEventType
{
    /// <summary>
    /// A snapshot of the current state, which replaces events that may have been missed. Every new stream starts with one.
    /// </summary>
    Resync,

    /// <summary>A candidate was elected.</summary>
    Elected,

    /// <summary>The leader has a new value.</summary>
    Proclaimed,

    /// <summary>The leader resigned.</summary>
    Resigned,

    /// <summary>The leader's lease expired or was revoked.</summary>
    Lost,
}
