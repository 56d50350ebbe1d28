namespace LockService.Store.Documents;

/// <summary>The precondition of a write to a counter or configuration key, like HTTP's <c>If-Match</c> and <c>If-None-Match</c>.</summary>
/// <param name="Exists">Whether the resource must exist or must not exist; null for either.</param>
/// <param name="Versions">The resource must exist and have one of these versions; null for any version.</param>
public sealed record StateCondition(bool? Exists = null, IReadOnlyList<long>? Versions = null)
{
    /// <summary>No condition.</summary>
    public static StateCondition None { get; } = new();

    internal bool IsNone => Exists is null && Versions is null;

    internal bool HoldsFor<T>(DocumentNode<T> document) => HoldsFor(document.Content is not null, document.Zxid);

    /// <param name="exists">Whether the resource exists.</param>
    /// <param name="version">
    /// The resource's version (the zxid of its last change). Null if an earlier change in the same write has modified the resource: that
    /// change has no zxid until it commits, so no version that a client sent can match.
    /// </param>
    internal bool HoldsFor(bool exists, long? version) =>
        (Exists is not { } wanted || wanted == exists)
        && (Versions is null || (exists && version is { } known && Versions.Contains(known)));
}
