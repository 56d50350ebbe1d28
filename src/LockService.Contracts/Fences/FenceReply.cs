using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>A fence.</summary>
/// <param name="Resource">What it is for.</param>
/// <param name="Highest">The highest token that ever passed. Lower ones do not pass any more.</param>
public sealed record FenceReply([property: Required] string Resource, [property: Required] long Highest);

/// <summary>A page of fences.</summary>
/// <param name="Items">The fences in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record FenceListReply(
    [property: Required] IReadOnlyList<FenceReply> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);
