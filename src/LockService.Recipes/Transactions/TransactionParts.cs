using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Queueing.Enqueueing;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes;

/// <summary>The parts of one transaction: one for each resource, however many operations and conditions are about it.</summary>
internal sealed class TransactionParts
{
    private readonly LeaseServices _services;
    private readonly Counters _counters;
    private readonly Fences _fences;
    private readonly Configuration _configuration;
    private readonly Queues _queues;
    private readonly IReadOnlyDictionary<string, IReadOnlyList<LockMember>> _locks;
    private readonly Dictionary<string, TransactionParticipant> _parts = [];
    private readonly Dictionary<TransactionOperation.Enqueue, EnqueueCall> _enqueues = new(ReferenceEqualityComparer.Instance);

    internal TransactionParts(
        LeaseServices services,
        Counters counters,
        Fences fences,
        Configuration configuration,
        Queues queues,
        IReadOnlyList<TransactionOperation> operations,
        IReadOnlyDictionary<string, IReadOnlyList<LockMember>> locks
    )
    {
        (_services, _counters, _fences, _configuration, _queues, _locks) = (services, counters, fences, configuration, queues, locks);
        // Releases first: they have more to prepare than whatever else is about the same lease.
        foreach (TransactionOperation operation in operations.OrderBy(one => one is not TransactionOperation.Release))
        {
            Prepare(operation, operations);
        }
    }

    internal IReadOnlyCollection<TransactionParticipant> All => _parts.Values;

    internal void Prepare(TransactionCondition condition)
    {
        switch (condition)
        {
            case TransactionCondition.Lease(var leaseId):
                Holder(leaseId);
                break;
            case TransactionCondition.Counter counter:
                Counter(counter.Name);
                break;
            case TransactionCondition.Config config:
                Config(config.Key);
                break;
            case TransactionCondition.Election election:
                Election(election.Name);
                break;
        }
    }

    internal bool Holds(TransactionCondition condition) =>
        condition switch
        {
            TransactionCondition.Lease(var leaseId) => Holder(leaseId)?.IsHeld() == true,
            TransactionCondition.Counter counter => Counter(counter.Name).Look().Content is { } value
                && value >= counter.AtLeast
                && value <= counter.AtMost,
            TransactionCondition.Config config => Config(config.Key).Look() is var key
                && (config.Tag is null ? key.Content is null : key.Content is not null && key.Zxid == config.Tag),
            TransactionCondition.Election election => Election(election.Name).IsTerm(election.Term),
            _ => throw new InvalidOperationException($"Unknown condition {condition.GetType()}."),
        };

    internal OperationResult Apply(TransactionOperation operation)
    {
        switch (operation)
        {
            case TransactionOperation.Increment increment:
                Applied<long?, CounterOutcome> sum = Counter(increment.Name).Apply(increment.Options.ApplyTo);
                return new OperationResult
                {
                    Refusal = sum.IsEffective ? default : OperationRefusal.OutOfRange,
                    Value = sum.Outcome.Value,
                    Previous = sum.Outcome.Previous,
                };
            case TransactionOperation.SetCounter set:
                Counter(set.Name).Apply(_ => new(true, set.Value, default));
                return new OperationResult { Value = set.Value };
            case TransactionOperation.Pass pass:
                Applied<long?, CounterOutcome> highest = Fence(pass.Resource).Apply(fence => Fences.Pass(fence, pass.FencingToken));
                return new OperationResult
                {
                    Refusal = highest.IsEffective ? default : OperationRefusal.StaleToken,
                    Value = highest.Outcome.Value,
                };
            case TransactionOperation.Enqueue enqueue:
                EnqueueCall call = _enqueues[enqueue];
                return new OperationResult
                {
                    Refusal = Enqueues(enqueue.Queue).TryEnqueue(call) ? default : OperationRefusal.QueueFull,
                    Ids = () => call.Ids,
                };
            case TransactionOperation.Ack ack:
                return new OperationResult { Refusal = TryAck(ack) ? default : OperationRefusal.LeaseLost };
            case TransactionOperation.Release(var leaseId):
                return new OperationResult { Refusal = TryRelease(leaseId) ? default : OperationRefusal.LeaseLost };
            case TransactionOperation.PutConfig put:
                return Put(put.Key, put.Value);
            case TransactionOperation.DeleteConfig(var key):
                bool exists = Config(key).Look().Content is not null;
                Config(key).Remove();
                return new OperationResult { Refusal = exists ? default : OperationRefusal.NotFound };
            case TransactionOperation.Read(var kind, var name):
                return Read(kind, name);
            default:
                throw new InvalidOperationException($"Unknown operation {operation.GetType()}.");
        }
    }

    private OperationResult Put(string key, NewConfig value)
    {
        string? boundTo = null;
        if (value.LeaseId is { } leaseId && (boundTo = Holder(leaseId)?.Bind(Config(key))) is null)
        {
            return new OperationResult { Refusal = OperationRefusal.LeaseLost };
        }

        return new OperationResult { Config = Configuration.StateOf(key, Config(key).Put(value, boundTo), 0) };
    }

    private bool TryAck(TransactionOperation.Ack ack)
    {
        if (!Acks(ack.Queue, []).TryAck(ack.LeaseIds))
        {
            return false;
        }

        if (_parts.ContainsKey(EnqueuesAt(ack.Queue)))
        {
            Enqueues(ack.Queue).MakeRoom(ack.LeaseIds.Count);
        }

        return true;
    }

