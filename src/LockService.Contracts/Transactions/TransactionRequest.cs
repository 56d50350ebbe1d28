using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>What to do at once, and on what conditions.</summary>
public sealed record TransactionRequest : ICheckedRequest
{
    /// <summary>The most operations of one transaction, and the most conditions.</summary>
    public const int MaxOperations = 100;

    /// <summary>The most bytes of all that it enqueues and puts, 900 KiB: they travel to ZooKeeper in one transaction, which may have 1 MiB.</summary>
    public const int MaxBytes = 900 * 1024;

    /// <summary>`then` is done if all of these hold; without any, it is done in any case.</summary>
    [MaxLength(MaxOperations)]
    public IReadOnlyList<TransactionConditionRequest> If { get; set; } = [];

    /// <summary>What to do then, in this order, each operation on what those before it left.</summary>
    [Required, MaxLength(MaxOperations)]
    public IReadOnlyList<TransactionOperationRequest> Then { get; set; } = [];

    /// <summary>What to do if one of the conditions does not hold; nothing if left out.</summary>
    [MaxLength(MaxOperations)]
    public IReadOnlyList<TransactionOperationRequest> Else { get; set; } = [];

    /// <inheritdoc/>
    public void Check(RequestErrors errors)
    {
        if (If.Count > MaxOperations || Then.Count > MaxOperations || Else.Count > MaxOperations)
        {
            errors.Add(
                If.Count > MaxOperations ? "if"
                    : Then.Count > MaxOperations ? "then"
                    : "else",
                $"must have at most {MaxOperations} items."
            );
            return;
        }

        if (Then.Count == 0 && Else.Count == 0)
        {
            errors.Add("then", "must have at least one operation.");
        }

        for (int i = 0; i < If.Count; i++)
        {
            (If[i] ?? new TransactionConditionRequest()).Check(errors, $"if[{i}]");
        }

        bool mayReadLocks = If.Count == 0 && Then.Concat(Else).All(operation => operation?.Read is not null);
        CheckOperations(errors, "then", Then, mayReadLocks);
        CheckOperations(errors, "else", Else, mayReadLocks);
    }

    private static void CheckOperations(
        RequestErrors errors,
        string member,
        IReadOnlyList<TransactionOperationRequest> operations,
        bool mayReadLocks
    )
    {
        long bytes = 0;
        for (int i = 0; i < operations.Count; i++)
        {
            TransactionOperationRequest operation = operations[i] ?? new TransactionOperationRequest();
            bool isFirst = errors.None;
            operation.Check(errors, $"{member}[{i}]", mayReadLocks);
            if (isFirst && !errors.None)
            {
                errors.Index = i;
            }

            bytes += operation.Bytes;
        }

        if (bytes > MaxBytes)
        {
            errors.AddTooLarge(member, $"must have at most {MaxBytes} bytes of bodies and values together, but has {bytes}.");
        }
    }
}

/// <summary>One condition: one of `lease`, `counter`, `config` and `election`, with what goes with it.</summary>
public sealed record TransactionConditionRequest
{
    /// <summary>A lease that is still held; not one on a message.</summary>
    [StringLength(LeaseIds.MaxLength, MinimumLength = 1), RegularExpression(LeaseIds.Pattern)]
    public string? Lease { get; set; }

    /// <summary>A counter that exists and is in the range of `atLeast` and `atMost`, or is what `equals` says.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Counter { get; set; }

    /// <summary>With `counter`: its smallest value.</summary>
    public long? AtLeast { get; set; }

    /// <summary>With `counter`: its largest value.</summary>
    public long? AtMost { get; set; }

    /// <summary>With `counter`: its value.</summary>
    [JsonPropertyName("equals")]
    public long? EqualTo { get; set; }

    /// <summary>A configuration key that has the entity tag `etag`.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Config { get; set; }

    /// <summary>With `config`: the key's entity tag, as `ETag` gives it; null if the key must not exist.</summary>
    public JsonText Etag { get; set; }

    /// <summary>An election in which the leader of the term `term` leads.</summary>
    [StringLength(ResourceNames.MaxLength, MinimumLength = 1), RegularExpression(ResourceNames.Pattern)]
    public string? Election { get; set; }

    /// <summary>With `election`: the term.</summary>
    public long? Term { get; set; }

    internal void Check(RequestErrors errors, string at)
    {
        if (new[] { Lease, Counter, Config, Election }.Count(name => name is not null) != 1)
        {
            errors.Add(at, "must have one of lease, counter, config and election.");
        }
        else if (Lease is not null)
        {
            errors.RequireLeaseId($"{at}.lease", Lease);
        }
        else
        {
            (string member, string kind) =
                Counter is not null ? ("counter", "counters")
                : Config is not null ? ("config", "config")
                : ("election", "elections");
            errors.RequireName($"{at}.{member}", Counter ?? Config ?? Election, kind, "read");
            CheckValues(errors, at);
        }
    }

    private void CheckValues(RequestErrors errors, string at)
    {
        if (Counter is not null && ((AtLeast ?? AtMost ?? EqualTo) is null || (EqualTo is not null && (AtLeast ?? AtMost) is not null)))
        {
            errors.Add(at, "must have atLeast, atMost or both, or else equals.");
        }
        else if (Config is not null && (Etag.IsMissing || !(Etag.IsNull || Etag.Utf8.Span[0] == '"')))
        {
            errors.Add($"{at}.etag", "is required: a string, or null if the key must not exist.");
        }
        else if (Election is not null && Term is null)
        {
            errors.Add($"{at}.term", "is required.");
        }
    }
}
