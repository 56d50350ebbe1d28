using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>One operation: exactly one of the members. Each takes what its own endpoint takes, and the name that the path has there.</summary>
public sealed record TransactionOperationRequest
{
    /// <summary>Adds to a counter.</summary>
    public IncrementOperation? Increment { get; set; }

    /// <summary>Sets a counter.</summary>
    public SetCounterOperation? SetCounter { get; set; }

    /// <summary>Puts messages into a queue.</summary>
    public EnqueueOperation? Enqueue { get; set; }

    /// <summary>Acknowledges messages; refused unless all of the leases are still held.</summary>
    public AckOperation? Ack { get; set; }

    /// <summary>Sets a configuration key to a JSON value.</summary>
    public PutConfigOperation? PutConfig { get; set; }

    /// <summary>Removes a configuration key.</summary>
    public DeleteConfigOperation? DeleteConfig { get; set; }

    /// <summary>Ends a lease; refused unless it is still held.</summary>
    public ReleaseRequest? Release { get; set; }

    /// <summary>Passes a fence.</summary>
    public PassOperation? Pass { get; set; }

    /// <summary>Reads a state as it is at this place; what does not exist is null.</summary>
    public ReadOperation? Read { get; set; }

    /// <summary>About what it adds to the transaction.</summary>
    [JsonIgnore]
    internal int Bytes => (Enqueue?.ToRequest().All.Sum(message => message?.Body.Utf8.Length) ?? 0) + (PutConfig?.Value.Utf8.Length ?? 0);

    internal void Check(RequestErrors errors, string at, bool mayReadLocks)
    {
        // Each with the member that has its name, and what a caller must be allowed to do with that.
        (object? Operation, string Member, string? Name, string? Kind, string? Verb)[] given =
        [
            .. new (object? Operation, string Member, string? Name, string? Kind, string? Verb)[]
            {
                (Increment, "increment.counter", Increment?.Counter, "counters", "use"),
                (SetCounter, "setCounter.counter", SetCounter?.Counter, "counters", "use"),
                (Enqueue, "enqueue.queue", Enqueue?.Queue, "queues", "use"),
                (Ack, "ack.queue", Ack?.Queue, "queues", "use"),
                (PutConfig, "putConfig.key", PutConfig?.Key, "config", "use"),
                (DeleteConfig, "deleteConfig.key", DeleteConfig?.Key, "config", "admin"),
                (Release, "release", null, null, null),
                (Pass, "pass.resource", Pass?.Resource, "fences", "use"),
                (
                    Read,
                    "read",
                    Read?.Counter ?? Read?.Config ?? Read?.Lock,
                    Read?.Counter is not null ? "counters"
                    : Read?.Config is not null ? "config"
                    : "locks",
                    "read"
                ),
            }.Where(one => one.Operation is not null),
        ];
        if (given is not [var only])
        {
            errors.Add(at, "must have exactly one operation.");
            return;
        }

        if (only.Kind is not null && !errors.RequireName($"{at}.{only.Member}", only.Name, only.Kind, only.Verb))
        {
            return;
        }

        var own = new RequestErrors();
        CheckOperation(own, mayReadLocks);
        errors.TakeIn(own, $"{at}.{only.Member.Split('.')[0]}.");
    }

    private void CheckOperation(RequestErrors errors, bool mayReadLocks)
    {
        Increment?.ToRequest().Check(errors);
        Ack?.ToRequest().Check(errors);
        Release?.Check(errors);
        Enqueue?.ToRequest().Check(errors);
        if (Pass is not null)
        {
            new PassRequest { FencingToken = Pass.FencingToken }.Check(errors);
        }

        if (SetCounter is { Value: null } || PutConfig is { Value.IsMissing: true })
        {
            errors.Add("value", "is required.");
        }

        if (PutConfig is { } put)
        {
            if (put.Value.Utf8.Length > PutConfigOperation.MaxBytes)
            {
                errors.AddTooLarge("value", $"must have at most {PutConfigOperation.MaxBytes} bytes, but has {put.Value.Utf8.Length}.");
            }

            if (put.Comment is not null)
            {
                errors.RequireText("comment", put.Comment, PutConfigOperation.MaxCommentLength);
            }

            if (put.LeaseId is not null)
            {
                errors.RequireLeaseId("leaseId", put.LeaseId);
            }
        }

        if (Read is not null && new[] { Read.Counter, Read.Config, Read.Lock }.Count(name => name is not null) != 1)
        {
            errors.Add("counter", "must be given, or else config or lock: one of them.");
        }
        else if (Read?.Lock is not null && !mayReadLocks)
        {
            errors.Add("lock", "can be read only in a transaction of nothing but reads.");
        }
    }
}

/// <summary>As the request to add to a counter.</summary>
public sealed record IncrementOperation
{
    /// <summary>The counter.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Counter { get; set; } = "";

    /// <inheritdoc cref="IncrementRequest.By"/>
    [DefaultValue(1L)]
    public long By { get; set; } = 1;

