namespace LockService.Recipes;

/// <summary>The caller that force-releases a lock, and its reason; both go to the log.</summary>
public sealed record ForceReleaseOptions
{
    /// <summary>The most characters of a reason.</summary>
    public const int MaxReasonLength = 200;

    /// <summary>The caller's name or address, for people to read.</summary>
    public required string Caller { get; init; }

    /// <summary>Why, for people to read. Default: none is given. At most 200 characters.</summary>
    public string? Reason { get; init; }

    /// <summary>Under which key the request may be repeated without breaking the leases of later holders. Default: none.</summary>
    public KeyedRequest? Key { get; init; }

    internal void ThrowIfInvalid() =>
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Reason?.EnumerateRunes().Count() ?? 0, MaxReasonLength);
}
