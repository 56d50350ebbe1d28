using System.ComponentModel.DataAnnotations;

namespace LockService.Contracts.Counters;

/// <summary>The state of a counter.</summary>
/// <param name="Name">The counter's name.</param>
/// <param name="Value">The current value, a signed 64-bit integer.</param>
/// <param name="Version">A number that increases with every change. It is also the counter's `ETag`.</param>
/// <param name="ModifiedAt">When the counter was last changed (wall-clock time, for display).</param>
/// <param name="ExpiresInMs">The time until the counter expires, in milliseconds. Omitted if it has no TTL.</param>
public sealed record CounterReply(
    [property: Required] string Name,
    [property: Required] long Value,
    [property: Required] long Version,
    [property: Required] DateTimeOffset ModifiedAt,
    long? ExpiresInMs = null
);

/// <summary>The result of an increment.</summary>
/// <param name="Name">The counter's name.</param>
/// <param name="Value">The value after the increment.</param>
/// <param name="Previous">The value before the increment.</param>
/// <param name="ExpiresInMs">The time until the counter expires, in milliseconds. Omitted if it has no TTL.</param>
public sealed record IncrementReply(
    [property: Required] string Name,
    [property: Required] long Value,
    [property: Required] long Previous,
    long? ExpiresInMs = null
);
