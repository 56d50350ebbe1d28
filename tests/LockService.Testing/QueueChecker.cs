using System.Collections.Concurrent;

namespace LockService.Testing;

/// <summary>
/// Records the operations on one queue and checks that messages are delivered at least once, in order, to one consumer at a time, and never
/// after their acknowledgement. Message bodies must be unique, and all times are on one monotonic clock.
/// </summary>
/// <remarks>
/// Callers also report operations with an unknown outcome. Such an enqueue may have added its message once, such a dequeue may have leased
/// any messages, and such an ack, nack or extension may take effect at any later time. A rejection ends the deliveries of a message as an
/// acknowledgement does, so callers record it as one and set <see cref="Delivery.IsRejection"/>. If dead letters block their groups and
/// are redriven, callers use <see cref="RejectingForRedrive"/> instead.
/// </remarks>
public sealed class QueueChecker(TimeProvider clock)
{
    /// <summary>
    /// How long after it was sent a dequeue with an unknown outcome may still take effect, allowing for frozen processes and stalled links.
    /// </summary>
    private static readonly TimeSpan s_longestDoubt = TimeSpan.FromMinutes(2);

    private readonly ConcurrentQueue<Enqueue> _enqueues = new();
    private readonly ConcurrentQueue<Delivery> _deliveries = new();
    private readonly ConcurrentQueue<(long SentAt, int Max)> _unknownDequeues = new();

    /// <summary>The current timestamp. Read it before a request to get the request's send time.</summary>
    public long Now => clock.GetTimestamp();

    /// <summary>The number of enqueues recorded, including those with an unknown outcome.</summary>
    public int Enqueues => _enqueues.Count;

    /// <summary>The number of deliveries recorded.</summary>
    public int Deliveries => _deliveries.Count;

    /// <summary>The number of successful acknowledgements.</summary>
    public int Acknowledgements => _deliveries.Count(delivery => delivery.AcknowledgedAt is not null);

    /// <summary>The number of dead letters in the drained queue. Only rejections may cause them.</summary>
    public long DeadLetters { get; set; }

    /// <summary>Records an enqueue that succeeded or has an unknown outcome.</summary>
    /// <param name="producer">
    /// The producer's id. A producer sends one request at a time, so its messages of one priority are ordered.
    /// </param>
    /// <param name="priority">The message's priority.</param>
    /// <param name="body">The message's unique body.</param>
    /// <param name="certain">True if the enqueue succeeded, false if its outcome is unknown.</param>
    /// <param name="group">The message's group; null if it has none.</param>
    public void Enqueued(int producer, int priority, string body, bool certain, string? group = null) =>
        _enqueues.Enqueue(new Enqueue(_enqueues.Count, producer, priority, body, certain, group));

    /// <summary>Records that a consumer received a message.</summary>
    /// <param name="body">The message's body.</param>
    /// <param name="sentAt">When the dequeue was sent. The lease cannot have begun earlier.</param>
    /// <param name="lease">How long the message is hidden from other consumers.</param>
    /// <param name="deliveryCount">The delivery count in the response.</param>
    public Delivery Delivered(string body, long sentAt, TimeSpan lease, int deliveryCount)
    {
        var delivery = new Delivery
        {
            Body = body,
            SentAt = sentAt,
            ReceivedAt = Now,
            Lease = lease,
            DeliveryCount = deliveryCount,
            HeldUntil = sentAt + Ticks(lease),
            PromisedUntil = sentAt + Ticks(lease),
        };
        _deliveries.Enqueue(delivery);
        return delivery;
    }

    /// <summary>Records a successful extension of the lease.</summary>
    public void Extended(Delivery delivery, long sentAt, TimeSpan lease)
    {
        ArgumentNullException.ThrowIfNull(delivery);
        delivery.HeldUntil = Math.Max(delivery.HeldUntil, sentAt + Ticks(lease));
        delivery.PromisedUntil = delivery.HeldUntil;
    }

    /// <summary>Records that an ack or nack is about to be sent. From now on the consumer no longer certainly holds the message.</summary>
    public void LettingGo(Delivery delivery)
    {
        ArgumentNullException.ThrowIfNull(delivery);
        delivery.HeldUntil = Math.Min(delivery.HeldUntil, Now);
    }

    /// <summary>
    /// Records that a rejection is about to be sent, whose dead letter will be redriven. Like any nack it leaves the message first in its
    /// group, but the delivery count may start again.
    /// </summary>
    public void RejectingForRedrive(Delivery delivery)
    {
        LettingGo(delivery);
        delivery.RejectedAt = Now;
    }

    /// <summary>Records a successful acknowledgement.</summary>
    public void Acknowledged(Delivery delivery)
    {
        ArgumentNullException.ThrowIfNull(delivery);
        delivery.AcknowledgedAt = Now;
    }

    /// <summary>Records that the first attempt to ack or nack was rejected because the lease had ended.</summary>
    public void Refused(Delivery delivery)
    {
        ArgumentNullException.ThrowIfNull(delivery);
        delivery.WasLostEarly |= Now < delivery.PromisedUntil;
    }

