namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Counts the new members that this instance is adding to each group, so that a burst of joins cannot exceed
/// <see cref="GroupRecipe.MaxMembers"/>. Thread-safe.
/// </summary>
/// <remarks>
/// Joins with different names do not conflict in ZooKeeper, so every join of a burst could read the same member count and succeed. The
/// limit is therefore checked against the count that was read plus the joins that the read has missed: joins that are still in flight, and
/// joins that committed after the read. Joins through other instances are not known here, so simultaneous bursts on several instances can
/// still exceed the limit.
/// </remarks>
internal sealed class JoinLimiter
{
    private readonly Lock _gate = new();

    /// <summary>By group path. An entry exists only while a join of that group is running.</summary>
    private readonly Dictionary<string, Counts> _groups = [];

    /// <summary>Registers a join before its first read. Each call needs a call of <see cref="End"/>.</summary>
    internal void Begin(string group)
    {
        lock (_gate)
        {
            _groups.TryAdd(group, new Counts());
            _groups[group].Running++;
        }
    }

    /// <summary>Reserves capacity for a new member until <see cref="End"/>.</summary>
    /// <param name="group">The group's path.</param>
    /// <param name="members">The number of members that the join has read.</param>
    /// <param name="readZxid">
    /// The zxid of the last change to the group's children, from the same read as <paramref name="members"/>; 0 if the group did not exist.
    /// </param>
    /// <returns>False if the group is full.</returns>
    internal bool TryReserve(string group, int members, long readZxid)
    {
        lock (_gate)
        {
            Counts counts = _groups[group];
            if (members + counts.Reserved + counts.CommitZxids.Count(zxid => zxid > readZxid) >= GroupRecipe.MaxMembers)
            {
                return false;
            }

            counts.Reserved++;
            return true;
        }
    }

    /// <summary>
    /// Unregisters a join and releases its reservation. If the join added a member, remembers the zxid of its commit, so that
    /// <see cref="TryReserve"/> can count that member for joins that read the group before the commit.
    /// </summary>
    /// <param name="group">The group's path.</param>
    /// <param name="hasReserved">Whether <see cref="TryReserve"/> succeeded for this join.</param>
    /// <param name="commitZxid">The zxid of the join's transaction; null if it is not known to have committed.</param>
    internal void End(string group, bool hasReserved, long? commitZxid)
    {
        lock (_gate)
        {
            Counts counts = _groups[group];
            if (hasReserved)
            {
                counts.Reserved--;
            }

            if (hasReserved && commitZxid is { } zxid)
            {
                counts.CommitZxids.Enqueue(zxid);
            }

            // Keep only the latest MaxMembers commits. A join whose read has missed that many is rejected anyway, so older commits cannot
            // change the result.
            if (counts.CommitZxids.Count > GroupRecipe.MaxMembers)
            {
                counts.CommitZxids.Dequeue();
            }

            counts.Running--;
            if (counts.Running == 0)
            {
                _groups.Remove(group);
            }
        }
    }

    private sealed class Counts
    {
        internal int Running { get; set; }

        internal int Reserved { get; set; }

        internal Queue<long> CommitZxids { get; } = new();
    }
}
