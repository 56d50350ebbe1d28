using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using LockService.Testing;
using LockService.Testing.Histories;

namespace LockService.Verification.Tests.Faults.Workloads;

/// <summary>
/// The clients of one queue. Producers enqueue with and without idempotency keys and message groups. Consumers acknowledge, fail, release,
/// reject, extend, crash, respond too late, or have their deliveries revoked. Producers pause while the backlog is long, so that the queue
/// can always be drained. With <paramref name="stopsGroups"/>, dead letters block their groups, and an operator redrives them.
/// </summary>
internal sealed class QueueClients(string name, bool stopsGroups, ServiceCaller caller, ConcurrentDictionary<string, int> unknown, int seed)
{
    private const int Producers = 3;
    private const int Consumers = 6;
    private const long MostMessages = 200;
    private const int LeaseMs = 2_000;

    private static readonly TimeSpan s_lease = TimeSpan.FromMilliseconds(LeaseMs);

    private readonly QueueChecker _checker = new(TimeProvider.System);
    private long _length;
    private int _producers = Producers;
    private int _keys;
    private long _redriven;
    private int _revoked;

    /// <summary>Runs until cancelled, and then until the queue is empty or the grace period ends.</summary>
    internal async Task RunAsync(CancellationToken stop)
    {
        using var grace = new GracePeriod(stop);
        using var drained = new CancellationTokenSource();
        // Only a rejection may cause a dead letter, and a short backoff lets the queue drain soon.
        await caller.SettleAsync(
            0,
            $"/v1/queues/{name}",
            new
            {
                maxDeliveries = 0,
                backoffMs = 100,
                maxBackoffMs = 500,
                onDeadLetter = stopsGroups ? "stop" : "continue",
            },
            $"{name}-settings",
            grace.Over,
            HttpMethod.Put
        );
        Task watching = Task.WhenAll(WatchAsync(drained.Token), KeepRedrivingAsync(new Random(~seed), drained.Token));
        Task[] consumers =
        [
            .. Enumerable.Range(0, Consumers).Select(consumer => ConsumeAsync(new Random(seed - consumer - 1), drained.Token, grace.Over)),
        ];
        await Task.WhenAll(
            Enumerable.Range(0, Producers).Select(producer => ProduceAsync(producer, new Random(seed + producer), stop, grace.Over))
        );
        while (await LengthAsync() != 0 && !grace.Over.IsCancellationRequested)
        {
            await PauseAsync(200);
        }

        await drained.CancelAsync();
        await Task.WhenAll([watching, .. consumers]);
    }

    /// <summary>Returns true if the queue is empty. Otherwise consumes one batch and returns false.</summary>
    internal async Task<bool> DrainAsync()
    {
        if (await LengthAsync() == 0)
        {
            return true;
        }

        await RedriveAsync(instance: 0);
        await TakeAsync(new Random(seed), 100, (_, message, delivery) => AcknowledgeAsync(0, message, delivery));
        return false;
    }

    internal CheckReport Check() =>
        new(
            $"queue {name}",
            _checker.Violations(),
            new Dictionary<string, double>
            {
                ["enqueued"] = _checker.Enqueues,
                ["delivered"] = _checker.Deliveries,
                ["acknowledged"] = _checker.Acknowledgements,
                ["dead letters"] = _checker.DeadLetters,
                ["redriven"] = _redriven,
                ["revoked"] = _revoked,
            }
        );

