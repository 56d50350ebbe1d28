using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using LockService.Contracts.Locks;

namespace LockService.Contracts;

/// <summary>An error response in the problem details format of RFC 9457. Every error from the service has this shape.</summary>
/// <remarks>
/// Some errors have additional fields, declared in a derived record such as <see cref="LockHeldProblem"/>. Deserialize this record first,
/// and then the derived record that <see cref="Code"/> indicates.
/// </remarks>
public record Problem
{
    /// <summary>The path at which the service explains this error and how to handle it: <c>/problems/</c> followed by the code.</summary>
    [Required, JsonPropertyOrder(-1)]
    public string Type { get; init; } = "";

    /// <summary>A short summary of this kind of error.</summary>
    [Required, JsonPropertyOrder(-1)]
    public string Title { get; init; } = "";

    /// <summary>The HTTP status.</summary>
    [Required, JsonPropertyOrder(-1)]
    public int Status { get; init; }

    /// <summary>A human-readable explanation of this occurrence.</summary>
    [Required, JsonPropertyOrder(-1)]
    public string Detail { get; init; } = "";

    /// <summary>A stable, machine-readable error code. Branch on this field, not on the title or detail.</summary>
    [Required, JsonPropertyOrder(-1)]
    public string Code { get; init; } = "";

    /// <summary>
    /// The id under which the request appears in the service's logs and traces. It is taken from <c>traceparent</c> if the request had that
    /// header.
    /// </summary>
    [Required, JsonPropertyOrder(-1)]
    public string TraceId { get; init; } = "";

    /// <summary>For `invalid-request`: the validation errors, keyed by the name of the field, parameter or header.</summary>
    [JsonPropertyOrder(-1)]
    public IReadOnlyDictionary<string, IReadOnlyList<string>>? Errors { get; init; }

    /// <summary>For a transaction: the zero-based index of the operation that failed. None of the operations was applied.</summary>
    [JsonPropertyOrder(1)]
    public int? Index { get; init; }

    /// <summary>For `lease-lost` from ack, nack or extend: the lost lease id, in the same form as in a successful response.</summary>
    [JsonPropertyOrder(1)]
    public IReadOnlyList<string>? Lost { get; init; }

    /// <summary>For `lease-lost` from extend: the lease id in `lost` if its delivery has reached the queue's `maxHoldMs`, and otherwise empty.</summary>
    [JsonPropertyOrder(1)]
    public IReadOnlyList<string>? OutOfTime { get; init; }

    /// <summary>
    /// The suggested delay before a retry, in milliseconds. The `Retry-After` header has the same delay, rounded up to seconds.
    /// </summary>
    [JsonPropertyOrder(1)]
    public long? RetryAfterMs { get; init; }
}
