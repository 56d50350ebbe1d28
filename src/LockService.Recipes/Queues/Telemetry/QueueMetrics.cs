using System.Diagnostics.Metrics;
using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Telemetry;

/// <summary>The metrics of message state changes and waiting times. They are never tagged with a queue name.</summary>
internal sealed class QueueMetrics
{
    private readonly Histogram<double> _waited;

    /// <summary>The counts, indexed by <see cref="MessageEvent"/>.</summary>
    private readonly long[] _events = new long[Enum.GetValues<MessageEvent>().Length];

    public QueueMetrics(Meter meter)
    {
        _waited = meter.CreateHistogram(
            "lockservice.queues.wait",
            "s",
            "Time from enqueue to first delivery",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 1, 10, 60, 300, 1_800, 7_200, 86_400] }
        );
        meter.CreateObservableCounter(
            "lockservice.queues.messages",
            () => Enum.GetValues<MessageEvent>().Select(Measure),
            "{message}",
            "Message state changes, by event: enqueued, leased, returned, delayed, dead, removed (acknowledged or expired)"
        );
    }

    internal void Enqueued(int messages) => Interlocked.Add(ref _events[(int)MessageEvent.Enqueued], messages);

    /// <summary>Counts a transition to a state; null for a deletion.</summary>
    internal void Moved(DeliveryState? state)
    {
        MessageEvent kind = state switch
        {
            DeliveryState.Leased => MessageEvent.Leased,
            DeliveryState.Returned => MessageEvent.Returned,
            DeliveryState.Delayed => MessageEvent.Delayed,
            DeliveryState.Dead => MessageEvent.Dead,
            _ => MessageEvent.Removed,
        };
        Interlocked.Increment(ref _events[(int)kind]);
    }

    /// <summary>Records how long a message waited for its first delivery.</summary>
    /// <param name="leased">The record of the new lease. Its count is 1 again after a release or a redrive, so its history decides.</param>
    /// <param name="age">The time since the message was enqueued.</param>
    internal void Delivered(DeliveryRecord leased, TimeSpan age)
    {
        if (leased.Deliveries is [_])
        {
            _waited.Record(Math.Max(0, age.TotalSeconds));
        }
    }

    private Measurement<long> Measure(MessageEvent kind) =>
        new(Interlocked.Read(ref _events[(int)kind]), new KeyValuePair<string, object?>("event", kind.ToString().ToLowerInvariant()));

    private enum MessageEvent
    {
        Enqueued,
        Leased,
        Returned,
        Delayed,
        Dead,
        Removed,
    }
}
