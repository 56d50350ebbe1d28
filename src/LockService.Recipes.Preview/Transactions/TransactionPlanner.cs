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
    internal TransactionParts Plan(IReadOnlyList<TransactionCondition> conditions, IReadOnlyList<TransactionOperation> operations)
    {
        var parts = new TransactionParts(options.Root, sharedClock);
        leases.AddReleases(parts, operations.OfType<TransactionOperation.Release>().Select(release => release.LeaseId));
        foreach (TransactionOperation operation in operations)
        {
            Add(parts, operation, operations);
        }

        foreach (TransactionCondition condition in conditions)
        {
            Add(parts, condition);
        }

        return parts;
    }

    private void Add(TransactionParts parts, TransactionCondition condition)
    {
        switch (condition)
        {
            case TransactionCondition.Lease(var leaseId):
                leases.AddLease(parts, leaseId);
                break;
            case TransactionCondition.Counter counter:
                AddCounter(parts, counter.Name);
                break;
            case TransactionCondition.Config config:
                AddConfig(parts, config.Key);
                break;
            case TransactionCondition.Election election:
                leases.AddElection(parts, election.Name);
                break;
        }
    }

    private void Add(TransactionParts parts, TransactionOperation operation, IEnumerable<TransactionOperation> all)
    {
        switch (operation)
        {
            case TransactionOperation.Increment increment:
                AddCounter(parts, increment.Name);
                break;
            case TransactionOperation.SetCounter set:
                AddCounter(parts, set.Name);
                break;
            case TransactionOperation.Enqueue enqueue:
                parts.GetOrAdd(PartKind.Enqueue, enqueue.Queue, () => queues.EnlistEnqueue(enqueue.Queue));
                parts.Prepare(enqueue);
                break;
            case TransactionOperation.Ack ack:
                IEnumerable<string> leaseIds = all.OfType<TransactionOperation.Ack>()
                    .Where(other => other.Queue == ack.Queue)
                    .SelectMany(other => other.LeaseIds);
                parts.GetOrAdd(PartKind.Ack, ack.Queue, () => queues.EnlistAck(ack.Queue, [.. leaseIds]));
                break;
            case TransactionOperation.PutConfig put:
                AddConfig(parts, put.Key);
                if (put.Value.LeaseId is { } boundTo)
                {
                    leases.AddLease(parts, boundTo);
                }

                break;
            case TransactionOperation.DeleteConfig(var key):
                AddConfig(parts, key);
                break;
            case TransactionOperation.Read(ReadKind.Counter, var name):
                AddCounter(parts, name);
                break;
            case TransactionOperation.Read(ReadKind.Config, var name):
                AddConfig(parts, name).IsBodyWanted = true;
                break;
            case TransactionOperation.Read(_, var name):
                leases.AddLock(parts, name);
                break;
        }
    }

    private void AddCounter(TransactionParts parts, string name) => parts.GetOrAdd(PartKind.Counter, name, () => counters.Enlist(name));

    private ConfigParticipant AddConfig(TransactionParts parts, string key) => parts.GetOrAdd(PartKind.Config, key, () => keys.Enlist(key));
}
