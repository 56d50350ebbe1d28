namespace LockService.Contracts;

/// <summary>The codes of the problems that only locks have.</summary>
public static class LockErrorCodes
{
    /// <summary>409. The lock is not free, and the time to wait is zero or has run out. Told as <see cref="LockHeldProblem"/>.</summary>
    public const string Held = "lock-held";

    /// <summary>409. Another holder waits to have the lock alone, and so for you; you still share it.</summary>
    public const string ConversionConflict = "conversion-conflict";
}

/// <summary>The lock is not free, with everything a caller needs to decide whether to try again.</summary>
public sealed record LockHeldProblem : Problem
{
    /// <summary>With lock-held: who holds the lock, or those of several locks that are not free; then each with its lock's name.</summary>
    public IReadOnlyList<HolderReply>? Holders { get; init; }

    /// <summary>With lock-held: how many wait for the lock, or for those of several that are not free.</summary>
    public int? QueueLength { get; init; }

    /// <summary>
    /// With lock-held: owners who wait for each other, you first and last, if you have waited in a deadlock. Waiting again does not help: release what you hold.
    /// Owners are told apart by their names: give each process its own.
    /// </summary>
    public IReadOnlyList<string>? Deadlock { get; init; }
}