    private bool TryRelease(string leaseId)
    {
        if (Holder(leaseId) is not { } holder || !holder.TryRelease())
        {
            return false;
        }

        foreach (ConfigPart key in _parts.Values.OfType<ConfigPart>().Where(key => key.EndWith(holder.Resource)))
        {
            holder.Leave(key);
        }

        return true;
    }

    private OperationResult Read(ReadKind kind, string name)
    {
        if (kind == ReadKind.Lock)
        {
            return new OperationResult { Lock = Lock(name).State, IsOutdated = !Lock(name).IsOfMoment };
        }

        if (kind == ReadKind.Counter)
        {
            DocumentNode<long?> counter = Counter(name).Look();
            return new OperationResult
            {
                Value = counter.Content,
                Version = counter.Zxid ?? 0,
                ModifiedAt = DateTimeOffset.FromUnixTimeMilliseconds(counter.ModifiedAtMs),
            };
        }

        ConfigPart config = Config(name);
        DocumentNode<ConfigKey?> key = config.Look();
        return key.Content is { } content
            ? new OperationResult
            {
                Config = Configuration.StateOf(name, content.Newest, key.Zxid ?? 0),
                Body = config.NewestBody,
                IsOutdated = config.NewestBody is null && content.Newest.PiecesBytes is null,
            }
            : new OperationResult();
    }

    private void Prepare(TransactionOperation operation, IReadOnlyList<TransactionOperation> all)
    {
        switch (operation)
        {
            case TransactionOperation.Increment increment:
                Counter(increment.Name);
                break;
            case TransactionOperation.SetCounter set:
                Counter(set.Name);
                break;
            case TransactionOperation.Pass pass:
                Fence(pass.Resource);
                break;
            case TransactionOperation.Enqueue enqueue:
                _enqueues[enqueue] = Enqueues(enqueue.Queue).Want(enqueue.Messages);
                break;
            case TransactionOperation.Ack ack:
                Acks(
                    ack.Queue,
                    [.. all.OfType<TransactionOperation.Ack>().Where(other => other.Queue == ack.Queue).SelectMany(other => other.LeaseIds)]
                );
                break;
            case TransactionOperation.Release(var leaseId):
                Holder(leaseId, isReleased: true);
                break;
            case TransactionOperation.PutConfig put:
                Config(put.Key);
                _ = put.Value.LeaseId is { } boundTo ? Holder(boundTo) : null;
                break;
            case TransactionOperation.DeleteConfig(var key):
                Config(key);
                break;
            case TransactionOperation.Read(ReadKind.Counter, var name):
                Counter(name);
                break;
            case TransactionOperation.Read(ReadKind.Config, var name):
                Config(name).IsBodyWanted = true;
                break;
            case TransactionOperation.Read(_, var name):
                Lock(name);
                break;
        }
    }

    private DocumentParticipant<long?, CounterOutcome> Counter(string name) => PartOf($"counter {name}", () => _counters.Borrow(name));

    private DocumentParticipant<long?, CounterOutcome> Fence(string name) => PartOf($"fence {name}", () => _fences.Borrow(name));

    private ConfigPart Config(string key) => PartOf($"config {key}", () => _configuration.Borrow(key));

    private static string EnqueuesAt(string queue) => $"enqueue {queue}";

    private EnqueuePart Enqueues(string queue) => PartOf(EnqueuesAt(queue), () => _queues.EnqueuePart(queue));

    private AckPart Acks(string queue, IReadOnlyList<string> leaseIds) => PartOf($"ack {queue}", () => _queues.AckPart(queue, leaseIds));

    private TermPart Election(string name) =>
        PartOf($"election {name}", () => new TermPart(_services, _services.Of(LeaseKind.Election)[name]));

    private LockPart Lock(string name) => PartOf($"lock {name}", () => new LockPart(_services, _services.Of(LeaseKind.Lock)[name]));

    /// <summary>Null if the text cannot be a lease id. A lease that some operation releases is asked for with that first.</summary>
    private LeasePart? Holder(string leaseId, bool isReleased = false) =>
        Lease.Parse(_services.Options.Root, leaseId) is { } lease
            ? PartOf($"lease {lease.Path}", () => new LeasePart(_services, lease, isReleased ? QueuesOf(lease) : []))
            : null;

    /// <summary>The queues of all that a lease is on.</summary>
    private DocumentParticipant<LeaseQueue?, bool>[] QueuesOf(Lease lease) =>
        lease.Resource.Kind == LeaseKind.Group
            ? []
            :
            [
                .. (_locks.GetValueOrDefault(lease.Id)?.Select(one => one.Name) ?? [lease.Resource.Name]).Select(name =>
                    PartOf($"queue {lease.Resource.Kind.Folder} {name}", () => _services.Of(lease.Resource.Kind).Queues.Borrow(name))
                ),
            ];

    private T PartOf<T>(string resource, Func<T> make)
        where T : TransactionParticipant
    {
        if (!_parts.TryGetValue(resource, out TransactionParticipant? part))
        {
            _parts.Add(resource, part = make());
        }

        return (T)part;
    }
}
