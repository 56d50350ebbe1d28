using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>The settings of a queue. Omitted fields are reset to their defaults.</summary>
public sealed record SetQueueRequest : IValidatableObject
{
    private const long MaxMaxLength = 1_000_000;
    private const long MaxMaxDeliveries = 1_000;
    private const long MinWindowMs = 1_000;
    private const long MaxWindowMs = 3_600_000;

    /// <summary>The maximum number of messages in the queue. Leased and delayed messages count; dead letters do not.</summary>
    [Range(1, MaxMaxLength), DefaultValue(100_000L)]
    public long MaxLength { get; set; } = 100_000;

    /// <summary>The number of failed deliveries after which a message becomes a dead letter. 0 means no limit.</summary>
    [Range(0, MaxMaxDeliveries), DefaultValue(16L)]
    public long MaxDeliveries { get; set; } = 16;

    /// <summary>
    /// The delay after a message's first failed or expired delivery, in milliseconds. It doubles with each further one, and random jitter
    /// shortens it by up to half. 0 means no delay.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs), DefaultValue(1_000L)]
    public long BackoffMs { get; set; } = 1_000;

    /// <summary>The upper limit of the redelivery delay, in milliseconds. Must not be less than `backoffMs`.</summary>
    [Range(0, NewMessage.MaxDelayMs), DefaultValue(300_000L)]
    public long MaxBackoffMs { get; set; } = 300_000;

    /// <summary>
    /// What happens to a message group when one of its messages is dead-lettered: `continue` delivers the next message, and `stop` blocks
    /// the group until the dead letter is redriven or deleted.
    /// </summary>
    [DefaultValue("continue")]
    public DeadLetterEffect OnDeadLetter { get; set; }

    /// <summary>
    /// How long a deduplication key is remembered: `window` for `deduplicationWindowMs`, or `until-acked` for as long as its message is in
    /// the queue.
    /// </summary>
    [DefaultValue("window")]
    public DeduplicationScope Deduplicate { get; set; }

    /// <summary>How long a deduplication key is remembered if `deduplicate` is `window`, in milliseconds.</summary>
    [Range(MinWindowMs, MaxWindowMs), DefaultValue(300_000L)]
    public long DeduplicationWindowMs { get; set; } = 300_000;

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
