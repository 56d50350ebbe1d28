using System.Collections.Concurrent;
using LockService.Recipes.Bridges;
using LockService.Recipes.Engine;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Leases;

/// <summary>What everything shares that is leased.</summary>
internal sealed record LeaseServices : RecipeServices, IAsyncDisposable
{
    /// <summary>How long a change that is under way may still last once the instance drains.</summary>
    private static readonly TimeSpan s_drainLimit = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, LeaseDirectory> _directories;
    private readonly CancellationTokenSource _drained;

    [System.Diagnostics.CodeAnalysis.SetsRequiredMembers]
    internal LeaseServices(RecipeServices common)
        : base(common)
    {
        Metrics = new LeaseMetrics(Lanes.Metrics.Meter, Options, Clock);
        Logger = Logs.CreateLogger<Locks>();
        Expiry = new LeaseExpiry(this);
        Seats = new WaiterSeats(Options.MaxWaiters);
        Deadlocks = new DeadlockDetector(this);
        LeaseShares = new LeaseShares(this);
        Callers = new WaitingCallers();
        Parked = new ParkedWaiters(this);
        _directories = LeaseKind.Queued.ToDictionary(kind => kind.Folder, kind => new LeaseDirectory(this, kind));
        Grants = new GrantNews(this);
        Times = new LeaseTimes(this);
        LeaseKind.All.ToList().ForEach(kind => Sweeps.Add($"the {kind.Folder}", new LeaseSweep(this, kind).RunAsync));
        Sweeps.Add("the times of leases", Times.SweepAsync);
        _drained = new CancellationTokenSource(Timeout.InfiniteTimeSpan, Clock);
        Draining.UnsafeRegister(_ => _drained.CancelAfter(s_drainLimit), null);
    }

    /// <summary>Cancelled when nobody waits any more, not even for changes that were under way when the instance began to drain.</summary>
    internal CancellationToken Drained => _drained.Token;

    internal LeaseMetrics Metrics { get; }

    internal ILogger Logger { get; }

    /// <summary>How leases are read and ended when their time is over.</summary>
    internal LeaseExpiry Expiry { get; }

    internal WaiterSeats Seats { get; }

    /// <summary>What each principal holds.</summary>
    internal LeaseShares LeaseShares { get; }

    internal DeadlockDetector Deadlocks { get; }

    /// <summary>The callers of this instance that wait for a lease.</summary>
    internal WaitingCallers Callers { get; }

    /// <summary>Those of them that wait for room in a queue.</summary>
    internal Overflow Overflow { get; } = new();

    /// <summary>Hears what other instances grant to them.</summary>
    internal GrantNews Grants { get; }

    /// <summary>Those whom an instance has left in their queues when it shut down.</summary>
    internal ParkedWaiters Parked { get; }

    /// <summary>What is left of those that nobody renews.</summary>
    internal LeaseTimes Times { get; }

    /// <summary>Groups that somebody has left a moment ago.</summary>
    internal ConcurrentDictionary<string, bool> LeftGroups { get; } = new();

    /// <summary>Where native clients take a lock, too; null if they do not.</summary>
    internal NativeLock? NativeOf(LeaseResource resource) =>
        resource.Kind.Folder == LeaseKind.Lock.Folder && Options.Bridges.FirstOrDefault(one => one.Covers(resource.Name)) is { } bridge
            ? new NativeLock(this, bridge, resource.Name)
            : null;

    /// <summary>The resources of a kind that has queues.</summary>
    internal LeaseDirectory Of(LeaseKind kind) => _directories[kind.Folder];

    /// <summary>Changes the queues of one or several resources, all at one moment or not at all. Is not cancelled: it is over soon.</summary>
    /// <param name="resources">In the order of their names.</param>
    /// <param name="decide">Tells what becomes of the queues; those that stay as they are it returns. May be called several times, of which the last one counts.</param>
    /// <param name="deadline">By when it must be done.</param>
    /// <param name="record">What is created along with it, if it changes anything; null for nothing.</param>
    /// <param name="isPatient">Whether it can wait a moment for the end of a lease, to travel with that.</param>
    /// <exception cref="StoreUnavailableException">Nothing was done.</exception>
    /// <exception cref="EffectUnknownException">It may have happened.</exception>
    internal Task ChangeAsync(
        IReadOnlyList<LeaseResource> resources,
        Func<LeaseQueue[], LeaseQueue[]> decide,
        Deadline deadline,
        OutcomeRecord? record = null,
        bool isPatient = false
    )
    {
        if (resources.Count == 1)
        {
            var change = new DocumentChange<LeaseQueue?, bool>(
                present => Applied(present, decide([present.Content ?? LeaseQueue.Empty])[0]),
                endsWrite: false,
                deadline,
                record
            )
            {
                IsPatient = isPatient,
            };
            return Of(resources[0].Kind).Queues.ChangeAsync(resources[0].Name, change, CancellationToken.None);
        }

        DocumentParticipant<LeaseQueue?, bool>[] parts = [.. resources.Select(one => Of(one.Kind).Queues.Borrow(one.Name))];
        return new MultiDocumentTransaction(this, parts).RunAsync(
            () =>
            {
                LeaseQueue[] next = decide([.. parts.Select(part => part.Present.Content ?? LeaseQueue.Empty)]);
                bool isChanged = false;
                for (int i = 0; i < parts.Length; i++)
                {
                    isChanged |= parts[i].Apply(present => Applied(present, next[i])).IsEffective;
                }

                return isChanged;
            },
            unit => record?.AddTo(unit, "true"u8),
            deadline
        );

        static Applied<LeaseQueue?, bool> Applied(DocumentNode<LeaseQueue?> present, LeaseQueue next) =>
            new(!ReferenceEquals(next, present.Content ?? LeaseQueue.Empty), next, true);
    }

