using System.Globalization;
using System.Text;
using LockService.Recipes;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Testing;
using LockService.Testing.Histories;

namespace LockService.Simulation.Plays;

/// <summary>
/// Producers of one queue, with keys and without, some of whose messages are of groups, and consumers, of whom some die, give back, extend, come too late, or acknowledge under a key again
/// and again. Consumers go on until the queue is empty.
/// </summary>
internal sealed class QueuePlay : IPlay
{
    private const string Name = "queue";

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly QueueChecker _checker;
    private readonly TimeSpan _lease;
    private int _producers;
    private int _keys;
    private bool _isDrained;

    internal QueuePlay(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _checker = new QueueChecker(cluster.Outside.Clock);
        _lease = TimeSpan.FromMilliseconds(_random.Next(500, 3_000));
    }

    public async Task RunAsync()
    {
        // A dead letter would be left when everything else is done.
        var endless = new QueueSettings { MaxDeliveries = 0 };
        while (
            !(
                await AskAsync(isKeyed: false, async (service, _, aborted) =>
                        await service.Queues.SetAsync(Name, endless, StateCondition.None, null, aborted).ConfigureAwait(false) is not null
                    )
                    .ConfigureAwait(false)
            ).Value
        )
        {
            await PauseAsync(100, 200).ConfigureAwait(false);
        }

        int producers = _producers = _random.Next(1, 4);
        Task[] consumers = [.. Enumerable.Range(0, _random.Next(1, 6)).Select(_ => ConsumeAsync())];
        await Task.WhenAll(Enumerable.Range(0, producers).Select(producer => ProduceAsync(producer, _random.Next(5, 40))))
            .ConfigureAwait(false);
        while (await LengthAsync().ConfigureAwait(false) != 0)
        {
            await PauseAsync(200, 400).ConfigureAwait(false);
        }

        _isDrained = true;
        await Task.WhenAll(consumers).ConfigureAwait(false);
    }

    /// <summary>What came into the queue late, by a request of which nobody knew, has to be taken out.</summary>
    public async Task ConcludeAsync()
    {
        while (await LengthAsync().ConfigureAwait(false) != 0)
        {
            await TakeAsync(100, AcknowledgeAsync).ConfigureAwait(false);
        }
    }

    public IEnumerable<CheckReport> Check(FaultTimes faults) =>
        [new CheckReport("queue", _checker.Violations(), new Dictionary<string, double>())];

    private async Task ProduceAsync(int producer, int turns)
    {
        for (int i = 0; i < turns; i++)
        {
            int priority = _random.Next(3) == 0 ? 5 : 0;
            string[] bodies =
            [
                .. Enumerable
                    .Range(0, _random.Next(1, 4))
                    .Select(part => string.Create(CultureInfo.InvariantCulture, $"{producer}/{i}/{part}")),
            ];
            string? group = _random.Next(2) == 0 ? $"group {_random.Next(3)}" : null;
            Answer<bool> answer = await AskAsync(isKeyed: _random.Next(2) == 0, async (service, key, aborted) =>
                {
                    NewMessage[] messages =
                    [
                        .. bodies.Select(body => new NewMessage(Encoding.ASCII.GetBytes(body)) { Priority = priority, GroupId = group }),
                    ];
                    await service.Queues.EnqueueAsync(Name, messages, key, aborted).ConfigureAwait(false);
                    return true;
                })
                .ConfigureAwait(false);
            _cluster.Tell("client", $"enqueue of {bodies[0]} and others: {answer.Status}");
            switch (answer.Outcome)
            {
                case CallOutcome.Done:
                    Array.ForEach(bodies, body => _checker.Enqueued(producer, priority, body, certain: true, group));
                    break;
                case CallOutcome.Unknown:
                    // It may come into the queue behind what this producer sends next: it counts as the only message of another one.
                    Array.ForEach(bodies, body => _checker.Enqueued(_producers++, priority, body, certain: false, group));
                    break;
            }

            await PauseAsync(0, 200).ConfigureAwait(false);
        }
    }

