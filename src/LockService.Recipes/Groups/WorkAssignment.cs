using System.Text.Json.Serialization;

namespace LockService.Recipes.Groups;

/// <summary>A partition of a group's work, as one member has it.</summary>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="FencingToken">Higher than all tokens with which anybody had the partition before.</param>
/// <remarks>The names in JSON are short since a group may have thousands, all in one node.</remarks>
public readonly record struct PartitionHold(
    [property: JsonPropertyName("p")] int Partition,
    [property: JsonPropertyName("t")] long FencingToken
);

/// <summary>What a member asks for that wants to know its work.</summary>
public sealed record AssignmentOptions
{
    /// <summary>Into how many partitions the work is divided. All members must say the same. Range 1 to <see cref="GroupRecipe.MaxPartitions"/>.</summary>
    public required int Partitions { get; init; }

    /// <summary>What the member has given up and not worked on since. Default none, range as many as there are partitions.</summary>
    public IReadOnlyList<PartitionHold> Released { get; init; } = [];

    /// <summary>The generation after which to be answered. Default null: at once; any range.</summary>
    public long? After { get; init; }

    /// <summary>How long to wait for a later generation. Default zero, range 0 to 10 min.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>Under which key the request may be repeated. Default none.</summary>
    public KeyedRequest? Key { get; init; }

    internal void ThrowIfInvalid()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Partitions, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Partitions, GroupRecipe.MaxPartitions);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Released.Count, GroupRecipe.MaxPartitions);
        ArgumentOutOfRangeException.ThrowIfLessThan(Wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Wait, TimeSpan.FromMinutes(10));
    }
}

/// <summary>The answer to a member that asks for its work: <see cref="Assigned"/>, <see cref="OtherNumber"/> or <see cref="Ended"/>.</summary>
public abstract record AssignmentResult
{
    private AssignmentResult() { }

    /// <summary>The member's work.</summary>
    /// <param name="Generation">Rises with every change of anybody's work, and never falls. Of two answers the one with the higher number counts.</param>
    /// <param name="Partitions">Into how many partitions the work is divided.</param>
    /// <param name="Held">What the member is to work on, by number. Nobody else does, for members that count their leases.</param>
    /// <param name="Revoked">What it is to stop working on, and then to send back. Nobody else has it before that, or before the member's lease has ended.</param>
    /// <param name="AskAgain">How soon to ask again.</param>
    public sealed record Assigned(
        long Generation,
        int Partitions,
        IReadOnlyList<PartitionHold> Held,
        IReadOnlyList<PartitionHold> Revoked,
        TimeSpan AskAgain
    ) : AssignmentResult;

    /// <summary>Other members divide the work into another number of partitions. Nothing was done.</summary>
    /// <param name="Partitions">Theirs.</param>
    public sealed record OtherNumber(int Partitions) : AssignmentResult;

    /// <summary>The member's lease has ended, or never was.</summary>
    public sealed record Ended : AssignmentResult;
}