    /// <summary>The same for one resource, of which the write is told.</summary>
    /// <param name="resource">The resource.</param>
    /// <param name="decide">Tells what becomes of its queue; null if that stays as it is.</param>
    /// <param name="deadline">By when it must be done.</param>
    /// <param name="record">What is created along with it, if it changes anything; null for nothing.</param>
    /// <param name="endsWrite">Whether no other change may follow in the same write, since the answer tells the version.</param>
    /// <param name="isProvisional">Whether what was decided is only a first step, which proves that there is no record, and leaves none. Default: it is not.</param>
    internal Task<DocumentAnswer<bool>> ChangeOneAsync(
        LeaseResource resource,
        Func<LeaseQueue, LeaseQueue?> decide,
        Deadline deadline,
        OutcomeRecord? record = null,
        bool endsWrite = false,
        Func<bool>? isProvisional = null
    ) =>
        Of(resource.Kind)
            .Queues.ChangeAsync(
                resource.Name,
                new DocumentChange<LeaseQueue?, bool>(
                    present =>
                        decide(present.Content ?? LeaseQueue.Empty) is { } next
                            ? new(true, next, true) { IsProvisional = isProvisional?.Invoke() == true }
                            : new(false, present.Content, false),
                    endsWrite,
                    deadline,
                    record
                ),
                CancellationToken.None
            );

    /// <summary>Ends a lease on all that it is on. The next waiters get what becomes free in the same write.</summary>
    /// <param name="lease">The lease.</param>
    /// <param name="record">What its node has.</param>
    /// <param name="ending">Why and on which condition it ends; the node is filled in.</param>
    /// <param name="deadline">By when it must be done.</param>
    /// <param name="outcome">The record of the request that ends it; null if there is none.</param>
    /// <param name="prefer">Has a waiter stand before all others; null to leave the queue as it is.</param>
    /// <returns>False if it had ended before or, on a condition, was renewed.</returns>
    internal async Task<bool> EndAsync(
        Lease lease,
        LeaseRecord record,
        Ending ending,
        Deadline deadline,
        OutcomeRecord? outcome = null,
        Func<LeaseQueue, LeaseQueue>? prefer = null
    )
    {
        if (lease.Resource.Kind == LeaseKind.Group)
        {
            return await new MemberEnd(this, lease, record, ending, outcome).RunAsync(deadline).ConfigureAwait(false);
        }

        LeaseResource[] resources = record.Locks is { } locks
            ? [.. locks.Select(one => lease.Resource.Beside(one.Name))]
            : [lease.Resource];
        bool hasEnded = false;
        bool hasDelay = ending.Reason is not null && record.DelayMs > 0;
        Ending[] endings = Array.ConvertAll(resources, one =>
            ending with
            {
                Node = lease.Node,
                Version = one == resources[0] ? ending.Version : -1,
                IsSecondary = one != resources[0],
                Delay = hasDelay ? DelayAfter(record) : null,
            }
        );
        await ChangeAsync(
                resources,
                queues =>
                {
                    hasEnded = !endings[0].IsRefused && queues[0].HolderOf(lease.Node) is not null;
                    return hasEnded
                        ?
                        [
                            .. queues
                                .Select((queue, i) => queue.End(WithRest(queue, endings[i])))
                                .Select(queue => (prefer is null ? queue : prefer(queue)).Advance()),
                        ]
                        : queues;
                },
                deadline,
                outcome
            )
            .ConfigureAwait(false);
        return hasEnded;
    }

    /// <summary>What keeps a lock from everybody after a lease that its holder did not end.</summary>
    internal Holder DelayAfter(LeaseRecord ended) => NewDelay(ended.Owner, ended.DelayMs);

    /// <summary>The end of a lease, and the rest of its minimum hold if its holder releases it before that is over.</summary>
    internal Ending WithRest(LeaseQueue queue, Ending ending)
    {
        if (ending is not { Reason: null, Reopens: false } || queue.HolderOf(ending.Node) is not { MinHoldMs: > 0 } holder)
        {
            return ending;
        }

        // An instance that does not know the time yet counts from now on: the lock opens later then, and not sooner.
        long age = holder.HeldFrom > 0 ? Math.Max(0, Time.Now - holder.HeldFrom) : 0;
        long opensAt =
            holder.HeldFrom > 0 ? holder.HeldFrom + holder.MinHoldMs
            : Time.IsKnown ? Time.Now + holder.MinHoldMs
            : 0;
        return age < holder.MinHoldMs
            ? ending with
            {
                Delay = NewDelay(holder.Owner, holder.MinHoldMs - age, opensAt) with { MinHoldMs = holder.MinHoldMs },
            }
            : ending;
    }

    private Holder NewDelay(string owner, long ms, long opensAt = 0) =>
        new(Holder.NewDelayNode(), owner, LockMode.Exclusive)
        {
            IsDelay = true,
            Record = new LeaseRecord
            {
                Owner = owner,
                TtlMs = ms,
                OpensAt = opensAt,
                Since = Clock.GetUtcNow(),
                Instance = InstanceId,
            },
        };

    public ValueTask DisposeAsync() => Grants.DisposeAsync();
}
