namespace LockService.Recipes.Semaphores;

/// <summary>A holder of permits.</summary>
/// <param name="Owner">The holder's display name.</param>
/// <param name="Permits">The number of permits.</param>
/// <param name="FencingToken">The holder's token.</param>
/// <param name="AcquiredAt">The time of the grant.</param>
/// <param name="Remaining">The approximate remaining TTL.</param>
/// <param name="Metadata">The key-value pairs from the acquire request.</param>
public sealed record PermitHolder(
    string Owner,
    int Permits,
    long FencingToken,
    DateTimeOffset AcquiredAt,
    TimeSpan Remaining,
    IReadOnlyDictionary<string, string> Metadata
);
