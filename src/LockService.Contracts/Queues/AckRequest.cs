using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;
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
    /// <summary>The lease ids returned by dequeue.</summary>
    [Required, ItemCount(1, AckRequest.MaxLeases), LeaseId(IsForMessage = true)]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];

    /// <summary>
    /// `failed` counts the delivery towards `maxDeliveries`, and retries the message after a backoff. `released` returns the message without
    /// counting the delivery, unless it has reached the queue's `maxHoldMs`. `rejected` makes the message a dead letter at once.
    /// </summary>
    [DefaultValue("failed")]
    public NackOutcome Outcome { get; set; }

    /// <summary>
    /// How long to delay the next delivery, in milliseconds. If omitted, a failed message waits for the queue's backoff, and a released
    /// message is ready immediately. Ignored for a message that becomes a dead letter.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? DelayMs { get; set; }

    /// <summary>
    /// Why the messages were not processed, such as a stack trace. It is stored in each message's delivery history, which dead letters keep.
    /// A reason of more than 1,000 characters is shortened to its beginning and its end.
    /// </summary>
    [JsonConverter(typeof(LenientStringConverter))]
    public string? Reason { get; set; }
}

/// <summary>Why a consumer returns a message: `failed`, `released` or `rejected`. The meanings follow AMQP 1.0.</summary>
[JsonConverter(typeof(WordConverter<NackOutcome>))]
public enum NackOutcome
{
    /// <summary>Processing failed, but a retry may succeed. The delivery counts, and the queue's backoff applies.</summary>
    Failed,

    /// <summary>The consumer has not tried the message. The delivery does not count.</summary>
    Released,

    /// <summary>The message can never be processed. It becomes a dead letter at once.</summary>
    Rejected,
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
