using System.ComponentModel.DataAnnotations;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>A request to acknowledge messages that were processed successfully.</summary>
public sealed record AckRequest
{
    /// <summary>The maximum number of leases in one request.</summary>
    public const int MaxLeases = 100;

    /// <summary>The lease ids returned by dequeue.</summary>
    [Required, ItemCount(1, MaxLeases), LeaseId(IsForMessage = true)]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];
}

/// <summary>A request to return messages that could not be processed (a negative acknowledgement).</summary>
public sealed record NackRequest
{
    /// <summary>The maximum length of a reason, in characters.</summary>
    public const int MaxReasonLength = 1_000;

    /// <summary>The lease ids returned by dequeue.</summary>
    [Required, ItemCount(1, AckRequest.MaxLeases), LeaseId(IsForMessage = true)]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];

    /// <summary>
    /// How long to delay the next delivery, in milliseconds. With 0 the messages are ready immediately. If omitted, the queue's backoff
    /// applies.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? DelayMs { get; set; }

    /// <summary>Why processing failed. The reason is stored in each message's delivery history, which dead letters keep.</summary>
    [Text(MaxReasonLength, Multiline = true)]
    public string? Reason { get; set; }
}

/// <summary>A request to extend the leases (visibility timeouts) of messages.</summary>
public sealed record ExtendRequest
{
    /// <summary>The lease ids returned by dequeue.</summary>
    [Required, ItemCount(1, AckRequest.MaxLeases), LeaseId(IsForMessage = true)]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];

    /// <summary>
    /// The new lease duration in milliseconds, counted from when you send this request. If it is omitted or shorter, a lease keeps its
    /// duration. Use nack to give a message back early.
    /// </summary>
    [Range(LeaseLimits.MinTtlMs, LeaseLimits.MaxTtlMs)]
    public long? LeaseMs { get; set; }
}
