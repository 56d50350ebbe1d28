namespace LockService.Recipes.Leases;

/// <summary>A lease as this instance knows it.</summary>
internal sealed class TimedLease
{
    /// <summary>The node that has it.</summary>
    internal required string Path { get; init; }

    internal required ILeaseKind Kind { get; init; }

    /// <summary>Whether it is a lock delay.</summary>
    internal bool IsDelay { get; init; }

    /// <summary><see cref="LeaseRecord.OpensAt"/> until that has become <see cref="Left"/>; then 0.</summary>
    internal long OpensAt { get; set; }

    /// <summary>Tells it from others that are due at the same time.</summary>
    internal required long Number { get; init; }

    /// <summary>When it has to be looked at, as a timestamp of the clock. Changed only by <see cref="TimedLeases"/>, which is ordered by it.</summary>
    internal long Due { get; set; } = long.MaxValue;

    internal int Version { get; set; }

    /// <summary>The lease of that version.</summary>
    internal TimeSpan Ttl { get; set; }

    /// <summary>What was given along with that version.</summary>
    internal object? Content { get; set; }

    /// <summary>Other nodes that have this lease and none of their own.</summary>
    internal IReadOnlyList<string> SharedBy { get; set; } = [];

    /// <summary>When the version was first seen here, as a timestamp of the clock.</summary>
    internal long Since { get; set; }

    /// <summary>The lease was granted at this time or earlier, as a timestamp of the clock.</summary>
    internal long GrantedAt { get; set; }

    /// <summary>When the node was last read or written here, as a timestamp of the clock.</summary>
    internal long SeenAt { get; set; }

    /// <summary>What another instance, or the shared clock, has left of it, counted from <see cref="Since"/>; null if it has its whole time.</summary>
    internal TimeSpan? Left { get; set; }

    /// <summary>Whether its node is being looked at just now.</summary>
    internal bool IsTaken { get; set; }

    /// <summary>Whether the node is gone, as far as is known.</summary>
    internal bool IsForgotten { get; set; }
}