    private async Task ProduceAsync(int producer, Random random, CancellationToken stop, CancellationToken giveUp)
    {
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            if (Interlocked.Read(ref _length) <= MostMessages)
            {
                int priority = random.Next(3) == 0 ? 5 : 0;
                bool isKeyed = random.Next(2) == 0;
                await EnqueueAsync(
                    producer,
                    random.Next(caller.Count),
                    priority,
                    string.Create(CultureInfo.InvariantCulture, $"{producer}/{i}"),
                    isKeyed,
                    giveUp
                );
            }

            await PauseAsync(random.Next(50, 200));
        }
    }

    private async Task EnqueueAsync(int producer, int instance, int priority, string body, bool isKeyed, CancellationToken giveUp)
    {
        string? groupId = body.Length % 2 == 0 ? $"group {priority}{body[^1]}" : null;
        var request = new
        {
            body,
            priority,
            groupId,
        };
        Reply? reply = isKeyed
            ? await SettleAsync(instance, "enqueue", request, giveUp)
            : await caller.PostAsync(instance, Path("enqueue"), request, hangUp: CancellationToken.None);
        switch (caller.Judge(reply, $"Enqueue of {body} in {name}"))
        {
            case CallOutcome.Done:
                _checker.Enqueued(producer, priority, body, certain: true, groupId);
                break;
            case CallOutcome.Unknown:
                // This enqueue may be applied after the producer's next enqueue. Record the message under a new producer id, to exempt it
                // from the check that each producer's messages are delivered in order.
                _checker.Enqueued(Interlocked.Increment(ref _producers), priority, body, certain: false, groupId);
                Count("unresolved", when: !isKeyed);
                break;
        }
    }

    private async Task ConsumeAsync(Random random, CancellationToken drained, CancellationToken giveUp)
    {
        while (!drained.IsCancellationRequested)
        {
            if (!await TakeAsync(random, random.Next(1, 4), (chance, message, delivery) => ProcessAsync(chance, message, delivery, giveUp)))
            {
                // Back off after a failure. A dequeue with an unknown outcome may have leased messages that nobody received, so the checker
                // must excuse some out-of-order deliveries for each one. Rapid retries would leave little to check.
                await PauseAsync(random.Next(200, 800));
            }
        }
    }

    /// <returns>False if the dequeue failed or its response came too late.</returns>
    private async Task<bool> TakeAsync(Random random, int max, Func<Random, JsonElement, QueueChecker.Delivery, Task> process)
    {
        const int waitMs = 300;
        long sentAt = _checker.Now;
        Reply? reply = await caller.PostAsync(
            random.Next(caller.Count),
            Path("dequeue"),
            new
            {
                max,
                waitMs,
                leaseMs = LeaseMs,
            },
            wait: TimeSpan.FromMilliseconds(waitMs),
            hangUp: CancellationToken.None
        );
        CallOutcome outcome = caller.Judge(reply, $"Dequeue of {name}", 404, 429);
        if (outcome == CallOutcome.Unknown)
        {
            _checker.DequeueDoubtful(max, sentAt);
            Count("unresolved");
        }

        if (outcome != CallOutcome.Done)
        {
            return false;
        }

        JsonElement[] messages = [.. reply!.Body.GetProperty("messages").EnumerateArray()];
        if (TimeProvider.System.GetElapsedTime(sentAt) >= s_lease)
        {
            // The leases may have expired before the response arrived, so record the dequeue as doubtful and do not process the messages.
            _checker.DequeueDoubtful(messages.Length, sentAt);
            return false;
        }

        (JsonElement Message, QueueChecker.Delivery Delivery)[] taken =
        [
            .. messages.Select(message =>
                (
                    message,
                    _checker.Delivered(
                        message.GetProperty("body").GetString()!,
                        sentAt,
                        s_lease,
                        message.GetProperty("deliveryCount").GetInt32()
                    )
                )
            ),
        ];
        foreach ((JsonElement message, QueueChecker.Delivery delivery) in taken)
        {
            await process(random, message, delivery);
        }

        return true;
    }

    private async Task ProcessAsync(Random random, JsonElement message, QueueChecker.Delivery delivery, CancellationToken giveUp)
    {
        int instance = random.Next(caller.Count);
        switch (random.Next(24))
        {
            case 0:
                // The consumer crashes.
                return;
            case 1:
                await PauseAsync(LeaseMs);
                break;
            case 2 or 3:
                await ExtendAsync(instance, message, delivery);
                break;
            case 4 or 5 or 6:
                bool releases = random.Next(2) == 0;
                _checker.LettingGo(delivery);
                Reply? given = await caller.PostAsync(
                    instance,
                    Path("nack"),
                    new
                    {
                        leaseIds = Lease(message),
                        delayMs = random.Next(2) * 100,
                        outcome = releases ? "released" : "failed",
                        reason = "not now",
                    },
                    hangUp: CancellationToken.None
                );
                CallOutcome nacked = caller.Judge(given, $"Nack in {name}", 410);
                delivery.MayBeReleased = releases && nacked != CallOutcome.Rejected;
                Count("unresolved", when: nacked == CallOutcome.Unknown);
                return;
            case 7 when stopsGroups:
                _checker.RejectingForRedrive(delivery);
                Reply? rejected = await caller.PostAsync(
                    instance,
                    Path("nack"),
                    new { leaseIds = Lease(message), outcome = "rejected" },
                    hangUp: CancellationToken.None
                );
                Count("unresolved", when: caller.Judge(rejected, $"Rejection in {name}", 410) == CallOutcome.Unknown);
                return;
            case 7:
                delivery.IsRejection = true;
                break;
            case 8:
                await RevokeAsync(random, message, delivery);
                return;
            case < 14:
                await AcknowledgeUnderKeyAsync(instance, message, delivery, giveUp);
                return;
            default:
                await PauseAsync(random.Next(0, 30));
                break;
        }

        await AcknowledgeAsync(instance, message, delivery);
    }

    private async Task ExtendAsync(int instance, JsonElement message, QueueChecker.Delivery delivery)
    {
        long sentAt = _checker.Now;
        Reply? reply = await caller.PostAsync(instance, Path("extend"), new { leaseIds = Lease(message), leaseMs = 2 * LeaseMs });
        CallOutcome outcome = caller.Judge(reply, $"Extension in {name}", 410);
        if (outcome == CallOutcome.Done)
        {
            _checker.Extended(delivery, sentAt, 2 * s_lease);
        }

        Count("unresolved", when: outcome == CallOutcome.Unknown);
    }

    /// <summary>
    /// Has a delivery revoked. Unless that is forced, the consumer works until its lease ends, and the checker reports any delivery of its
    /// message or its group before then.
    /// </summary>
    private async Task RevokeAsync(Random random, JsonElement message, QueueChecker.Delivery delivery)
    {
        string path = Path($"messages/{message.GetProperty("messageId").GetString()}");
        Reply? seen = await caller.GetAsync(random.Next(caller.Count), path);
        if (caller.Judge(seen, $"Message in {name}", 404) != CallOutcome.Done || _checker.Now >= delivery.HeldUntil)
        {
            // The version could be that of another consumer's delivery.
            return;
        }

        string force = "false";
        if (random.Next(3) == 0)
        {
            _checker.LettingGo(delivery);
            force = "true";
        }

        // During an upgrade, a build that would redeliver at once rejects the parameter with 400.
        string version = seen!.Body.GetProperty("version").GetString()!;
        Reply? reply = await caller.PostAsync(random.Next(caller.Count), $"{path}/revoke?version={version}&force={force}", new { });
        if (caller.Judge(reply, $"Revocation in {name}", 400, 404, 412) != CallOutcome.Done)
        {
            return;
        }

        Interlocked.Increment(ref _revoked);
        Reply? extended = await caller.PostAsync(random.Next(caller.Count), Path("extend"), new { leaseIds = Lease(message) });
        if (caller.Judge(extended, $"Extension in {name}", 410) == CallOutcome.Done)
        {
            caller.Report($"The revoked delivery of {delivery.Body} in {name} was extended.");
        }
    }

    private async Task KeepRedrivingAsync(Random random, CancellationToken drained)
    {
        while (!drained.IsCancellationRequested)
        {
            // Leave time in which a blocked group could wrongly continue.
            await PauseAsync(random.Next(500, 1_500));
            await RedriveAsync(random.Next(caller.Count));
        }
    }

    private async Task RedriveAsync(int instance)
    {
        if (!stopsGroups)
        {
            return;
        }

        Reply? reply = await caller.PostAsync(instance, Path("redrive"), new { });
        if (caller.Judge(reply, $"Redrive of {name}", 404) == CallOutcome.Done)
        {
            Interlocked.Add(ref _redriven, reply!.Number("redriven"));
        }
    }

    private async Task AcknowledgeAsync(int instance, JsonElement message, QueueChecker.Delivery delivery)
    {
        _checker.LettingGo(delivery);
        Reply? reply = delivery.IsRejection
            ? await caller.PostAsync(instance, Path("nack"), new { leaseIds = Lease(message), outcome = "rejected" })
            : await caller.PostAsync(instance, Path("ack"), new { leaseIds = Lease(message) });
        Conclude(reply, delivery);
        Count("unresolved", when: delivery.IsDoubtful);
    }

    private async Task AcknowledgeUnderKeyAsync(int instance, JsonElement message, QueueChecker.Delivery delivery, CancellationToken giveUp)
    {
        _checker.LettingGo(delivery);
        Conclude(await SettleAsync(instance, "ack", new { leaseIds = Lease(message) }, giveUp), delivery);
    }

    private void Conclude(Reply? reply, QueueChecker.Delivery delivery)
    {
        switch (caller.Judge(reply, $"Acknowledgement in {name}", 410))
        {
            case CallOutcome.Done:
                _checker.Acknowledged(delivery);
                break;
            case CallOutcome.Rejected when (int)reply!.Status == 410:
                _checker.Refused(delivery);
                break;
            case CallOutcome.Unknown:
                delivery.IsDoubtful = true;
                break;
        }
    }

    private async Task<Reply?> SettleAsync(int instance, string verb, object body, CancellationToken giveUp)
    {
        string key = string.Create(CultureInfo.InvariantCulture, $"{name}-{verb}-{Interlocked.Increment(ref _keys)}");
        SettledReply settled = await caller.SettleAsync(instance, Path(verb), body, key, giveUp);
        Count(settled.Reply is null ? "unresolved" : "retried, applied", when: settled.WasOpen);
        return verb == "ack" ? settled.LeaseEndReply : settled.Reply;
    }

    /// <summary>Keeps the cached queue length up to date. The producers pause while that length is above the limit.</summary>
    private async Task WatchAsync(CancellationToken drained)
    {
        while (!drained.IsCancellationRequested)
        {
            Interlocked.Exchange(ref _length, await LengthAsync() ?? Interlocked.Read(ref _length));
            await PauseAsync(300);
        }
    }

    /// <returns>The number of messages that are still to be delivered, or null if the read failed.</returns>
    private async Task<long?> LengthAsync()
    {
        Reply? reply = await caller.GetAsync(Random.Shared.Next(caller.Count), $"/v1/queues/{name}");
        if ((int?)reply?.Status == 404)
        {
            return 0;
        }

        if (caller.Judge(reply, $"State of {name}") != CallOutcome.Done)
        {
            return null;
        }

        _checker.DeadLetters = reply!.Number("deadLettered");
        return reply.Number("ready") + reply.Number("delayed") + reply.Number("leased") + (stopsGroups ? reply.Number("deadLettered") : 0);
    }

    private static string[] Lease(JsonElement message) => [message.GetProperty("leaseId").GetString()!];

    private string Path(string verb) => $"/v1/queues/{name}/{verb}";

    private static Task PauseAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), TimeProvider.System);

    private void Count(string how, bool when = true)
    {
        if (when)
        {
            unknown.AddOrUpdate(how, 1, (_, count) => count + 1);
        }
    }
}
