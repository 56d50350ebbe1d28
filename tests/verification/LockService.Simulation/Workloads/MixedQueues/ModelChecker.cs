using System.Text.Json.Nodes;
using LockService.Recipes.Queues;
using LockService.Simulation.Faults;
using LockService.Testing.Histories;

namespace LockService.Simulation.Workloads.MixedQueues;

/// <summary>Checks the history of one queue, from any number of instances, against <see cref="QueueModel"/>.</summary>
/// <remarks>
/// ZooKeeper's log gives the order in which the requests took effect, so no search for a linearization is needed.
/// <list type="number">
/// <item>Replay the log. Apply each client request to the model where its first message is created or deleted. After every transaction,
/// ZooKeeper must have the same messages as the model. Leases, and the ends of leases and delays, are taken from the log.</item>
/// <item>A response must equal the model's. A request without an effect may match any state between its sending and its response.</item>
/// <item>A dequeue must not pass over a message that could be delivered the whole time. A message that became deliverable during the
/// request may be passed over, unless it was enqueued before the delivered one.</item>
/// <item>Within a priority, retries and first deliveries have no order between them, but neither kind starves the other.</item>
/// <item>Without a fault, no dequeue waits for two seconds while a message could be delivered.</item>
/// <item>A successful nack ends its lease as requested: only a release lowers the count, and only a rejection causes a dead letter.</item>
/// </list>
/// </remarks>
internal sealed class ModelChecker(
    string queue,
    QueueModel empty,
    IReadOnlyList<QueueWrite> writes,
    IReadOnlyList<QueueRead> reads,
    IReadOnlyDictionary<string, DeliveryEnd> nacks
)
{
    /// <summary>
    /// How many writes in a row may lease only retries while a first delivery is ready, or the reverse. Each instance alternates on its
    /// own, and learns of another instance's enqueue a few writes late.
    /// </summary>
    private const int MaxOneSidedWrites = 8;

    /// <summary>Every state of the model, with the zxid that produced it. A transaction can produce several.</summary>
    private readonly List<(long Zxid, QueueModel Model)> _states = [(0, empty)];
    private readonly Dictionary<QueueWrite, string[]?> _applied = [];

    /// <summary>The body of every message that was ever stored, by message id.</summary>
    private readonly Dictionary<string, string> _bodies = [];
    private readonly Dictionary<string, long> _storedIn = [];
    private readonly HashSet<string> _inZooKeeper = [];
    private readonly Dictionary<string, int> _deliveryCounts = [];

    /// <summary>Each lease by its secret, with the state just before it.</summary>
    private readonly Dictionary<string, (string Body, long Zxid, QueueModel Before)> _leases = [];
    private readonly List<string> _violations = [];

    private QueueModel Current => _states[^1].Model;

    internal IReadOnlyList<string> Check(IEnumerable<LoggedTransaction> log, FaultTimes faults)
    {
        string? incarnation = null;
        foreach (LoggedTransaction transaction in log)
        {
            foreach (LoggedChange change in transaction.Changes)
            {
                incarnation ??= change.Path.EndsWith($"/queues/{queue}", StringComparison.Ordinal) ? change.Data : null;
                if (change.Path.Split('/') is [_, _, "backlogs", var owner, var folder, _, var name] && owner == incarnation)
                {
                    Replay(transaction.Zxid, folder, $"{incarnation}-{name}", change.Data);
                }
            }

            string[] expected = [.. Current.Messages.Select(message => message.Sent.Body)];
            if (!_inZooKeeper.SetEquals(expected))
            {
                _violations.Add(
                    $"After zxid {transaction.Zxid:x}, ZooKeeper lacks [{string.Join(", ", expected.Except(_inZooKeeper))}] and should not have [{string.Join(", ", _inZooKeeper.Except(expected))}]."
                );
            }

            if (_violations.Count > 0)
            {
                // The model no longer describes the queue, so further violations would be misleading.
                return _violations;
            }
        }

        foreach (QueueWrite write in writes)
        {
            CheckResponse(write);
        }

        foreach (QueueRead read in reads)
        {
            CheckOrder(read);
            CheckWaiting(read, faults);
        }

        CheckFairness(faults);
        return _violations;
    }

    private void Replay(long zxid, string folder, string id, string? data)
    {
        switch (folder, data)
        {
            case ("messages", not null):
                // The body follows the header lines.
                string body = _bodies[id] = data.Split('\n')[^1];
                if (!_storedIn.TryAdd(body, zxid))
                {
                    _violations.Add($"{body} was stored twice.");
                }

                _inZooKeeper.Add(body);
                Apply(zxid, step => step is QueueStep.Enqueue && step.Body == body);
                break;
            case ("messages", null):
                _inZooKeeper.Remove(_bodies[id]);
                string? secret = Current.Find(_bodies[id])?.Secret;
                Apply(zxid, step => step is QueueStep.Ack ack && ack.Secret == secret);
                break;
            case ("deliveries", { Length: > 0 }):
                ReplayDelivery(zxid, _bodies[id], JsonNode.Parse(data)!);
                break;
        }
    }

    private void ReplayDelivery(long zxid, string body, JsonNode delivery)
    {
        int count = (int?)delivery["deliveryCount"] ?? 0;
        int change = count - _deliveryCounts.GetValueOrDefault(body);
        _deliveryCounts[body] = count;
        if ((string?)delivery["secret"] is not { Length: > 0 } secret)
        {
            string? state = (string?)delivery["state"];
            bool isDead = state == "Dead";
            bool isNacked = nacks.TryGetValue(Current.Find(body)?.Secret ?? "", out DeliveryEnd outcome);
            if (isNacked && (isDead, change) != (outcome == DeliveryEnd.Rejected, outcome == DeliveryEnd.Released ? -1 : 0))
            {
                _violations.Add($"{body} was {outcome} in zxid {zxid:x}, but became {state}, and its count changed by {change}.");
            }

            _states.Add((zxid, isDead ? Current.Reject(body) : Current.Return(body, isReady: state == "Returned", counts: change == 0)));
        }
        else if (_leases.TryAdd(secret, (body, zxid, Current)))
        {
            if (Current.Lease(body, secret) is { } next)
            {
                _states.Add((zxid, next));
            }
            else
            {
                _violations.Add($"{body} was leased in zxid {zxid:x}, although it was not ready or its group was blocked.");
            }
        }
    }

    /// <summary>Applies the request that has such a step, unless it has been applied already.</summary>
    private void Apply(long zxid, Predicate<QueueStep> isStep)
    {
        if (writes.FirstOrDefault(write => Array.Exists(write.Steps, isStep)) is not { } write || _applied.ContainsKey(write))
        {
            return;
        }

        (QueueModel Next, string[] Bodies)? result = Current.Apply(write.Steps);
        _applied.Add(write, result?.Bodies);
        _states.Add((zxid, result?.Next ?? Current));
        if (result is null || write.Outcome == CallOutcome.Rejected)
        {
            _violations.Add(
                $"{write} was applied in zxid {zxid:x}, although {(result is null ? "the model" : "the service")} rejected it."
            );
        }
    }

    private void CheckResponse(QueueWrite write)
    {
        IEnumerable<QueueModel> states = StatesBetween(write.Sent.Zxid, write.Answered.Zxid);
        if (write.IsLeaseLost && states.All(state => state.Apply(write.Steps.OfType<QueueStep.Ack>()) is not null))
        {
            _violations.Add($"{write} was rejected, although its lease was held.");
        }

        if (write.Outcome != CallOutcome.Done)
        {
            return;
        }

        string[] bodies = [.. write.Enqueued.Select(result => _bodies.GetValueOrDefault(result.MessageId, result.MessageId))];
        IEnumerable<bool> duplicates = write.Steps.OfType<QueueStep.Enqueue>().Zip(bodies, (step, body) => step.Body != body);
        if (!duplicates.SequenceEqual(write.Enqueued.Select(result => result.IsDuplicate)))
        {
            _violations.Add($"{write} reported the wrong messages as duplicates.");
        }

        bool isRight = _applied.TryGetValue(write, out string[]? expected)
            ? bodies.SequenceEqual(expected!)
            : states.Any(state => state.Apply(write.Steps) is var (next, told) && next == state && bodies.SequenceEqual(told));
        if (!isRight)
        {
            _violations.Add($"{write} returned the ids of [{string.Join(", ", bodies)}], which the model does not allow.");
        }
    }

    private void CheckOrder(QueueRead read)
    {
        long sent = read.Moments[0].Zxid;
        if (read is { Secrets: [], WasRetried: false } && DeliverableThroughout(sent, read.Moments[^1].Zxid) is { } missed)
        {
            _violations.Add($"A dequeue that was sent after zxid {sent:x} returned nothing, although {missed} could be delivered.");
        }

        foreach ((string body, long zxid, QueueModel before) in read.Secrets.Select(secret => _leases[secret]))
        {
            QueueModel after = StatesBetween(zxid, zxid).First();
            foreach (StoredMessage better in before.Before(before.Find(body)!))
            {
                string other = better.Sent.Body;
                long from = _storedIn[other] <= _storedIn[body] ? Math.Max(sent, _storedIn[other]) : sent;
                bool isPassedOver = better.IsInGroupOf(before.Find(body)!) ? before.CanDeliver(other) : after.CanDeliver(other);
                if (isPassedOver && StatesBetween(from, zxid - 1).All(state => state.CanDeliver(other)))
                {
                    _violations.Add($"A dequeue that was sent after zxid {sent:x} leased {body} in zxid {zxid:x}, ahead of {other}.");
                }
            }
        }
    }

    private void CheckFairness(FaultTimes faults)
    {
        // A restarted instance has forgotten which kind is next, so only the dequeues outside of faults count against the service.
        HashSet<string> calm =
        [
            .. reads
                .Where(read => read.Moments[0].Time >= faults.Settled || !faults.Touch(read.Moments[0].Time, read.Moments[^1].Time))
                .SelectMany(read => read.Secrets),
        ];
        var passedOverIn = new HashSet<(int Priority, bool IsRetry, long Zxid)>();
        foreach ((string secret, (string body, long zxid, QueueModel before)) in _leases.OrderBy(lease => lease.Value.Zxid))
        {
            StoredMessage leased = before.Find(body)!;
            int priority = leased.Sent.Priority;
            passedOverIn.RemoveWhere(pass => pass.Priority == priority && pass.IsRetry == leased.IsRetry);
            StoredMessage? waiting = before.Messages.Find(other =>
                other.Sent.Priority == priority && other.IsRetry != leased.IsRetry && before.CanDeliver(other.Sent.Body)
            );
            if (waiting is null || !calm.Contains(secret))
            {
                continue;
            }

            passedOverIn.Add((priority, waiting.IsRetry, zxid));
            if (passedOverIn.Count(pass => pass.Priority == priority) > MaxOneSidedWrites)
            {
                string kind = leased.IsRetry ? "retries" : "first deliveries";
                _violations.Add($"{waiting.Sent.Body} starved: up to zxid {zxid:x}, over {MaxOneSidedWrites} writes leased only {kind}.");
                return;
            }
        }
    }

    private void CheckWaiting(QueueRead read, FaultTimes faults)
    {
        // The last interval ends with the response, and is shorter than two seconds.
        foreach ((Moment from, Moment to) in read.Moments.Zip(read.Moments.Skip(1)).SkipLast(1))
        {
            if (!faults.Touch(read.Moments[0].Time, to.Time) && DeliverableThroughout(from.Zxid, to.Zxid) is { } missed)
            {
                _violations.Add($"A dequeue waited from {from.Time} to {to.Time}, although {missed} could be delivered.");
            }
        }
    }

    private string? DeliverableThroughout(long from, long to)
    {
        QueueModel[] states = [.. StatesBetween(from, to)];
        return states[0]
            .Messages.Select(message => message.Sent.Body)
            .FirstOrDefault(body => Array.TrueForAll(states, state => state.CanDeliver(body)));
    }

    /// <summary>The state after the transaction <paramref name="from"/>, and all later ones up to the transaction <paramref name="to"/>.</summary>
    private IEnumerable<QueueModel> StatesBetween(long from, long to) =>
        _states
            .Skip(_states.FindLastIndex(state => state.Zxid <= from))
            .TakeWhile((state, i) => i == 0 || state.Zxid <= to)
            .Select(state => state.Model);
}
