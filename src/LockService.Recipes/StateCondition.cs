using LockService.Recipes.Engine;

namespace LockService.Recipes;

/// <summary>What must hold for a state to be changed that somebody sets, such as that of a counter.</summary>
/// <param name="Exists">Whether there must be one; null if that does not matter.</param>
/// <param name="Versions">The versions of which it must have one, and so exist; null if any will do.</param>
public sealed record StateCondition(bool? Exists = null, IReadOnlyList<long>? Versions = null)
{
    /// <summary>No condition.</summary>
    public static StateCondition None { get; } = new();

    internal bool HoldsFor<T>(DocumentNode<T> document) => HoldsFor(document.Content is not null, document.Zxid);

    /// <param name="exists">Whether there is such a state.</param>
    /// <param name="version">Its version; null if nothing can name that yet.</param>
    internal bool HoldsFor(bool exists, long? version) =>
        (Exists is not { } wanted || wanted == exists)
        && (Versions is null || (exists && version is { } known && Versions.Contains(known)));
}

/// <summary>What became of a removal.</summary>
public enum RemoveResult
{
    /// <summary>It is gone.</summary>
    Removed,

    /// <summary>There is none.</summary>
    NotFound,

    /// <summary>The condition did not hold, and nothing was changed.</summary>
    ConditionFailed,

    /// <summary>Somebody uses it, and nothing was changed. Never told of counters.</summary>
    InUse,
}
