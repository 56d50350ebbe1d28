using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;

namespace LockService.Contracts;

/// <summary>A version of a configuration key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Version">Counts from 1 for the key's life.</param>
/// <param name="Size">The body's bytes.</param>
/// <param name="ContentType">What the body is.</param>
/// <param name="ModifiedAt">When the version was put; for people to read.</param>
/// <param name="ModifiedBy">Who put it: the caller's name or address.</param>
/// <param name="Comment">Why; left out if nothing was said.</param>
public sealed record ConfigReply(
    [property: Required] string Key,
    [property: Required] long Version,
    [property: Required] int Size,
    [property: Required] string ContentType,
    [property: Required] DateTimeOffset ModifiedAt,
    [property: Required] string ModifiedBy,
    string? Comment
);

/// <summary>
/// A configuration key in a list, and in the events `set` and `resync`. Of `value`, `text` and `base64` it has one if values were asked for, and else none.
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="Version">Counts from 1 for the key's life.</param>
/// <param name="Size">The body's bytes.</param>
/// <param name="ContentType">What the body is.</param>
/// <param name="ModifiedAt">When the version was put; for people to read.</param>
/// <param name="ModifiedBy">Who put it: the caller's name or address.</param>
/// <param name="Comment">Why; left out if nothing was said.</param>
/// <param name="Etag">The key's entity tag, as `ETag` gives it: for `If-Match`.</param>
/// <param name="Value">The body, if it is JSON.</param>
/// <param name="Text">The body, if it is other text in UTF-8, or JSON that is nested too deeply to stand in an answer.</param>
/// <param name="Base64">The body, if it is neither.</param>
public sealed record ConfigItem(
    [property: Required] string Key,
    [property: Required] long Version,
    [property: Required] int Size,
    [property: Required] string ContentType,
    [property: Required] DateTimeOffset ModifiedAt,
    [property: Required] string ModifiedBy,
    string? Comment,
    string? Etag,
    JsonText? Value,
    string? Text,
    string? Base64
);

/// <summary>A page of configuration keys, all as they were at one moment.</summary>
/// <param name="Items">The keys in the order of their names.</param>
/// <param name="Next">What to give as `after` to get the next page; null if this is the last one.</param>
/// <param name="Prefixes">With `delimiter`: how names begin that go on below this level, up to the slash. Left out without it.</param>
public sealed record ConfigListReply(
    [property: Required] IReadOnlyList<ConfigItem> Items,
    [property: Required, JsonIgnore(Condition = JsonIgnoreCondition.Never)] string? Next,
    IReadOnlyList<string>? Prefixes = null
);

/// <summary>The versions of a configuration key that are kept.</summary>
/// <param name="Items">The last 20 at least, newest first.</param>
public sealed record ConfigHistoryReply([property: Required] IReadOnlyList<ConfigReply> Items);

/// <summary>Tells that a configuration key is gone; the data of the event `removed`, too.</summary>
/// <param name="Key">The key that is gone.</param>
public sealed record ConfigRemovedReply([property: Required] string Key);
