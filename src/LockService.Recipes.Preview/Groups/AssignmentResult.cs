namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// The result of an assignment request: <see cref="Assigned"/>, <see cref="PartitionCountMismatch"/> or <see cref="Ended"/>.
/// </summary>
public closed record AssignmentResult
{
    /// <summary>The member's current partitions.</summary>
    /// <param name="Generation">
    /// Increases with every change to the assignment of any member. Of two responses, the one with the higher generation is newer.
    /// </param>
    /// <param name="Partitions">The group's partition count.</param>
    /// <param name="Held">The partitions that the member may work on while its lease is valid, sorted by number.</param>
    /// <param name="Revoked">
    /// The partitions that the member must stop working on and then release. They are not reassigned until the member has released them
    /// or its lease has ended.
    /// </param>
    /// <param name="PollInterval">The time within which the member should send its next assignment request.</param>
    public sealed record Assigned(
        long Generation,
        int Partitions,
        IReadOnlyList<OwnedPartition> Held,
        IReadOnlyList<OwnedPartition> Revoked,
        TimeSpan PollInterval
    ) : AssignmentResult;

    /// <summary>The group uses a different partition count than the request. Nothing was changed.</summary>
    /// <param name="Partitions">The group's partition count.</param>
    public sealed record PartitionCountMismatch(int Partitions) : AssignmentResult;

    /// <summary>The member's lease has ended or never existed.</summary>
    public sealed record Ended : AssignmentResult;
}
