using System.Diagnostics.Metrics;

namespace LockService.Recipes.Queueing;

/// <summary>What operators see of queues: what becomes of messages, and how long they wait. Names of queues are never tags.</summary>
internal sealed class QueueMetrics
{
    private readonly Histogram<double> _waited;

    /// <summary>By <see cref="MessageEvent"/>.</summary>
    private readonly long[] _events = new long[Enum.GetValues<MessageEvent>().Length];

    internal QueueMetrics(Meter meter)
    {
        _waited = meter.CreateHistogram(
            "lockservice.queues.wait",
            "s",
            "Time from a message's enqueueing to its first delivery",
            null,
            new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.01, 0.1, 1, 10, 60, 300, 1_800, 7_200, 86_400] }
        );
        meter.CreateObservableCounter(
            "lockservice.queues.messages",
            () => Enum.GetValues<MessageEvent>().Select(Measure),
            "{message}",
            "What became of messages, by event: enqueued, leased, returned, delayed, dead, removed (acknowledged, or had their time)"
        );
    }

    /// <summary>Messages were put into a queue.</summary>
    internal void Enqueued(int messages) => Interlocked.Add(ref _events[(int)MessageEvent.Enqueued], messages);

    /// <summary>A message has another state; null if it is gone.</summary>
    internal void Moved(DeliveryState? state) =>
        Interlocked.Increment(
            ref _events[
                (int)(
                    state switch
                    {
                        DeliveryState.Leased => MessageEvent.Leased,
                        DeliveryState.Returned => MessageEvent.Returned,
                        DeliveryState.Delayed => MessageEvent.Delayed,
                        DeliveryState.Dead => MessageEvent.Dead,
                        _ => MessageEvent.Removed,
                    }
                )
            ]
        );

    /// <summary>A caller gets a message.</summary>
    /// <param name="deliveries">How often it was delivered, this time included.</param>
    /// <param name="age">How long ago it was enqueued.</param>
    internal void Delivered(int deliveries, TimeSpan age)
    {
        if (deliveries == 1)
        {
            _waited.Record(Math.Max(0, age.TotalSeconds));
        }
    }

    private Measurement<long> Measure(MessageEvent one) =>
        new(Interlocked.Read(ref _events[(int)one]), new KeyValuePair<string, object?>("event", one.ToString().ToLowerInvariant()));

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