    /// <summary>
    /// Records a dequeue with an unknown outcome. It may have leased messages that no consumer received, which are then delivered out of
    /// order.
    /// </summary>
    /// <param name="max">The number of messages requested.</param>
    /// <param name="sentAt">When the dequeue was sent.</param>
    public void DequeueDoubtful(int max, long sentAt) => _unknownDequeues.Enqueue((sentAt, max));

    /// <summary>Returns all violations. Call it after the queue has been drained.</summary>
    public IReadOnlyList<string> Violations()
    {
        var violations = new List<string>();
        ILookup<string, Delivery> deliveries = _deliveries.OrderBy(delivery => delivery.ReceivedAt).ToLookup(delivery => delivery.Body);
        Dictionary<string, Enqueue> enqueues = _enqueues.ToDictionary(enqueue => enqueue.Body);
        violations.AddRange(
            enqueues
                .Values.Where(enqueue => enqueue.IsCertain && !deliveries.Contains(enqueue.Body))
                .Select(enqueue => $"lost: {enqueue.Body}")
        );
        violations.AddRange(
            deliveries.Where(message => !enqueues.ContainsKey(message.Key)).Select(message => $"never enqueued: {message.Key}")
        );
        foreach (IGrouping<string, Delivery> message in deliveries)
        {
            CheckMessage(message.Key, [.. message], violations);
        }

        int rejected = _deliveries.Count(delivery => delivery is { IsRejection: true, AcknowledgedAt: not null });
        int doubtful = _deliveries.Count(delivery => delivery is { IsRejection: true, IsDoubtful: true });
        if (DeadLetters < rejected || DeadLetters > rejected + doubtful)
        {
            violations.Add($"{DeadLetters} dead letters after {rejected} to {rejected + doubtful} rejections");
        }

        CheckOrder(enqueues, deliveries, violations);
        foreach (
            IGrouping<string, Enqueue> group in enqueues
                .Values.Where(enqueue => enqueue.Group is not null)
                .GroupBy(enqueue => enqueue.Group!)
        )
        {
            CheckGroup(group, deliveries, violations);
        }

        return violations;
    }

    private void CheckMessage(string body, Delivery[] deliveries, List<string> violations)
    {
        foreach (Delivery acknowledged in deliveries.Where(delivery => delivery.AcknowledgedAt is not null))
        {
            violations.AddRange(
                deliveries
                    .Where(other => other.SentAt > acknowledged.AcknowledgedAt)
                    .Select(_ => $"delivered after its acknowledgement: {body}")
            );
        }

        if (deliveries.Count(delivery => delivery.AcknowledgedAt is not null) > 1)
        {
            violations.Add($"acknowledged twice: {body}");
        }

        if (!deliveries.Any(delivery => delivery.AcknowledgedAt is not null || delivery.IsDoubtful))
        {
            violations.Add($"never acknowledged, but gone: {body}");
        }

        violations.AddRange(deliveries.Where(delivery => delivery.WasLostEarly).Select(_ => $"lost before its lease had ended: {body}"));
        // Sort by delivery count, not by arrival time: a delayed response can arrive after its lease has expired and the message was
        // redelivered. Deliveries with the same count stay in arrival order, because a consumer must receive a message to release it.
        (int Rejections, int Count) RankOf(Delivery delivery) => (CountRejectionsBefore(delivery, deliveries), delivery.DeliveryCount);
        Delivery[] inOrder = [.. deliveries.OrderBy(RankOf)];
        for (int i = 1; i < inOrder.Length; i++)
        {
            // An earlier consumer held the message at least until HeldUntil.
            if (inOrder[..i].Any(earlier => inOrder[i].ReceivedAt < earlier.HeldUntil))
            {
                violations.Add($"delivered again before its lease had ended: {body}");
            }
        }

        if (
            inOrder[0].DeliveryCount < 1
            || inOrder.Zip(inOrder.Skip(1)).Any(pair => RankOf(pair.First) == RankOf(pair.Second) && !pair.First.MayBeReleased)
        )
        {
            violations.Add($"delivery counts {string.Join(',', deliveries.Select(delivery => delivery.DeliveryCount))}: {body}");
        }
    }

    /// <summary>
    /// Counts the other deliveries of a message that were rejected for a redrive before this one. A delivery whose lease had ended by then
    /// came first, however late its response arrived.
    /// </summary>
    private int CountRejectionsBefore(Delivery delivery, IEnumerable<Delivery> all) =>
        all.Count(other => other != delivery && other.RejectedAt < Math.Min(delivery.ReceivedAt, delivery.SentAt + Ticks(delivery.Lease)));

