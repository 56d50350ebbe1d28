using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts;

/// <summary>What a member is to work on. Each partition is one member's at a time, like an exclusive lock.</summary>
/// <param name="Generation">Rises with every change of the assignment. Of two answers that overtake each other the one with the higher number counts.</param>
/// <param name="Partitions">Into how many partitions the work is divided.</param>
/// <param name="Assigned">What the member is to work on, for as long as its lease lasts.</param>
/// <param name="Revoked">What it is to stop working on, and then to send back as `released`. Nobody else gets it before.</param>
/// <param name="SyncAfterMs">Within what time to ask again.</param>
public sealed record AssignmentReply(
    [property: Required] long Generation,
    [property: Required] int Partitions,
    [property: Required] IReadOnlyList<AssignedPartition> Assigned,
    [property: Required] IReadOnlyList<AssignedPartition> Revoked,
    [property: Required] long SyncAfterMs
);

/// <summary>A partition as a member has it.</summary>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="FencingToken">Higher than all tokens with which anybody had it before.</param>
public sealed record AssignedPartition([property: Required] int Partition, [property: Required] long FencingToken);
