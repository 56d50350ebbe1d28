using System.Collections.Concurrent;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>A fault that was injected. Times are relative to the start of the run.</summary>
/// <param name="Kind">The nemesis's description.</param>
/// <param name="Target">The part of the system that it affected.</param>
/// <param name="Began">When the injection started.</param>
/// <param name="Ended">When the fault had been undone.</param>
/// <param name="EndedService">Whether it made the service unavailable to all clients.</param>
/// <param name="Alone">Whether no other fault was active at the same time.</param>
internal sealed record Fault(string Kind, NemesisTarget Target, TimeSpan Began, TimeSpan Ended, bool EndedService, bool Alone);

/// <summary>Records when faults and outages occurred during a run.</summary>
internal sealed class FaultTimeline
{
    /// <summary>The time allowed after a fault to detect and replace dead connections: one session timeout.</summary>
    internal static readonly TimeSpan Reconnecting = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<Fault> _faults = new();

    /// <summary>The finished faults, in order of their start.</summary>
    internal IReadOnlyList<Fault> Faults => [.. _faults.OrderBy(fault => fault.Began)];

    /// <summary>
    /// The intervals in which one of the service's instances acknowledged none of the test writes that <c>Pulse</c> sends continuously. The
    /// cause may be a fault or an overloaded machine. Set at the end of the run.
    /// </summary>
    internal IReadOnlyList<(TimeSpan From, TimeSpan To)> Stalls { get; set; } = [];

    /// <summary>For each instance, the times at which it acknowledged a test write of <c>Pulse</c>. Set at the end of the run.</summary>
    internal IReadOnlyList<TimeSpan[]> Writes { get; set; } = [];

    /// <summary>
    /// ZooKeeper's write outages: the intervals in which it acknowledged none of the test writes that <c>StorePulse</c> sends to it
    /// directly. The cause may be a fault or an overloaded machine. Set at the end of the run.
    /// </summary>
    internal IReadOnlyList<(TimeSpan From, TimeSpan To)> Silences { get; set; } = [];

    /// <summary>
    /// The durations of the ZooKeeper write outages (<see cref="Silences"/>) that coincide with neither a fault nor the warm-up.
    /// </summary>
    internal IEnumerable<TimeSpan> UnexplainedSilences =>
        from silence in Silences
        where silence.From > WarmedUp && !Faults.Any(fault => fault.Began < silence.To && fault.Ended + Reconnecting > silence.From)
        select silence.To - silence.From;

    /// <summary>
    /// When the warm-up ended. The processes are slow during the warm-up, so the checks tolerate the same delays as during a fault.
    /// </summary>
    internal TimeSpan WarmedUp { get; set; }

    /// <summary>
    /// Returns the end time of every disruption that overlaps the interval, or that ended less than <see cref="Reconnecting"/> before it. A
    /// disruption is a fault, the warm-up, or a ZooKeeper write outage (<see cref="Silences"/>) of more than a second. Such an outage
    /// counts because it can make the instances unready, and unready time counts towards no TTL. An instance that stays connected is never
    /// unready for a shorter one. It can happen without a fault, for example on an overloaded machine.
    /// </summary>
    internal IEnumerable<TimeSpan> BrokenUntil(TimeSpan since, TimeSpan until) =>
        from broken in Faults
            .Select(fault => (From: fault.Began, To: fault.Ended))
            .Concat(Silences.Where(silence => silence.To - silence.From > s_outage))
            .Append((From: TimeSpan.Zero, To: WarmedUp))
        where broken.From < until && broken.To + Reconnecting > since
        select broken.To;

    internal void Add(Fault fault) => _faults.Enqueue(fault);
}
