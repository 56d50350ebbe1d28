namespace LockService.Recipes.Queues;

/// <summary>The result of purging one message group.</summary>
/// <param name="Leased">The number of the group's messages that were kept because they were leased when the purge reached them.</param>
public sealed record GroupPurgeResult(long Purged, long Leased);
