using LockService.Recipes.Counters;
using LockService.Recipes.Elections;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Locks;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues.Deliveries;
using LockService.Recipes.Queues.Enqueueing;
using LockService.Store.Documents;
using LockService.Store.Instances;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>
/// Maps the conditions and operations of one transaction to its participants. A <see cref="TransactionParticipant"/> reads one resource and
/// collects the transaction's changes to it, so all operations on the same resource share a participant.
/// </summary>
internal sealed class ParticipantMap(string root, SharedClock sharedClock)
{
    private readonly Dictionary<(ParticipantKind Kind, string Name), TransactionParticipant> _parts = [];
    private readonly Dictionary<TransactionOperation.Enqueue, PendingEnqueue> _enqueues = new(ReferenceEqualityComparer.Instance);

    internal IReadOnlyCollection<TransactionParticipant> All => _parts.Values;

    internal T GetOrAdd<T>(ParticipantKind kind, string name, Func<T> create)
        where T : TransactionParticipant
    {
        if (!_parts.TryGetValue((kind, name), out TransactionParticipant? part))
        {
            part = create();
            _parts.Add((kind, name), part);
        }

        return (T)part;
    }

    /// <summary>Prepares the messages of an enqueue once for all attempts. Its queue must have been added.</summary>
    internal void Prepare(TransactionOperation.Enqueue enqueue) => _enqueues[enqueue] = Enqueues(enqueue.Queue).Prepare(enqueue.Messages);

    internal bool Holds(TransactionCondition condition) =>
        condition switch
        {
            TransactionCondition.Lease(var leaseId) => Holder(leaseId)?.TryRequireHeld() == true,
            TransactionCondition.Counter counter => Counter(counter.Name).ReadAndRequireUnchanged().Content?.Value is { } value
                && value >= counter.AtLeast
                && value <= counter.AtMost,
            TransactionCondition.Config config => HasTag(Config(config.Key).Read(), config.Tag),
            TransactionCondition.Election election => Election(election.Name).IsTerm(election.Term),
        };

    internal OperationResult Apply(TransactionOperation operation) =>
        operation switch
        {
            TransactionOperation.Increment increment => Increment(increment),
            TransactionOperation.SetCounter set => SetCounter(set),
            TransactionOperation.Enqueue enqueue => Enqueue(enqueue),
            TransactionOperation.Ack ack => DoneOr(TryAck(ack), OperationRejection.LeaseLost),
            TransactionOperation.Release(var leaseId) => DoneOr(TryRelease(leaseId), OperationRejection.LeaseLost),
            TransactionOperation.PutConfig put => Put(put.Key, put.Value),
            TransactionOperation.DeleteConfig(var key) => DoneOr(Config(key).Remove(), OperationRejection.NotFound),
            TransactionOperation.Read(var kind, var name) => Read(kind, name),
        };

    private static OperationResult DoneOr(bool isDone, OperationRejection rejection) => new() { Rejection = isDone ? default : rejection };

    private OperationResult Increment(TransactionOperation.Increment increment)
    {
        Decision<StoredCounter?, CounterOutcome> sum = Counter(increment.Name)
            .Apply(counter => increment.Options.ApplyTo(counter, sharedClock.Latest));
        return DoneOr(sum.IsEffective, OperationRejection.OutOfRange) with
        {
            Value = sum.Outcome.Value,
            Previous = sum.Outcome.Previous,
            ExpiresIn = sum.Outcome.ExpiresIn,
        };
    }

    private OperationResult SetCounter(TransactionOperation.SetCounter set)
    {
        Counter(set.Name).Apply(_ => new(true, StoredCounter.New(set.Value, set.Ttl, sharedClock.Latest), default));
        return new OperationResult { Value = set.Value, ExpiresIn = set.Ttl };
    }

    private OperationResult Enqueue(TransactionOperation.Enqueue enqueue)
    {
        PendingEnqueue call = _enqueues[enqueue];
        bool wasEnqueued = Enqueues(enqueue.Queue).TryEnqueue(call);
        return wasEnqueued
            ? new OperationResult { Enqueued = call.Results }
            : new OperationResult { Rejection = OperationRejection.QueueFull };
    }

