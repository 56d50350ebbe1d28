using System.Collections.Concurrent;

namespace LockService.Testing.Histories;

/// <summary>
/// Records counter operations and their results on one monotonic clock. Every counter starts at 0 and every increment adds 1.
/// </summary>
/// <param name="start">The clock timestamp that counts as time zero. Default: now.</param>
/// <param name="clock">The time source. Default: the system clock.</param>
public sealed class CounterHistory(long? start = null, TimeProvider? clock = null)
{
    private readonly ConcurrentQueue<CounterOperation> _operations = new();
    private readonly TimeProvider _clock = clock ?? TimeProvider.System;
    private readonly long _start = start ?? (clock ?? TimeProvider.System).GetTimestamp();

    /// <summary>The time since the history began.</summary>
    public TimeSpan Now => _clock.GetElapsedTime(_start);

    /// <summary>The operations recorded so far.</summary>
    public IReadOnlyList<CounterOperation> Operations => [.. _operations];

    /// <summary>Records a finished operation. Thread-safe.</summary>
    public void Add(CounterOperation operation) => _operations.Enqueue(operation);
}

/// <summary>An increment by one, or a read. Times are those of <see cref="CounterHistory.Now"/>.</summary>
public sealed record CounterOperation
{
    /// <summary>The counter's name.</summary>
    public required string Counter { get; init; }

    /// <summary>True for a read, false for an increment.</summary>
    public bool IsRead { get; init; }

    /// <summary>When the first attempt was sent.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When the last response arrived, or the client gave up.</summary>
    public required TimeSpan Completed { get; init; }

    /// <summary>Whether the operation took effect, according to its response.</summary>
    public required CallOutcome Outcome { get; init; }

    /// <summary>
    /// The value in each response. There are several only if the increment was sent concurrently with one idempotency key.
    /// </summary>
    public IReadOnlyList<long> Values { get; init; } = [];

    /// <inheritdoc/>
    public override string ToString() =>
        $"{(IsRead ? "read" : "increment")} of {Counter} from {Invoked.TotalMilliseconds:F1} to {Completed.TotalMilliseconds:F1} ms: {Outcome} {string.Join(" and ", Values)}";
}
