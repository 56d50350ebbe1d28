using System.Text;

namespace LockService.Recipes;

/// <summary>The leader of an election and its candidates.</summary>
/// <param name="Name">The election.</param>
/// <param name="Leader">The leader; null if there is none.</param>
/// <param name="Candidates">The first 100 that wait, in the order in which they will lead.</param>
public sealed record ElectionState(string Name, ElectionLeader? Leader, IReadOnlyList<string> Candidates)
{
    internal static ElectionState Of(LockState state) =>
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

/// <summary>A leader as all can see it.</summary>
/// <param name="Candidate">The leader's name.</param>
/// <param name="Value">What it wants others to see, as JSON.</param>
/// <param name="Term">Its term.</param>
/// <param name="ElectedAt">Since when; for people to read.</param>
/// <param name="Remaining">About how much is left of its lease; null for a leader that took leadership past the service.</param>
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

    /// <summary>What it wants others to see, as JSON.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>Its term.</summary>
    public long? Term { get; init; }

    /// <summary>The whole state; only for <see cref="ElectionEventType.Resync"/>.</summary>
    public ElectionState? State { get; init; }

    /// <summary>What happens among contenders, as far as it concerns leaders; null if it does not.</summary>
    internal static ElectionEvent? Of(LockEvent next)
    {
        ElectionEventType? type = next.Type switch
        {
            LockEventType.Resync => ElectionEventType.Resync,
            LockEventType.Acquired => ElectionEventType.Elected,
            LockEventType.Announced => ElectionEventType.Proclaimed,
            LockEventType.Released => ElectionEventType.Resigned,
            LockEventType.Expired or LockEventType.Broken => ElectionEventType.Lost,
            _ => null,
        };
        return type is not { } known
            ? null
            : new ElectionEvent(known, next.Name)
            {
                Candidate = next.Owner,
                Value = next.Value is null ? default : Encoding.UTF8.GetBytes(next.Value),
                Term = next.FencingToken,
            };
    }
}

/// <summary>What can happen in an election.</summary>
public enum ElectionEventType
{
    /// <summary>What happened until now may have been missed: the state as it is now. The first event of every new stream.</summary>
    Resync,

    /// <summary>A candidate leads.</summary>
    Elected,

    /// <summary>The leader has a new value.</summary>
    Proclaimed,

    /// <summary>The leader gave leadership back.</summary>
    Resigned,

    /// <summary>The leader's lease has ended otherwise.</summary>
    Lost,
}