    /// <inheritdoc cref="IncrementRequest.Min"/>
    public long Min { get; set; } = long.MinValue;

    /// <inheritdoc cref="IncrementRequest.Max"/>
    public long Max { get; set; } = long.MaxValue;

    /// <inheritdoc cref="IncrementRequest.Initial"/>
    [DefaultValue(0L)]
    public long Initial { get; set; }

    internal IncrementRequest ToRequest() =>
        new()
        {
            By = By,
            Min = Min,
            Max = Max,
            Initial = Initial,
        };
}

/// <summary>As the request to set a counter.</summary>
public sealed record SetCounterOperation
{
    /// <summary>The counter.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Counter { get; set; } = "";

    /// <summary>The new value.</summary>
    [Required]
    public long? Value { get; set; }
}

/// <summary>As the request to put messages into a queue.</summary>
public sealed record EnqueueOperation
{
    /// <summary>The queue.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Queue { get; set; } = "";

    /// <inheritdoc cref="EnqueueRequest.Body"/>
    public JsonText Body { get; set; }

    /// <inheritdoc cref="EnqueueRequest.Priority"/>
    [Range(0, NewMessage.MaxPriority), DefaultValue(0L)]
    public long Priority { get; set; }

    /// <inheritdoc cref="EnqueueRequest.DelayMs"/>
    [Range(0, NewMessage.MaxDelayMs), DefaultValue(0L)]
    public long DelayMs { get; set; }

    /// <inheritdoc cref="EnqueueRequest.TtlMs"/>
    [Range(1, NewMessage.MaxTtlMs)]
    public long? TtlMs { get; set; }

    /// <inheritdoc cref="EnqueueRequest.DeduplicationKey"/>
    [MinLength(1), MaxLength(NewMessage.MaxKeyLength)]
    public string? DeduplicationKey { get; set; }

    /// <inheritdoc cref="EnqueueRequest.GroupId"/>
    [MinLength(1), MaxLength(NewMessage.MaxKeyLength), RegularExpression(LeaseIds.Pattern)]
    public string? GroupId { get; set; }

    /// <inheritdoc cref="EnqueueRequest.Messages"/>
    [MinLength(1), MaxLength(EnqueueRequest.MaxMessages)]
    public IReadOnlyList<NewMessage>? Messages { get; set; }

    /// <summary>The request alone.</summary>
    public EnqueueRequest ToRequest() =>
        new()
        {
            Body = Body,
            Priority = Priority,
            DelayMs = DelayMs,
            TtlMs = TtlMs,
            DeduplicationKey = DeduplicationKey,
            GroupId = GroupId,
            Messages = Messages,
        };
}

/// <summary>As the request to acknowledge messages.</summary>
public sealed record AckOperation
{
    /// <summary>The queue.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Queue { get; set; } = "";

    /// <inheritdoc cref="AckRequest.LeaseIds"/>
    [Required, MinLength(1), MaxLength(AckRequest.MaxLeases)]
    public IReadOnlyList<string> LeaseIds { get; set; } = [];

    internal AckRequest ToRequest() => new() { LeaseIds = LeaseIds };
}

/// <summary>A configuration key and its new value.</summary>
public sealed record PutConfigOperation
{
    /// <summary>The most bytes of a value, 512 KiB.</summary>
    public const int MaxBytes = 512 * 1024;

    /// <summary>The most characters of a comment.</summary>
    public const int MaxCommentLength = 200;

    /// <summary>The key.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Key { get; set; } = "";

    /// <summary>Any JSON value, null included; at most 512 KiB.</summary>
    [Required]
    public JsonText Value { get; set; }

    /// <summary>Why, for those who read the key's history; at most 200 characters.</summary>
    [MinLength(1), MaxLength(MaxCommentLength)]
    public string? Comment { get; set; }

    /// <summary>The lease with which the key goes, in the moment in which it ends. Left out: none, also if the key went with one before.</summary>
    [StringLength(LeaseIds.MaxLength, MinimumLength = 1), RegularExpression(LeaseIds.Pattern)]
    public string? LeaseId { get; set; }
}

/// <summary>A configuration key that is to go.</summary>
public sealed record DeleteConfigOperation
{
    /// <summary>The key.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Key { get; set; } = "";
}

/// <summary>As the request to pass a fence.</summary>
public sealed record PassOperation
{
    /// <summary>The resource.</summary>
    [Required, StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string Resource { get; set; } = "";

    /// <inheritdoc cref="PassRequest.FencingToken"/>
    [Required]
    public long? FencingToken { get; set; }
}

/// <summary>What to read: one of the members.</summary>
public sealed record ReadOperation
{
    /// <summary>A counter.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Counter { get; set; }

    /// <summary>A configuration key.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Config { get; set; }

    /// <summary>A lock; only in a transaction of nothing but reads, which shows one moment.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Lock { get; set; }
}
