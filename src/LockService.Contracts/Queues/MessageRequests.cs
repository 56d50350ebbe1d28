using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Json;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Queues;

/// <summary>A request to change a message's delay or priority. At least one field is required.</summary>
public sealed record ChangeMessageRequest : IValidatableObject
{
    /// <summary>
    /// The new delay from now, in milliseconds. With 0 the message is ready immediately. Setting it on a dead letter requeues the message.
    /// </summary>
    [Range(0, NewMessage.MaxDelayMs)]
    public long? DelayMs { get; set; }

    /// <summary>
    /// The new priority. If it differs from the current one, the message moves behind the other messages of that priority and gets a new
    /// `messageId`. Later messages of its group can overtake it.
    /// </summary>
    [Range(0, NewMessage.MaxPriority)]
    public long? Priority { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (DelayMs is null && Priority is null)
        {
            yield return ValidationErrors.For(nameof(DelayMs), "is required unless priority is given.");
        }
    }
}

/// <summary>A request to delete all messages in a given state.</summary>
public sealed record PurgeRequest
{
    /// <summary>The state of the messages to delete. Leased messages are never purged.</summary>
    [Required]
    public PurgedState? State { get; set; }

    /// <summary>The `asOf` of a queue state that you have read. Messages that were enqueued or have changed since are kept.</summary>
    [RejectNull]
    public string? AsOf
    {
        get;
        set => field = RejectNullAttribute.Require(value);
    }
}

/// <summary>A request to delete the messages of one group that are in a given state.</summary>
public sealed record PurgeGroupRequest
{
    /// <summary>The group.</summary>
    [Required, Text(NewMessage.MaxKeyLength)]
    public string GroupId { get; set; } = "";

    /// <summary>
    /// The state of the messages to delete. To cancel the group, use `all`: deleting only its dead letter lets the rest continue.
    /// </summary>
    [Required]
    public PurgedState? State { get; set; }

    /// <summary>The `asOf` of a queue state that you have read. Messages that were enqueued or have changed since are kept.</summary>
    [RejectNull]
    public string? AsOf
    {
        get;
        set => field = RejectNullAttribute.Require(value);
    }
}

/// <summary>The messages that a purge deletes.</summary>
[JsonConverter(typeof(WordConverter<PurgedState>))]
public enum PurgedState
{
    /// <summary>Messages that are ready for delivery.</summary>
    Ready,

    /// <summary>Messages whose delay has not elapsed.</summary>
    Delayed,

    /// <summary>Dead letters.</summary>
    Dead,

    /// <summary>Ready, delayed and dead-lettered messages.</summary>
    All,
}

/// <summary>A request to requeue dead letters. All fields are optional.</summary>
public sealed record RedriveRequest
{
    /// <summary>Requeue only the dead letters with these ids. Ids of other messages are ignored. If omitted, all are requeued.</summary>
    [RejectNull, ItemCount(1, AckRequest.MaxLeases)]
    public IReadOnlyList<string>? MessageIds
    {
        get;
        set => field = RejectNullAttribute.Require(value);
    }

    /// <summary>The `asOf` of a queue state that you have read. Messages that have become dead letters since are not requeued.</summary>
    [RejectNull]
    public string? AsOf
    {
        get;
        set => field = RejectNullAttribute.Require(value);
    }
}