    private async Task ConsumeAsync()
    {
        while (!_isDrained)
        {
            if (!await TakeAsync(_random.Next(1, 4), ProcessAsync).ConfigureAwait(false))
            {
                // Each dequeue of which nobody knows makes the order of the messages less certain.
                await PauseAsync(200, 800).ConfigureAwait(false);
            }
        }
    }

    /// <returns>False if it could not be asked.</returns>
    private async Task<bool> TakeAsync(int max, Func<LeasedMessage, QueueChecker.Delivery, Task> process)
    {
        var wait = TimeSpan.FromMilliseconds(_random.Next(3) * 200);
        string? key = _random.Next(4) == 0 ? NewKey() : null;
        int instance = _random.Next(_cluster.Instances.Length);
        long first = _checker.Now;
        long sentAt = first;
        Answer<IReadOnlyList<LeasedMessage>> answer = await AskAsync(repeats: false).ConfigureAwait(false);
        while (key is not null && answer.NeedsRepetition && _checker.Now - first < (_cluster.Retention / 2).Ticks)
        {
            await PauseAsync(10, 200).ConfigureAwait(false);
            sentAt = _checker.Now;
            answer = await AskAsync(repeats: true).ConfigureAwait(false);
        }

        Task<Answer<IReadOnlyList<LeasedMessage>>> AskAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                instance++,
                async (service, aborted) =>
                {
                    KeyedRequest? request = key is null ? null : Caller.Key("dequeue", key);
                    return new Answer<IReadOnlyList<LeasedMessage>>(
                        Answer<bool>.Ok,
                        await service.Queues.DequeueAsync(Name, max, wait, _lease, request, aborted).ConfigureAwait(false)
                    );
                },
                wait,
                repeats: repeats
            );

        if (answer.Outcome == CallOutcome.Unknown)
        {
            _checker.DequeueDoubtful(max, first);
        }

        if (answer.Value is not { } messages)
        {
            return false;
        }

        if (_checker.Now - sentAt >= Certain(_lease).Ticks)
        {
            // The lease was over before the answer came: these were given to nobody.
            _checker.DequeueDoubtful(messages.Count, first);
            return false;
        }

        (LeasedMessage, QueueChecker.Delivery)[] taken =
        [
            .. messages.Select(message => (message, _checker.Delivered(Body(message), first, Certain(_lease), message.DeliveryCount))),
        ];
        foreach ((LeasedMessage message, QueueChecker.Delivery delivery) in taken)
        {
            // A repetition has begun the lease anew.
            _checker.Extended(delivery, sentAt, Certain(_lease));
            _cluster.Tell("client", $"delivery {message.DeliveryCount} of {Body(message)}");
            await process(message, delivery).ConfigureAwait(false);
        }

