using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>
/// A request to enqueue one message (`body` and its options) or an atomic batch of up to 100 (`messages`, without any other field).
/// </summary>
public sealed record EnqueueRequest : IValidatableObject
{
    /// <summary>The maximum number of messages in one request.</summary>
    public const int MaxMessages = 100;

    /// <summary>
    /// The maximum total size of the bodies in one request, 900 KiB. They are written in one ZooKeeper transaction, which is limited to 1
    /// MiB.
    /// </summary>
    public const int MaxTotalBytes = 900 * 1024;

    /// <summary>The message body: any JSON value of at most 256 KiB, including null. It is delivered exactly as sent.</summary>
    [MaxJsonBytes(NewMessage.MaxBodyBytes, IsPayload = true)]
    public JsonText Body { get; set; }

    /// <summary>The priority, from 0 to 9. Messages with a higher priority are delivered first.</summary>
    [Range(0, NewMessage.MaxPriority), DefaultValue(0L)]
    public long Priority { get; set; }

    /// <summary>How long to delay the first delivery, in milliseconds.</summary>
    [Range(0, NewMessage.MaxDelayMs), DefaultValue(0L)]
    public long DelayMs { get; set; }

    /// <summary>
    /// The time until the message is deleted, in milliseconds, whether it is ready, delayed or dead-lettered. A lease that is active at
    /// that time runs to its end but cannot be extended, and a nack then deletes the message. The time counts from the enqueue, and nothing
    /// restarts it. If omitted, the message does not expire.
    /// </summary>
    [Range(1, NewMessage.MaxTtlMs)]
    public long? TtlMs { get; set; }

    /// <summary>
    /// If an earlier message had the same key, this message is dropped and the response has the earlier message's id. The queue's
    /// `deduplicate` setting determines how long keys are remembered. A duplicate is a success even if the queue is full.
    /// </summary>
    [Text(NewMessage.MaxKeyLength)]
    public string? DeduplicationKey { get; set; }

    /// <summary>
    /// The message group. Messages in the same group are delivered one at a time, in order. Different groups are delivered in parallel.
    /// </summary>
    [Text(NewMessage.MaxKeyLength)]
    public string? GroupId { get; set; }

    /// <summary>
    /// A batch of messages, enqueued in this order. The bodies may total at most 900 KiB. Cannot be combined with any other field.
    /// </summary>
    [ItemCount(1, MaxMessages)]
    public IReadOnlyList<NewMessage>? Messages { get; set; }

    /// <summary>The request's messages as a list, whether it has a single body or a batch.</summary>
    [JsonIgnore]
    public IReadOnlyList<NewMessage> All => Messages ?? [Single];

    private NewMessage Single
    {
        get
        {
            var message = new NewMessage
            {
                Body = Body,
                Priority = Priority,
                DelayMs = DelayMs,
                TtlMs = TtlMs,
                GroupId = GroupId,
            };
            return DeduplicationKey is { } key ? message with { DeduplicationKey = key } : message;
        }
    }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) =>
        Messages is null ? ValidateSingle(validationContext) : ValidateBatch(Messages);

    private IEnumerable<ValidationResult> ValidateSingle(ValidationContext validationContext) =>
        Body.IsMissing
            ? [ValidationErrors.For(nameof(Body), "is required unless messages is given; it may be any JSON value, null included.")]
            : Single.Validate(validationContext);

    private IEnumerable<ValidationResult> ValidateBatch(IReadOnlyList<NewMessage> messages)
    {
        (string Field, bool IsGiven)[] singleMessageFields =
        [
            (nameof(Body), !Body.IsMissing && !Body.IsNull),
            (nameof(Priority), Priority != 0),
            (nameof(DelayMs), DelayMs != 0),
            (nameof(TtlMs), TtlMs is not null),
            (nameof(DeduplicationKey), DeduplicationKey is not null),
            (nameof(GroupId), GroupId is not null),
        ];
        foreach ((string field, bool isGiven) in singleMessageFields)
        {
            if (isGiven)
            {
                yield return ValidationErrors.For(field, "cannot be given together with messages; set it on each message.");
            }
        }

        long bytes = messages.Sum(message => (long?)message?.Body.Utf8.Length ?? 0);
        if (bytes > MaxTotalBytes)
        {
            yield return new TooLargeResult(
                $"must have at most {MaxTotalBytes} bytes of bodies in total, but has {bytes}.",
                [nameof(Messages)]
            );
        }
    }
}

/// <summary>A message to enqueue.</summary>
public sealed record NewMessage : IValidatableObject
{
    /// <summary>The maximum size of a message body, 256 KiB.</summary>
    public const int MaxBodyBytes = 256 * 1024;

    /// <summary>The highest priority.</summary>
    public const long MaxPriority = 9;

    /// <summary>The longest delay, 7 days.</summary>
    public const long MaxDelayMs = 7L * 24 * 3_600_000;

    /// <summary>The longest time to live, 14 days.</summary>
    public const long MaxTtlMs = 14L * 24 * 3_600_000;

    /// <summary>The maximum length of a deduplication key or group id, in characters.</summary>
    public const int MaxKeyLength = 128;

    /// <summary>The message body: any JSON value of at most 256 KiB, including null. It is delivered exactly as sent.</summary>
    [Required, MaxJsonBytes(MaxBodyBytes, IsPayload = true)]
    public JsonText Body { get; set; }

    /// <inheritdoc cref="EnqueueRequest.Priority"/>
    [Range(0, MaxPriority), DefaultValue(0L)]
    public long Priority { get; set; }

    /// <inheritdoc cref="EnqueueRequest.DelayMs"/>
    [Range(0, MaxDelayMs), DefaultValue(0L)]
    public long DelayMs { get; set; }

    /// <inheritdoc cref="EnqueueRequest.TtlMs"/>
    [Range(1, MaxTtlMs)]
    public long? TtlMs { get; set; }

    /// <inheritdoc cref="EnqueueRequest.DeduplicationKey"/>
    [Text(MaxKeyLength)]
    public string? DeduplicationKey { get; set; }

    /// <inheritdoc cref="EnqueueRequest.GroupId"/>
    [Text(MaxKeyLength)]
    public string? GroupId { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (TtlMs <= DelayMs)
        {
            yield return ValidationErrors.For(
                nameof(TtlMs),
                $"must be greater than delayMs ({DelayMs}), but is {TtlMs}: the message would expire before it could be delivered."
            );
        }
    }
}
