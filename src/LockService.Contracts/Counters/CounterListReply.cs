using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts.Counters;

/// <summary>A page of counters.</summary>
/// <param name="Items">The counters, sorted by name.</param>
/// <param name="Next">The cursor to pass as `after` to get the next page, or null on the last page.</param>
/// <param name="Prefixes">
/// The common prefixes of the names below this level, each ending in a slash, like subdirectories. Present only if `delimiter` was given.
/// </param>
/// <param name="Unreadable">The resources in this range whose stored data cannot be read. Omitted if there are none.</param>
public sealed record CounterListReply(
    [property: Required] IReadOnlyList<CounterReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null,
    IReadOnlyList<UnreadableReply>? Unreadable = null
);
