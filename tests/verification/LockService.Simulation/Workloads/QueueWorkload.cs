using System.Globalization;
using System.Text;
using LockService.Recipes;
using LockService.Recipes.Queues;
using LockService.Simulation.Clients;
using LockService.Simulation.Faults;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads;

/// <summary>
/// The queue workload. Producers enqueue with and without idempotency keys and message groups. Consumers acknowledge, fail, release,
/// reject, extend, crash, hang, or respond too late, until the queue is empty.
/// </summary>
internal sealed class QueueWorkload : IWorkload
{
    private const string Name = "queue";

    private readonly Cluster _cluster;
    private readonly Random _random;
    private readonly QueueChecker _checker;
    private readonly CommandClient _commands;
    private readonly TimeSpan _lease;
    private readonly HungHandlers _hung;
    private int _producers;
    private int _keys;
    private bool _isDrained;

    internal QueueWorkload(Cluster cluster)
    {
        (_cluster, _random) = (cluster, cluster.Random);
        _commands = new CommandClient(cluster, Name);
        _checker = new QueueChecker(cluster.Outside.Clock);
        _lease = TimeSpan.FromMilliseconds(_random.Next(500, 3_000));
        _hung = new HungHandlers(cluster, Name, _checker, _lease);
    }

    public async Task RunAsync()
    {
        // Only a rejection may cause a dead letter, and a short backoff lets the queue drain soon.
        var endless = new QueueSettings { MaxDeliveries = 0, MaxBackoff = TimeSpan.FromMilliseconds(_random.Next(2) * 1_000) };
        while (
            !(
                await AskAsync(isKeyed: false, async (service, _, aborted) =>
                    await service.Queues.SetAsync(Name, _ => endless, StateCondition.None, null, aborted) is not null
                )
            ).Value
        )
        {
            await PauseAsync(100, 200);
        }

        Task limiting = _random.Next(3) == 0 ? Task.CompletedTask : _hung.SetLimitAsync();
        int producers = _producers = _random.Next(1, 4);
        Task[] consumers = [.. Enumerable.Range(0, _random.Next(1, 6)).Select(_ => ConsumeAsync())];
        await Task.WhenAll(Enumerable.Range(0, producers).Select(producer => ProduceAsync(producer, _random.Next(5, 40))));
        while (await LengthAsync() != 0)
        {
            await PauseAsync(200, 400);
        }

        _isDrained = true;
        await Task.WhenAll([limiting, .. consumers]);
    }

    /// <summary>Drains the queue once more. An enqueue with an unknown outcome may have been applied after the consumers stopped.</summary>
    public async Task ConcludeAsync()
    {
        while (await LengthAsync() != 0)
        {
            await TakeAsync(100, AcknowledgeAsync);
        }

        _checker.DeadLetters = (await _commands.KnowAsync((service, aborted) => service.Queues.GetAsync(Name, aborted)))!.DeadLettered;
    }

    public IEnumerable<CheckReport> Check(FaultTimes faults) =>
        [new CheckReport("queue", [.. _checker.Violations(), .. _hung.Violations(faults)], new Dictionary<string, double>())];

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
            Response<bool> response = await AskAsync(isKeyed: _random.Next(2) == 0, async (service, key, aborted) =>
            {
                NewMessage[] messages =
                [
                    .. bodies.Select(body => new NewMessage(Encoding.ASCII.GetBytes(body)) { Priority = priority, GroupId = group }),
                ];
                await service.Queues.EnqueueAsync(Name, messages, key, aborted);
                return true;
            });
            _cluster.Tell("client", $"enqueue of {bodies[0]} and others: {response.Status}");
            switch (response.Outcome)
            {
                case CallOutcome.Done:
                    Array.ForEach(bodies, body => _checker.Enqueued(producer, priority, body, certain: true, group));
                    break;
                case CallOutcome.Unknown:
                    // This enqueue may be applied after the producer's next enqueue. Record each message under a new producer id, to exempt
                    // it from the check that each producer's messages are delivered in order.
                    Array.ForEach(bodies, body => _checker.Enqueued(_producers++, priority, body, certain: false, group));
                    break;
            }

