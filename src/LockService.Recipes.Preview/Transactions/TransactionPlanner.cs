using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Configuration;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Queues;
using LockService.Store;
using LockService.Store.Instances;

namespace LockService.Recipes.Preview.Transactions;

/// <summary>Creates a participant for each resource that a transaction's conditions and operations refer to. Thread-safe.</summary>
internal sealed class TransactionPlanner(
    LeasePlanner leases,
    CounterRecipe counters,
    SharedClock sharedClock,
    ConfigStore keys,
    QueueRecipe queues,
    CoordinationOptions options
)
{
    /// <summary>Plans a transaction. <paramref name="operations"/> must contain the operations of both branches.</summary>
    internal ParticipantMap Plan(IReadOnlyList<TransactionCondition> conditions, IReadOnlyList<TransactionOperation> operations)
    {
        var participants = new ParticipantMap(options.Root, sharedClock);
        leases.AddReleases(participants, operations.OfType<TransactionOperation.Release>().Select(release => release.LeaseId));
        foreach (TransactionOperation operation in operations)
        {
            Add(participants, operation, operations);
        }

        foreach (TransactionCondition condition in conditions)
        {
            Add(participants, condition);
        }

        return participants;
    }

    private void Add(ParticipantMap participants, TransactionCondition condition)
    {
        switch (condition)
        {
            case TransactionCondition.Lease(var leaseId):
                leases.AddLease(participants, leaseId);
                break;
            case TransactionCondition.Counter counter:
                AddCounter(participants, counter.Name);
                break;
            case TransactionCondition.Config config:
                AddConfig(participants, config.Key);
                break;
            case TransactionCondition.Election election:
                leases.AddElection(participants, election.Name);
                break;
        }
    }

    private void Add(ParticipantMap participants, TransactionOperation operation, IEnumerable<TransactionOperation> all)
    {
        switch (operation)
        {
            case TransactionOperation.Increment increment:
                AddCounter(participants, increment.Name);
                break;
            case TransactionOperation.SetCounter set:
                AddCounter(participants, set.Name);
                break;
            case TransactionOperation.Enqueue enqueue:
                participants.GetOrAdd(ParticipantKind.Enqueue, enqueue.Queue, () => queues.EnlistEnqueue(enqueue.Queue));
                participants.Prepare(enqueue);
                break;
            case TransactionOperation.Ack ack:
                IEnumerable<string> leaseIds = all.OfType<TransactionOperation.Ack>()
                    .Where(other => other.Queue == ack.Queue)
                    .SelectMany(other => other.LeaseIds);
                participants.GetOrAdd(ParticipantKind.Ack, ack.Queue, () => queues.EnlistAck(ack.Queue, [.. leaseIds]));
                break;
            case TransactionOperation.PutConfig put:
                AddConfig(participants, put.Key);
                if (put.Value.LeaseId is { } boundTo)
                {
                    leases.AddLease(participants, boundTo);
                }

                break;
            case TransactionOperation.DeleteConfig(var key):
                AddConfig(participants, key);
                break;
            case TransactionOperation.Read(ReadKind.Counter, var name):
                AddCounter(participants, name);
                break;
            case TransactionOperation.Read(ReadKind.Config, var name):
                AddConfig(participants, name).IsBodyWanted = true;
                break;
            case TransactionOperation.Read(_, var name):
                leases.AddLock(participants, name);
                break;
        }
    }

    private void AddCounter(ParticipantMap participants, string name) =>
        participants.GetOrAdd(ParticipantKind.Counter, name, () => counters.Enlist(name));

    private ConfigParticipant AddConfig(ParticipantMap participants, string key) =>
        participants.GetOrAdd(ParticipantKind.Config, key, () => keys.Enlist(key));
}
