using System.Collections.Concurrent;

namespace LockService.Testing.Histories;

/// <summary>Records barrier arrivals and their results on one monotonic clock. Every arrival must use a unique participant name.</summary>
/// <param name="start">The clock timestamp that counts as time zero. Default: now.</param>
/// <param name="clock">The time source. Default: the system clock.</param>
public sealed class BarrierHistory(long? start = null, TimeProvider? clock = null)
{
    private readonly ConcurrentQueue<Arrival> _arrivals = new();
    private readonly TimeProvider _clock = clock ?? TimeProvider.System;
    private readonly long _start = start ?? (clock ?? TimeProvider.System).GetTimestamp();

    /// <summary>The time since the history began.</summary>
    public TimeSpan Now => _clock.GetElapsedTime(_start);

    /// <summary>The arrivals recorded so far.</summary>
    public IReadOnlyList<Arrival> Arrivals => [.. _arrivals];

    /// <summary>Records an arrival after it got a response or the client gave up. Thread-safe.</summary>
    public void Add(Arrival arrival) => _arrivals.Enqueue(arrival);
}

/// <summary>An arrival at a barrier. Times are those of <see cref="BarrierHistory.Now"/>.</summary>
public sealed record Arrival
{
    /// <summary>The barrier's name.</summary>
    public required string Barrier { get; init; }

    /// <summary>The participant's name.</summary>
    public required string Participant { get; init; }

    /// <summary>The number of participants required, including this one.</summary>
    public required int Parties { get; init; }

    /// <summary>When the first attempt was sent.</summary>
    public required TimeSpan Invoked { get; init; }

    /// <summary>When the last response arrived, or the client gave up.</summary>
    public required TimeSpan Completed { get; init; }

    /// <summary>Whether the participant was released.</summary>
    public required CallOutcome Outcome { get; init; }

    /// <summary>
    /// The generation in each response. There are several only if the request was sent concurrently with one idempotency key.
    /// </summary>
    public IReadOnlyList<Passage> Passages { get; init; } = [];

    /// <summary>The participants that had arrived, if the request was rejected because parties were missing. Otherwise null.</summary>
    public IReadOnlyList<string>? Arrived { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{Participant} at {Barrier} for {Parties} from {Invoked.TotalMilliseconds:F1} to {Completed.TotalMilliseconds:F1} ms: {Outcome} {string.Join(" and ", Passages)}{string.Join(',', Arrived ?? [])}";
}

/// <summary>The generation in which a participant was released.</summary>
/// <param name="Generation">The generation's number.</param>
/// <param name="Participants">The participants' names, as listed in the response.</param>
public sealed record Passage(long Generation, IReadOnlyList<string> Participants)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Generation} ({string.Join(',', Participants)})";
}
