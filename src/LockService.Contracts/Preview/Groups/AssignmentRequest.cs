using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Preview.Groups;

/// <summary>A member's request for its current partition assignment. The request also returns revoked partitions to the group.</summary>
public sealed record AssignmentRequest : IWaitingRequest
{
    /// <summary>The maximum number of partitions in a group.</summary>
    public const int MaxPartitions = 4_096;

    /// <summary>The lease id returned by join.</summary>
    [Required, LeaseId]
    public string LeaseId { get; set; } = "";

    /// <summary>The total number of partitions, which are numbered from 0. All members must send the same number.</summary>
    [Required, Range(1, MaxPartitions)]
    public int? Partitions { get; set; }

    /// <summary>The partitions from an earlier response's `revoked` list that the member has stopped working on.</summary>
    [ItemCount(0, MaxPartitions)]
    public IReadOnlyList<ReleasedPartition> Released { get; set; } = [];

    /// <summary>For long polling: wait up to `waitMs` until the assignment's generation differs from this one.</summary>
    public long? After { get; set; }

    /// <summary>
    /// How long to wait for a change, in milliseconds. With 0 the response is immediate. Use 50,000 or less behind a proxy.
    /// </summary>
    [Range(0, LeaseLimits.MaxWaitMs), DefaultValue(0)]
    public long WaitMs { get; set; }
}

/// <summary>A partition that a member has stopped working on.</summary>
public sealed record ReleasedPartition
{
    /// <summary>The partition number.</summary>
    [Required, Range(0, AssignmentRequest.MaxPartitions - 1)]
    public int? Partition { get; set; }

    /// <summary>The fencing token with which the partition was assigned to the member.</summary>
    [Required]
    public long? FencingToken { get; set; }
}
