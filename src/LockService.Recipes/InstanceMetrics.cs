using System.Diagnostics.Metrics;
using LockService.Recipes.Queueing.Upkeep;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes;

/// <summary>What an instance has at the moment, and how much room is left. It is looked at when somebody reads the metrics, and costs nothing otherwise.</summary>
internal sealed class InstanceMetrics(Coordination instance)
{
    private readonly StoreBudget _budget = instance.Services.Lanes.Budget;

    private readonly (string For, WaiterSeats Seats)[] _seats =
    [
        ("leases", instance.Held.Seats),
        ("messages", instance.Queueing.Seats),
        ("barriers", instance.Barriers.Seats),
    ];

    /// <summary>Adds them to a meter, with which they go.</summary>
    internal void AddTo(Meter meter)
    {
        const string message = "{message}";
        const string name = "{name}";
        const string caller = "{caller}";
        meter.CreateObservableGauge(
            "lockservice.leases.timed",
            () => instance.Services.Leases.Count,
            "{lease}",
            "Leases that this instance watches over, those on messages included"
        );
        meter.CreateObservableGauge(
            "lockservice.waiters",
            () => _seats.Select(one => WaitersFor(one.For, one.Seats.Taken)),
            caller,
            "Callers that wait, by what for"
        );
        meter.CreateObservableGauge(
            "lockservice.waiters.limit",
            () => _seats.Select(one => WaitersFor(one.For, instance.Services.Options.MaxWaiters)),
            caller,
            "Callers that may wait, by what for"
        );
        meter.CreateObservableGauge(
            "lockservice.store.size",
            () => Known(_budget.Stored?.Used),
            "By",
            "What all instances have stored, as far as this one knows"
        );
        meter.CreateObservableGauge(
            "lockservice.store.size.limit",
            () => Known(_budget.Stored?.Limit),
            "By",
            "What may be stored before new things are refused"
        );
        meter.CreateObservableGauge(
            "lockservice.store.names",
            () => _budget.Names.Select(one => Names(one.Kind, one.Names)),
            name,
            "Names in use, by kind"
        );
        meter.CreateObservableGauge(
            "lockservice.store.names.limit",
            () => _budget.NamesLimit,
            name,
            "Names of one kind that may be in use before new ones are refused"
        );

        // Told by the instance that sweeps.
        meter.CreateObservableGauge(
            "lockservice.queues.ready",
            () => Census(found => found.Ready),
            message,
            "Messages that could be delivered, in all queues"
        );
        meter.CreateObservableGauge("lockservice.queues.dead", () => Census(found => found.Dead), message, "Dead letters in all queues");
        meter.CreateObservableGauge(
            "lockservice.queues.paused",
            () => Census(found => found.Paused),
            "{queue}",
            "Queues that hand out no messages until somebody resumes them"
        );
        meter.CreateObservableGauge(
            "lockservice.queues.oldest",
            () => Census(found => found.Oldest.TotalSeconds),
            "s",
            "Age of the oldest message in those queues that have some ready"
        );
    }

    private IEnumerable<Measurement<T>> Census<T>(Func<QueueCensus.Finding, T> value)
        where T : struct =>
        instance.Queues.Census.Last.Select(found =>
            found.Label.Length == 0
                ? new Measurement<T>(value(found))
                : new Measurement<T>(value(found), new KeyValuePair<string, object?>(NameLabels.Tag, found.Label))
        );

    private static Measurement<int> WaitersFor(string what, int callers) => new(callers, new KeyValuePair<string, object?>("for", what));

    private static Measurement<int> Names(string kind, int names) => new(names, new KeyValuePair<string, object?>("kind", kind));

    /// <summary>Nothing is told of what is not known: a zero would be a claim.</summary>
    private static IEnumerable<Measurement<T>> Known<T>(T? value)
        where T : struct => value is { } known ? [new Measurement<T>(known)] : [];
}
