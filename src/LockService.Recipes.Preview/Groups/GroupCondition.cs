namespace LockService.Recipes.Preview.Groups;

/// <summary>The condition that a read of a group waits for. By default the read returns at once.</summary>
/// <param name="Members">The minimum number of members; null for any number.</param>
/// <param name="After">
/// The last <see cref="GroupState.Generation"/> that the client has seen. The read waits until the membership has changed since then; null
/// to require no change.
/// </param>
/// <param name="Wait">How long to wait for the condition.</param>
public sealed record GroupCondition(int? Members = null, long? After = null, TimeSpan Wait = default)
{
    internal bool IsMetBy(GroupState state) =>
        state.Members.Count >= (Members ?? 0) && (After is not { } lastGeneration || HasChanged(state, lastGeneration));

    /// <summary>
    /// Whether the membership has changed since the client's last generation. A higher generation does not always prove that: a group
    /// without a znode takes its generation from the parent of all groups, so it also rises when other groups are created or deleted. Such
    /// a rise is ignored if the client already saw this group empty. The generation of an empty group is even.
    /// </summary>
    private static bool HasChanged(GroupState state, long lastGeneration) =>
        state.Generation > lastGeneration && !(state.IsDeleted && lastGeneration % 2 == 0);
}