        return true;
    }

    private async Task ProcessAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        switch (_random.Next(24))
        {
            case 0:
                // The consumer dies.
                return;
            case 1:
                await PauseAsync((int)_lease.TotalMilliseconds, (int)_lease.TotalMilliseconds + 500).ConfigureAwait(false);
                break;
            case 2 or 3:
                long sentAt = _checker.Now;
                Answer<bool> extended = await ChangeAsync(message, isKeyed: false, (service, leases, key, aborted) =>
                        service.Queues.ExtendAsync(Name, leases, 2 * _lease, key, aborted)
                    )
                    .ConfigureAwait(false);
                if (extended.Outcome == CallOutcome.Done)
                {
                    _checker.Extended(delivery, sentAt, Certain(2 * _lease));
                }

                break;
            case 4 or 5:
                _checker.LettingGo(delivery);
                var delay = TimeSpan.FromMilliseconds(_random.Next(2) * 100);
                await ChangeAsync(message, isKeyed: false, (service, leases, key, aborted) =>
                        service.Queues.NackAsync(Name, leases, delay, key, aborted, "it failed")
                    )
                    .ConfigureAwait(false);
                return;
            default:
                await PauseAsync(0, 30).ConfigureAwait(false);
                break;
        }

        await AcknowledgeAsync(message, delivery).ConfigureAwait(false);
    }

    private async Task AcknowledgeAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        _checker.LettingGo(delivery);
        Answer<bool> answer = await ChangeAsync(message, isKeyed: _random.Next(2) == 0, (service, leases, key, aborted) =>
                service.Queues.AckAsync(Name, leases, key, aborted)
            )
            .ConfigureAwait(false);
        _cluster.Tell("client", $"acknowledgement of {Body(message)}: {answer.Status}");
        switch (answer)
        {
            case { Outcome: CallOutcome.Done }:
                _checker.Acknowledged(delivery);
                break;
            case { Status: Answer<bool>.Ended }:
                _checker.Refused(delivery);
                break;
            case { Outcome: CallOutcome.Unknown }:
                delivery.IsDoubtful = true;
                break;
        }
    }

    private Task<Answer<bool>> ChangeAsync(
        LeasedMessage message,
        bool isKeyed,
        Func<Coordination, IReadOnlyList<string>, KeyedRequest?, CancellationToken, Task<IReadOnlyList<string>>> change
    ) =>
        AskAsync(isKeyed, async (service, key, aborted) =>
            (await change(service, [message.LeaseId], key, aborted).ConfigureAwait(false)).Count == 0
        );

    /// <summary>Sends a command; under a key again through the other instances until it is settled.</summary>
    private async Task<Answer<bool>> AskAsync(bool isKeyed, Func<Coordination, KeyedRequest?, CancellationToken, Task<bool>> call)
    {
        string? key = isKeyed ? NewKey() : null;
        int instance = _random.Next(_cluster.Instances.Length);
        long sentAt = _checker.Now;
        Answer<bool> answer = await SendAsync(repeats: false).ConfigureAwait(false);
        bool wasOpen = answer.IsOpen;
        while (isKeyed && answer.NeedsRepetition)
        {
            if (_checker.Now - sentAt > (_cluster.Retention / 2).Ticks)
            {
                // What was never open has not been done.
                return wasOpen ? default : answer;
            }

            await PauseAsync(10, 200).ConfigureAwait(false);
            answer = await SendAsync(repeats: true).ConfigureAwait(false);
            wasOpen |= answer.IsOpen;
        }

        return answer;

        Task<Answer<bool>> SendAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                instance++,
                async (service, aborted) =>
                    await call(service, key is null ? null : Caller.Key("queue", key), aborted).ConfigureAwait(false)
                        ? new Answer<bool>(Answer<bool>.Ok, true)
                        : new Answer<bool>(Answer<bool>.Ended),
                repeats: repeats
            );
    }

    /// <returns>Messages that are not acknowledged; null if nobody could tell.</returns>
    private async Task<long?> LengthAsync()
    {
        Answer<long?> answer = await _cluster
            .Caller.AskAsync(
                _random.Next(_cluster.Instances.Length),
                async (service, aborted) =>
                    new Answer<long?>(
                        Answer<long?>.Ok,
                        await service.Queues.GetAsync(Name, aborted).ConfigureAwait(false) is { } state
                            ? state.Ready + state.Delayed + state.Leased + state.DeadLettered
                            : 0
                    ),
                repeats: true
            )
            .ConfigureAwait(false);
        return answer.Value;
    }

    private string NewKey() => string.Create(CultureInfo.InvariantCulture, $"queue-{++_keys}");

    /// <summary>What a careful client counts on: clocks may be wrong.</summary>
    private TimeSpan Certain(TimeSpan lease) => lease * (1 - _cluster.Drift);

    private static string Body(LeasedMessage message) => Encoding.ASCII.GetString(message.Body.Span);

    private Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs)), _cluster.Outside.Clock);
}
