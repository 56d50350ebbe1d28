using System.Collections.Concurrent;
using LockService.Recipes.Engine.Feeds;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Tracking;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.Recipes.Store.Reads;

namespace LockService.Recipes.Groups;

/// <summary>Serves the calls of members who want to know what to work on.</summary>
internal sealed class Assignments(
    GroupReader groupReader,
    LeaseObserver observer,
    IdempotentRequests idempotency,
    StoreReader store,
    CommitPipelines pipelines,
    TimeProvider clock,
    FeedRegistry<GroupEvent> feeds
)
{
    /// <summary>Lines in memory before idle ones are dropped; they hold nothing that cannot be read again.</summary>
    private const int MaxIdleLines = 1_000;

    private readonly ConcurrentDictionary<string, AssignmentWriter> _lines = new();

    /// <inheritdoc cref="GroupRecipe.AssignAsync"/>
    internal Task<AssignmentResult> ServeAsync(Lease lease, AssignmentOptions options, CancellationToken cancellationToken) =>
        idempotency.RunAsync(
            options.Key,
            async (record, deadline) =>
                await TryRecordAsync(record, deadline) ? await WaitAsync(lease, options, cancellationToken) : new AssignmentResult.Ended(),
            async (_, _) => (await WaitAsync(lease, options, cancellationToken), true)
        );

    /// <summary>
    /// Remembers a request under a key, before it is carried out: to do it again does no harm, since what a member sends back twice counts once.
    /// </summary>
    /// <returns>False if it was refused: the request came before, and this answer is not used.</returns>
    private async Task<bool> TryRecordAsync(IdempotencyRecord? record, Deadline deadline)
    {
        if (record is null)
        {
            return true;
        }

        var unit = new AtomicWrite(record.Path);
        record.AddTo(unit, "{}"u8);
        return (await pipelines.CommitAsync(unit, deadline, CancellationToken.None)).Committed;
    }

    private Task<AssignmentResult> WaitAsync(Lease lease, AssignmentOptions options, CancellationToken cancellationToken) =>
        feeds.WaitUntilAsync(
            lease.Resource.Path,
            () => new MemberFeed(observer, clock, lease.Resource) { TellsOfWork = true },
            token => ServeOnceAsync(lease, options, token),
            result => result is not AssignmentResult.Assigned { Generation: var generation } || generation > (options.After ?? 0),
            options.Wait,
            cancellationToken
        );

    private async Task<AssignmentResult> ServeOnceAsync(Lease lease, AssignmentOptions options, CancellationToken cancellationToken)
    {
        AssignmentWriter line = LineOf(lease.Resource);
        MemberAssignment? caller = line.Known(lease.Node) ?? await FindAsync(lease, cancellationToken);
        if (caller is null)
        {
            return new AssignmentResult.Ended();
        }

        var call = new AssignmentCall(caller, options.Partitions, options.Released, pipelines.NewDeadline());
        line.Add(call);
        return await call.WaitAsync(cancellationToken);
    }

    /// <summary>What a member has before its first call; null if its lease has ended.</summary>
    private async Task<MemberAssignment?> FindAsync(Lease lease, CancellationToken cancellationToken)
    {
        return await groupReader.FindAsync(lease, cancellationToken) is var (name, record)
            ? new MemberAssignment
            {
                Member = name,
                Lease = lease.Node,
                Weight = record.Weight,
            }
            : null;
    }

    private AssignmentWriter LineOf(LeaseResource group)
    {
        if (_lines.TryGetValue(group.Name, out AssignmentWriter? line))
        {
            return line;
        }

        if (_lines.Count >= MaxIdleLines)
        {
            foreach (KeyValuePair<string, AssignmentWriter> idle in _lines.Where(one => one.Value.IsIdle))
            {
                // A caller who has found it just now is served by it all the same, as if by another instance.
                _lines.TryRemove(idle);
            }
        }

        return _lines.GetOrAdd(group.Name, _ => new AssignmentWriter(store, pipelines, clock, group));
    }
}