            await PauseAsync(0, 200);
        }
    }

    private async Task ConsumeAsync()
    {
        while (!_isDrained)
        {
            if (!await TakeAsync(_random.Next(1, 4), ProcessAsync))
            {
                // Back off after a failure. A dequeue with an unknown outcome may have leased messages that nobody received, so the checker
                // must excuse some out-of-order deliveries for each one. Rapid retries would leave little to check.
                await PauseAsync(200, 800);
            }
        }
    }

    /// <returns>False if the dequeue failed or its response came too late.</returns>
    private async Task<bool> TakeAsync(int max, Func<LeasedMessage, QueueChecker.Delivery, Task> process)
    {
        var wait = TimeSpan.FromMilliseconds(_random.Next(3) * 200);
        string? key = _random.Next(4) == 0 ? NewKey() : null;
        int instance = _random.Next(_cluster.Instances.Length);
        long first = _checker.Now;
        long sentAt = first;
        Response<IReadOnlyList<LeasedMessage>> response = await AskAsync(repeats: false);
        while (key is not null && response.NeedsRepetition && _checker.Now - first < (_cluster.Retention / 2).Ticks)
        {
            await PauseAsync(10, 200);
            sentAt = _checker.Now;
            response = await AskAsync(repeats: true);
        }

        Task<Response<IReadOnlyList<LeasedMessage>>> AskAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                instance++,
                async (service, aborted) =>
                {
                    KeyedRequest? request = key is null ? null : Caller.Key("dequeue", key);
                    return new Response<IReadOnlyList<LeasedMessage>>(
                        Response<bool>.Ok,
                        await service.Queues.DequeueAsync(Name, max, wait, _lease, request, aborted)
                    );
                },
                wait,
                repeats: repeats
            );

        if (response.Outcome == CallOutcome.Unknown)
        {
            _checker.DequeueDoubtful(max, first);
        }

        if (response.Value is not { } messages)
        {
            return false;
        }

        if (_checker.Now - sentAt >= Certain(_lease).Ticks)
        {
            // The lease expired before the response arrived, so treat the messages as not delivered.
            _checker.DequeueDoubtful(messages.Count, first);
            return false;
        }

        (LeasedMessage, QueueChecker.Delivery)[] taken =
        [
            .. messages.Select(message => (message, _checker.Delivered(Body(message), first, Certain(_lease), message.DeliveryCount))),
        ];
        foreach ((LeasedMessage message, QueueChecker.Delivery delivery) in taken)
        {
            // Retrying a dequeue restarts the message's lease, so count the lease from the last attempt.
            _checker.Extended(delivery, sentAt, Certain(_lease));
            _cluster.Tell("client", $"delivery {message.DeliveryCount} of {Body(message)}");
            await process(message, delivery);
        }

        return true;
    }

    private async Task ProcessAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        switch (_random.Next(24))
        {
            case 0:
                // The consumer crashes.
                return;
            case 1:
                await PauseAsync((int)_lease.TotalMilliseconds, (int)_lease.TotalMilliseconds + 500);
                break;
            case 2 or 3:
                long sentAt = _checker.Now;
                Response<bool> extended = await ChangeAsync(message, retries: false, async (service, leases, aborted) =>
                    (await service.Queues.ExtendAsync(Name, leases, 2 * _lease, aborted)).Lost
                );
                if (extended.Outcome == CallOutcome.Done)
                {
                    _checker.Extended(delivery, sentAt, Certain(2 * _lease));
                }

                if (_random.Next(2) == 0)
                {
                    // A shorter extension must not take back the time that the checker has recorded.
                    await ChangeAsync(message, retries: false, async (service, leases, aborted) =>
                        (await service.Queues.ExtendAsync(Name, leases, _lease, aborted)).Lost
                    );
                    await PauseAsync((int)_lease.TotalMilliseconds, 2 * (int)_lease.TotalMilliseconds);
                }

                break;
            case 4 or 5 or 6:
                _checker.LettingGo(delivery);
                TimeSpan? delay = _random.Next(3) == 0 ? null : TimeSpan.FromMilliseconds(_random.Next(2) * 100);
                DeliveryEnd outcome = _random.Next(2) == 0 ? DeliveryEnd.Failed : DeliveryEnd.Released;
                Response<bool> nacked = await ChangeAsync(message, retries: _random.Next(2) == 0, (service, leases, aborted) =>
                    service.Queues.NackAsync(Name, leases, delay, aborted, "not now", outcome)
                );
                delivery.MayBeReleased = outcome == DeliveryEnd.Released && nacked.Outcome != CallOutcome.Rejected;
                return;
            case 7:
                delivery.IsRejection = true;
                break;
            case 8:
                await _hung.HangAsync(message, delivery);
                return;
            case 9:
                await _hung.RevokeAsync(message, delivery);
                return;
            default:
                await PauseAsync(0, 30);
                break;
        }

        await AcknowledgeAsync(message, delivery);
    }

    private async Task AcknowledgeAsync(LeasedMessage message, QueueChecker.Delivery delivery)
    {
        _checker.LettingGo(delivery);
        Response<bool> response = await ChangeAsync(message, retries: _random.Next(2) == 0, (service, leases, aborted) =>
            delivery.IsRejection
                ? service.Queues.NackAsync(Name, leases, null, aborted, outcome: DeliveryEnd.Rejected)
                : service.Queues.AckAsync(Name, leases, aborted)
        );
        _cluster.Tell("client", $"{(delivery.IsRejection ? "rejection" : "acknowledgement")} of {Body(message)}: {response.Status}");
        switch (response)
        {
            case { Outcome: CallOutcome.Done }:
                _checker.Acknowledged(delivery);
                break;
            case { Status: Response<bool>.Ended }:
                _checker.Refused(delivery);
                break;
            case { Outcome: CallOutcome.Unknown }:
                delivery.IsDoubtful = true;
                break;
        }
    }

    /// <summary>
    /// Sends an ack, nack or extend. These have no idempotency record, so a rejected retry does not show whether an earlier attempt was
    /// applied, and the outcome stays unknown.
    /// </summary>
    private async Task<Response<bool>> ChangeAsync(
        LeasedMessage message,
        bool retries,
        Func<CoordinationInstance, IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<string>>> change
    ) =>
        await _commands.AskAsync(retries, async (service, _, aborted) =>
            new Response<bool>((await change(service, [message.LeaseId], aborted)).Count == 0 ? Response<bool>.Ok : Response<bool>.Ended)
        );

    /// <summary>Sends a command. With an idempotency key, it is retried at other instances until its outcome is known.</summary>
    private async Task<Response<bool>> AskAsync(bool isKeyed, Func<CoordinationInstance, KeyedRequest?, CancellationToken, Task<bool>> call)
    {
        string? key = isKeyed ? NewKey() : null;
        int instance = _random.Next(_cluster.Instances.Length);
        long sentAt = _checker.Now;
        Response<bool> response = await SendAsync(repeats: false);
        bool wasOpen = response.IsOpen;
        while (isKeyed && response.NeedsRepetition)
        {
            if (_checker.Now - sentAt > (_cluster.Retention / 2).Ticks)
            {
                // Stop retrying before the idempotency record can expire. If an attempt had an unknown outcome, it may have taken effect,
                // so return "no response" (default) instead of the last rejection.
                return wasOpen ? default : response;
            }

            await PauseAsync(10, 200);
            response = await SendAsync(repeats: true);
            wasOpen |= response.IsOpen;
        }

        return response;

        Task<Response<bool>> SendAsync(bool repeats) =>
            _cluster.Caller.AskAsync(
                instance++,
                async (service, aborted) =>
                    await call(service, key is null ? null : Caller.Key("queue", key), aborted)
                        ? new Response<bool>(Response<bool>.Ok, true)
                        : new Response<bool>(Response<bool>.Ended),
                repeats: repeats
            );
    }

    /// <returns>The number of messages that are not dead, or null if the read failed.</returns>
    private async Task<long?> LengthAsync()
    {
        Response<long?> response = await _cluster.Caller.AskAsync(
            _random.Next(_cluster.Instances.Length),
            async (service, aborted) =>
                new Response<long?>(
                    Response<long?>.Ok,
                    await service.Queues.GetAsync(Name, aborted) is { } state ? state.Ready + state.Delayed + state.Leased : 0
                ),
            repeats: true
        );
        return response.Value;
    }

    private string NewKey() => string.Create(CultureInfo.InvariantCulture, $"queue-{++_keys}");

    /// <summary>The part of a lease that a client can rely on despite clock drift.</summary>
    private TimeSpan Certain(TimeSpan lease) => lease * (1 - _cluster.Drift);

    private static string Body(LeasedMessage message) => Encoding.ASCII.GetString(message.Body.Span);

    private Task PauseAsync(int leastMs, int mostMs) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(leastMs, mostMs)), _cluster.Outside.Clock);
}