    private OperationResult Put(string key, NewConfig value)
    {
        string? boundTo = value.LeaseId is { } leaseId ? Holder(leaseId)?.Bind(Config(key)) : null;
        if (value.LeaseId is not null && boundTo is null)
        {
            return new OperationResult { Rejection = OperationRejection.LeaseLost };
        }

        return new OperationResult { Config = ConfigStore.StateOf(key, Config(key).Put(value, boundTo), 0) };
    }

    private bool TryAck(TransactionOperation.Ack ack)
    {
        if (!Acks(ack.Queue).TryAck(ack.LeaseIds))
        {
            return false;
        }

        if (_parts.ContainsKey((ParticipantKind.Enqueue, ack.Queue)))
        {
            foreach (string leaseId in ack.LeaseIds)
            {
                Enqueues(ack.Queue).Acknowledge(leaseId);
            }
        }

        return true;
    }

    private bool TryRelease(string leaseId)
    {
        if (Holder(leaseId) is not { } holder)
        {
            return false;
        }

        if (!holder.TryRelease())
        {
            return false;
        }

        foreach (ConfigParticipant key in _parts.Values.OfType<ConfigParticipant>())
        {
            if (key.EndWith(holder.Resource))
            {
                holder.Leave(key);
            }
        }

        return true;
    }

    private OperationResult Read(ReadKind kind, string name)
    {
        if (kind == ReadKind.Lock)
        {
            return new OperationResult { Lock = Lock(name).State, IsOutdated = !Lock(name).IsInSnapshot };
        }

        if (kind == ReadKind.Counter)
        {
            DocumentNode<StoredCounter?> counter = Counter(name).ReadAndRequireUnchanged();
            return new OperationResult
            {
                Value = counter.Content?.Value,
                ExpiresIn = counter.Content?.ExpiresIn(sharedClock.Now),
                Version = counter.Zxid ?? 0,
                ModifiedAt = DateTimeOffset.FromUnixTimeMilliseconds(counter.ModifiedAtMs),
            };
        }

        ConfigParticipant config = Config(name);
        DocumentNode<ConfigKey?> key = config.Read();
        return key.Content is { } content
            ? new OperationResult
            {
                Config = ConfigStore.StateOf(name, content.Newest, key.Zxid ?? 0),
                Body = config.NewestBody,
                IsOutdated = config.NewestBody is null,
            }
            : new OperationResult();
    }

    private static bool HasTag(DocumentNode<ConfigKey?> key, long? tag) =>
        tag is null ? key.Content is null : key.Content is not null && key.Zxid == tag;

    private DocumentParticipant<StoredCounter?, CounterOutcome> Counter(string name) =>
        (DocumentParticipant<StoredCounter?, CounterOutcome>)_parts[(ParticipantKind.Counter, name)];

    private ConfigParticipant Config(string name) => (ConfigParticipant)_parts[(ParticipantKind.Config, name)];

    private EnqueueParticipant Enqueues(string name) => (EnqueueParticipant)_parts[(ParticipantKind.Enqueue, name)];

    private AckParticipant Acks(string name) => (AckParticipant)_parts[(ParticipantKind.Ack, name)];

    private TermParticipant Election(string name) => (TermParticipant)_parts[(ParticipantKind.Election, name)];

    private LockParticipant Lock(string name) => (LockParticipant)_parts[(ParticipantKind.Lock, name)];

    /// <returns>Null if the id is malformed.</returns>
    private LeaseParticipant? Holder(string leaseId) =>
        LeaseId.Parse(root, leaseId) is { } parsedId ? (LeaseParticipant)_parts[(ParticipantKind.Lease, parsedId.Path)] : null;
}

/// <summary>Distinguishes the participants of a transaction whose resources have the same name.</summary>
internal enum ParticipantKind
{
    Counter,
    Config,
    Enqueue,
    Ack,
    Election,
    Lock,
    Lease,
    LeaseDocument,
}
