using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Validation;

namespace LockService.Contracts.Preview.Transactions;

/// <summary>A list of conditions, and the operations to apply atomically depending on whether they are met.</summary>
public sealed record TransactionRequest : IValidatableObject
{
    /// <summary>The maximum number of conditions, and of operations in each branch.</summary>
    public const int MaxOperations = 100;

    /// <summary>
    /// The maximum total size of the message bodies and values in one branch, 900 KiB. They are written in one ZooKeeper transaction, which
    /// is limited to 1 MiB.
    /// </summary>
    public const int MaxBytes = 900 * 1024;

    /// <summary>The conditions. `then` is applied if all are met or the list is empty.</summary>
    [RejectNull, ItemCount(0, MaxOperations)]
    public IReadOnlyList<TransactionConditionRequest> If
    {
        get;
        set => field = RejectNullAttribute.Require(value);
    } = [];

    /// <summary>
    /// The operations to apply if all conditions are met. They run in order, and each sees the effects of the preceding ones.
    /// </summary>
    [Required, ItemCount(0, MaxOperations)]
    public IReadOnlyList<TransactionOperationRequest> Then { get; set; } = [];

    /// <summary>The operations to apply if any condition is not met.</summary>
    [ItemCount(0, MaxOperations)]
    public IReadOnlyList<TransactionOperationRequest> Else { get; set; } = [];

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Then.Count == 0 && Else.Count == 0)
        {
            return [ValidationErrors.For(nameof(Then), "must have at least one operation.")];
        }

        bool isReadOnly = If.Count == 0 && Then.Concat(Else).All(operation => operation?.Read is not null);
        return ValidateBranch("then", Then, isReadOnly).Concat(ValidateBranch("else", Else, isReadOnly));
    }

    private static IEnumerable<ValidationResult> ValidateBranch(
        string field,
        IReadOnlyList<TransactionOperationRequest> operations,
        bool isReadOnly
    )
    {
        for (int i = 0; i < operations.Count; i++)
        {
            if (!isReadOnly && operations[i]?.Read?.Lock is not null)
            {
                yield return ValidationErrors.For(
                    $"{field}[{i}].read.lock",
                    "can only be read in a transaction without conditions and writes."
                );
            }
        }

        long bytes = operations.Sum(operation => (long?)operation?.Bytes ?? 0);
        if (bytes > MaxBytes)
        {
            yield return new TooLargeResult($"must have at most {MaxBytes} bytes of bodies and values in total, but has {bytes}.", [field]);
        }
    }
}

/// <summary>
/// One condition of a transaction. Set exactly one of `lease`, `counter`, `config` and `election`, together with its related fields.
/// </summary>
public sealed record TransactionConditionRequest : IValidatableObject
{
    /// <summary>A lease id. The condition is met if the lease is still held. Leases on queue messages are not supported.</summary>
    [LeaseId]
    public string? Lease { get; set; }

    /// <summary>
    /// A counter's name. The condition is met if the counter exists and its value satisfies `atLeast` and `atMost`, or `equals`.
    /// </summary>
    [ResourceName("counters", "read")]
    public string? Counter { get; set; }

    /// <summary>With `counter`: the minimum value, inclusive.</summary>
    public long? AtLeast { get; set; }

    /// <summary>With `counter`: the maximum value, inclusive.</summary>
    public long? AtMost { get; set; }

    /// <summary>With `counter`: the exact value.</summary>
    [JsonPropertyName("equals")]
    public long? EqualTo { get; set; }

    /// <summary>A configuration key's name. The condition is met if the key's `ETag` equals `etag`.</summary>
    [ResourceName("config", "read")]
    public string? Config { get; set; }

    /// <summary>With `config`: the expected `ETag`, or null to require that the key does not exist.</summary>
    public JsonText Etag { get; set; }

    /// <summary>An election's name. The condition is met if the current leader's term equals `term`.</summary>
    [ResourceName("elections", "read")]
    public string? Election { get; set; }

    /// <summary>With `election`: the expected term.</summary>
    public long? Term { get; set; }

    /// <inheritdoc/>
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (new[] { Lease, Counter, Config, Election }.Count(name => name is not null) != 1)
        {
            yield return new ValidationResult("must have exactly one of lease, counter, config and election.");
            yield break;
        }

        bool hasRange = AtLeast is not null || AtMost is not null;
        bool hasValue = EqualTo is not null;
        if (Counter is null && (hasRange || hasValue))
        {
            yield return new ValidationResult("can only have atLeast, atMost or equals together with counter.");
        }
        else if (Counter is not null && hasRange == hasValue)
        {
            yield return new ValidationResult("must have atLeast, atMost or both, or else equals.");
        }
        else if (AtLeast > AtMost)
        {
            yield return ValidationErrors.For(nameof(AtLeast), $"must not be greater than atMost ({AtMost}), but is {AtLeast}.");
        }

        if (Config is null && !Etag.IsMissing && !Etag.IsNull)
        {
            yield return ValidationErrors.For(nameof(Etag), "can only be given together with config.");
        }
        else if (Config is not null && (Etag.IsMissing || !(Etag.IsNull || Etag.Utf8.Span[0] == '"')))
        {
            yield return ValidationErrors.For(nameof(Etag), "is required: a string, or null if the key must not exist.");
        }

        if (Election is null && Term is not null)
        {
            yield return ValidationErrors.For(nameof(Term), "can only be given together with election.");
        }
        else if (Election is not null && Term is null)
        {
            yield return ValidationErrors.For(nameof(Term), "is required.");
        }
    }
}
