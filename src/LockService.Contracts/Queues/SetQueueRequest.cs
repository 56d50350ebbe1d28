using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>A change of a queue's settings. An omitted setting keeps its value, or gets its default in a new queue.</summary>
public sealed record SetQueueRequest : IValidatableObject
{
    private const long MaxMaxLength = 1_000_000;
    private const long MaxMaxDeliveries = 1_000;
    private const long MinWindowMs = 1_000;
    private const long MaxWindowMs = 3_600_000;

    /// <summary>
    /// The maximum number of messages in the queue. Leased and delayed messages count; dead letters do not. A new queue has 100,000.
    /// </summary>
    [Range(1, MaxMaxLength)]
    public long? MaxLength { get; set; }

    /// <summary>The number of failed deliveries after which a message becomes a dead letter. 0 means no limit. A new queue has 16.</summary>
    [Range(0, MaxMaxDeliveries)]
    public long? MaxDeliveries { get; set; }

    /// <summary>
    /// The delay after a message's first failed or expired delivery, in milliseconds. It doubles with each further one, and random jitter
    /// shortens it by up to half. 0 means no delay. A new queue has 1,000.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? BackoffMs { get; set; }

    /// <summary>The upper limit of the redelivery delay, in milliseconds. Must not be less than `backoffMs`. A new queue has 300,000.</summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? MaxBackoffMs { get; set; }

    /// <summary>
    /// What happens to a message group when one of its messages is dead-lettered: `continue` delivers the next message, and `stop` blocks
    /// the group until the dead letter is redriven or deleted. A new queue has `stop`.
    /// </summary>
    public DeadLetterEffect? OnDeadLetter { get; set; }

    /// <summary>
    /// How long a deduplication key is remembered: `window` for `deduplicationWindowMs`, or `until-acked` for as long as its message is in
    /// the queue. A new queue has `window`.
    /// </summary>
    public DeduplicationScope? Deduplicate { get; set; }

    /// <summary>How long a deduplication key is remembered if `deduplicate` is `window`, in milliseconds. A new queue has 300,000.</summary>
    [Range(MinWindowMs, MaxWindowMs)]
    public long? DeduplicationWindowMs { get; set; }

    /// <summary>
    /// The time limit for a handler, in milliseconds from its dequeue. After that time, the lease cannot be extended, so it expires and the
    /// delivery counts as failed. A lease is never shortened, so keep `leaseMs` well below the limit. For a message that was dequeued
    /// before the limit was set, the time counts from the next extension of its lease. At least 500, or 0 for no limit. A new queue has 0.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? MaxHoldMs { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (BackoffMs > MaxBackoffMs && MaxBackoffMs >= 0)
        {
            yield return ValidationErrors.For(
                nameof(BackoffMs),
                $"must not be greater than maxBackoffMs ({MaxBackoffMs}), but is {BackoffMs}. Set both fields."
            );
        }

        // After a long dequeue, a consumer extends the lease before it starts its handler. A shorter limit could fail every such delivery.
        if (MaxHoldMs is > 0 and < LeaseLimits.MinTtlMs)
        {
            yield return ValidationErrors.For(
                nameof(MaxHoldMs),
                $"must be 0 for no limit, or at least {LeaseLimits.MinTtlMs} milliseconds, but is {MaxHoldMs}."
            );
        }
    }
}

/// <summary>
/// What happens to a message group when one of its messages is dead-lettered: `continue` delivers the next message, and `stop` blocks the
/// group until the dead letter is redriven or deleted.
/// </summary>
[JsonConverter(typeof(WordConverter<DeadLetterEffect>))]
public enum DeadLetterEffect
{
    /// <summary>The next message of the group is delivered.</summary>
    Continue,

    /// <summary>The group is blocked until the dead letter is redriven or deleted.</summary>
    Stop,
}

/// <summary>
/// How long a deduplication key is remembered: `window` for `deduplicationWindowMs`, or `until-acked` for as long as its message is in the
/// queue.
/// </summary>
[JsonConverter(typeof(WordConverter<DeduplicationScope>))]
public enum DeduplicationScope
{
    /// <summary>The key is remembered for `deduplicationWindowMs`.</summary>
    Window,

    /// <summary>The key is remembered while its message is in the queue, even as a dead letter.</summary>
    UntilAcked,
}