    /// <summary>
    /// Checks one message group. No two of its messages may be leased at the same time. For one producer and priority, a message must not
    /// be delivered before the acknowledgement of its predecessor was sent, even if the predecessor is redelivered.
    /// </summary>
    private static void CheckGroup(IEnumerable<Enqueue> group, ILookup<string, Delivery> deliveries, List<string> violations)
    {
        Delivery? held = null;
        foreach (
            Delivery next in group
                .SelectMany(enqueue => deliveries[enqueue.Body])
                .Where(delivery => delivery.HeldUntil > delivery.ReceivedAt)
                .OrderBy(delivery => delivery.ReceivedAt)
        )
        {
            if (held is not null && held.Body != next.Body && next.ReceivedAt < held.HeldUntil)
            {
                violations.Add($"delivered while a consumer had {held.Body} of its group: {next.Body}");
            }

            held = held is null || next.HeldUntil > held.HeldUntil ? next : held;
        }

        foreach (IGrouping<(int, int), Enqueue> line in group.GroupBy(enqueue => (enqueue.Producer, enqueue.Priority)))
        {
            long doneAt = long.MinValue;
            foreach (Enqueue enqueue in line.OrderBy(enqueue => enqueue.Index))
            {
                Delivery[] all = [.. deliveries[enqueue.Body]];
                if (Array.Exists(all, delivery => delivery.ReceivedAt < doneAt))
                {
                    violations.Add($"delivered before an earlier one of its group was done: {enqueue.Body}");
                }

                doneAt = Math.Max(
                    doneAt,
                    all.Where(delivery => delivery.AcknowledgedAt is not null || delivery.IsDoubtful)
                        .Select(delivery => delivery.HeldUntil)
                        .DefaultIfEmpty(doneAt)
                        .Min()
                );
            }
        }
    }

    /// <summary>
    /// Checks FIFO order per producer, priority and group. A message was overtaken if a later message had already been received when the
    /// dequeue that first delivered it was sent.
    /// </summary>
    private void CheckOrder(Dictionary<string, Enqueue> enqueues, ILookup<string, Delivery> deliveries, List<string> violations)
    {
        var overtaken = new List<(long LaterReceived, string Body)>();
        foreach (
            IGrouping<(int, int, string?), Enqueue> line in enqueues.Values.GroupBy(enqueue =>
                (enqueue.Producer, enqueue.Priority, enqueue.Group)
            )
        )
        {
            long laterReceived = long.MaxValue;
            foreach (Enqueue enqueue in line.OrderByDescending(enqueue => enqueue.Index))
            {
                IEnumerable<Delivery> all = deliveries[enqueue.Body];
                if (all.FirstOrDefault(delivery => delivery.DeliveryCount == 1 && CountRejectionsBefore(delivery, all) == 0) is { } first)
                {
                    if (first.SentAt > laterReceived)
                    {
                        overtaken.Add((laterReceived, enqueue.Body));
                    }

                    laterReceived = Math.Min(laterReceived, first.ReceivedAt);
                }
            }
        }

        // A message leased by a dequeue whose response was lost can return to the queue as undelivered, and then legitimately arrives late.
        violations.AddRange(Unexplained(overtaken).Select(body => $"overtaken: {body}"));
    }

    /// <summary>
    /// Matches overtaken messages with dequeues of unknown outcome that may have held them at the time, and returns the messages left over.
    /// </summary>
    private IEnumerable<string> Unexplained(IEnumerable<(long LaterReceived, string Body)> overtaken)
    {
        var doubts = new Queue<long>(
            _unknownDequeues.OrderBy(doubt => doubt.SentAt).SelectMany(doubt => Enumerable.Repeat(doubt.SentAt, doubt.Max))
        );
        foreach ((long laterReceived, string body) in overtaken.Order())
        {
            while (doubts.TryPeek(out long sentAt) && sentAt + Ticks(s_longestDoubt) < laterReceived)
            {
                doubts.Dequeue();
            }

            if (!doubts.TryPeek(out long first) || first > laterReceived)
            {
                yield return body;
            }
            else
            {
                doubts.Dequeue();
            }
        }
    }

    private long Ticks(TimeSpan time) => (long)(time.TotalSeconds * clock.TimestampFrequency);

    /// <summary>One delivery of a message to a consumer.</summary>
    public sealed class Delivery
    {
        /// <summary>The message's body.</summary>
        public string Body { get; internal init; } = "";

        /// <summary>When the dequeue was sent.</summary>
        public long SentAt { get; internal init; }

        /// <summary>When its response arrived.</summary>
        public long ReceivedAt { get; internal init; }

        internal long? RejectedAt { get; set; }

        internal TimeSpan Lease { get; init; }

        internal int DeliveryCount { get; init; }

        /// <summary>Until when the consumer certainly holds the message.</summary>
        public long HeldUntil { get; internal set; }

        internal long? AcknowledgedAt { get; set; }

        internal long PromisedUntil { get; set; }

        internal bool WasLostEarly { get; set; }

        /// <summary>Whether an acknowledgement was sent and its outcome is unknown.</summary>
        public bool IsDoubtful { get; set; }

        /// <summary>Whether a release succeeded or has an unknown outcome. Only then may the next delivery have the same count.</summary>
        public bool MayBeReleased { get; set; }

        /// <summary>Whether the consumer sent a rejection instead of an acknowledgement.</summary>
        public bool IsRejection { get; set; }
    }

    private sealed record Enqueue(int Index, int Producer, int Priority, string Body, bool IsCertain, string? Group);
}
