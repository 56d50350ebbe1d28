using System.Collections.Concurrent;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Reading;
using LockService.Recipes.Leases.Tracking;
using LockService.Store;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Feeds;
using LockService.Store.Idempotency;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Groups;

/// <summary>
/// Passes each assignment request to its group's <see cref="AssignmentWriter"/>, and adds idempotency keys and long polling. Thread-safe.
/// </summary>
internal sealed class AssignmentDispatcher(
    GroupReader groupReader,
    LeaseExpiryTable expiryTable,
    IdempotentRequests idempotency,
    ZnodeStore store,
    LeaseZnodeReader znodes,
    TransactionRunner transactions,
    BackgroundWork background,
    TimeProvider clock,
    FeedRegistry<GroupEvent> feeds
)
{
    /// <summary>Above this number, idle writers are evicted. They hold only cached state.</summary>
    private const int MaxCachedWriters = 1_000;

    private readonly ConcurrentDictionary<string, AssignmentWriter> _writers = new();

    /// <inheritdoc cref="GroupRecipe.AssignAsync"/>
    internal Task<AssignmentResult> AssignAsync(LeaseId leaseId, AssignmentOptions options, CancellationToken cancellationToken) =>
        idempotency.RunAsync(
            options.Key,
            async (record, deadline) =>
            {
                bool wasRecorded = await TryRecordAsync(record, deadline);
                if (!wasRecorded)
                {
                    return new AssignmentResult.Ended();
                }

                return await LongPollAsync(leaseId, options, cancellationToken);
            },
            async (_, _) => (await LongPollAsync(leaseId, options, cancellationToken), true)
        );

    /// <summary>
    /// Creates the idempotency record in a write of its own, before the request runs. Other recipes commit the record together with the
    /// effect, so that the effect happens only once. An assignment request does not need that, because it is safe to execute twice. Its
    /// record only serves to detect that a client reuses the key for a different request.
    /// </summary>
    /// <returns>False if the record could not be created. <see cref="IdempotentRequests"/> then discards this attempt's result.</returns>
    private async Task<bool> TryRecordAsync(IdempotencyRecord? record, Deadline deadline)
    {
        if (record is null)
        {
            return true;
        }

        var write = new AtomicWrite(record.Path);
        record.AddTo(write, "{}"u8);
        return (await store.CommitAsync(write, deadline)).Committed;
    }

    private Task<AssignmentResult> LongPollAsync(LeaseId leaseId, AssignmentOptions options, CancellationToken cancellationToken) =>
        feeds.WaitUntilAsync(
            leaseId.Resource.Path,
            () => new MemberFeed(expiryTable, leaseId.Resource) { ReportsAssignmentChanges = true },
            token => AssignOnceAsync(leaseId, options, token),
            result => result is not AssignmentResult.Assigned { Generation: var generation } || generation > (options.After ?? 0),
            options.Wait,
            cancellationToken
        );

    private async Task<AssignmentResult> AssignOnceAsync(LeaseId leaseId, AssignmentOptions options, CancellationToken cancellationToken)
    {
        AssignmentWriter writer = WriterOf(leaseId.Resource);
        MemberAssignment? caller = writer.FindCachedCaller(leaseId.Node);
        if (caller is null)
        {
            caller = await ReadCallerAsync(leaseId, cancellationToken);
        }

        if (caller is null)
        {
            return new AssignmentResult.Ended();
        }

        cancellationToken.ThrowIfCancellationRequested();
        var request = new PendingAssignment(caller, options.Partitions, options.Released, store.NewDeadline());
        writer.Add(request);
        return await request.WaitAsync(cancellationToken);
    }

    /// <summary>Reads the name and weight of the member that holds a lease; null if the lease has ended.</summary>
    private async Task<MemberAssignment?> ReadCallerAsync(LeaseId leaseId, CancellationToken cancellationToken)
    {
        (string, MemberRecord)? member = await groupReader.FindMemberAsync(leaseId, cancellationToken);
        if (member is not var (name, record))
        {
            return null;
        }

        return new MemberAssignment
        {
            Member = name,
            Lease = leaseId.Node,
            Weight = record.Weight,
        };
    }

    private AssignmentWriter WriterOf(LeaseResource group)
    {
        if (_writers.TryGetValue(group.Name, out AssignmentWriter? writer))
        {
            return writer;
        }

        if (_writers.Count >= MaxCachedWriters)
        {
            foreach (KeyValuePair<string, AssignmentWriter> idle in _writers.Where(entry => entry.Value.IsIdle))
            {
                // A request may have just obtained this writer, so the group can briefly have two writers. That is safe: version checks
                // protect them from each other, as they do for writers on different instances.
                _writers.TryRemove(idle);
            }
        }

        return _writers.GetOrAdd(group.Name, _ => new AssignmentWriter(store, znodes, transactions, background, clock, group));
    }
}
