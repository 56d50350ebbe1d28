using LockService.FaultTests.Nemeses;

namespace LockService.FaultTests.Controls;

/// <summary>The guards that the controls remove, one at a time.</summary>
internal static class Mutants
{
    private const string Recipes = "src/LockService.Recipes/";
    private const string LeaseNodes = Recipes + "Leases/LeaseNodes.cs";
    private const string LeaseQueue = Recipes + "Leases/LeaseQueue.cs";
    private const string LeaseCalls = Recipes + "Queues/Deliveries/LeaseCalls.cs";

    /// <summary>Of locks.</summary>
    private static readonly Mutant[] s_locks =
    [
        new()
        {
            Name = "queue-without-version",
            Guard = "A queue is written on the version on which its change was decided.",
            Checker = "log",
            Edits =
            [
                new(Recipes + "Engine/DocumentKind.cs", "unit.SetData(path, Write(after), version)", "unit.Touch(path, Write(after))"),
            ],
        },
        new()
        {
            Name = "queue-of-an-earlier-life",
            Guard = "A change of a queue needs a lease that the queue names: one that was removed and made again has the same versions.",
            Checker = "log",
            Edits = [new(LeaseNodes, "        if (!isProved)\n", "        if (!isProved && old.Holders.Length > 1_000)\n")],
        },
        new()
        {
            Name = "granted-beside-readers",
            Guard = "An exclusive lock is granted only if nobody has it: a reader that leaves may not be the last one.",
            Checker = "exclusion",
            Edits = [new(LeaseQueue, ": holders.Count == 0;", ": holders.TrueForAll(one => one.Mode == LockMode.Shared);")],
        },
        new()
        {
            Name = "readers-overtake-writers",
            Guard = "Whoever comes after one who has to wait has to wait, too.",
            Checker = "fifo",
            Edits = OvertakenIf("waiter.Lease.Mode == LockMode.Exclusive"),
        },
        new()
        {
            Name = "lease-that-others-cannot-renew",
            Guard = "A lease that was renewed through another instance is timed from when that is seen.",
            Checker = "leases",
            Edits =
            [
                new(
                    Recipes + "Leases/TimedLeases.cs",
                    "(lease.Version, lease.Ttl, lease.Since, lease.Content, lease.Left) = (version, ttl, lease.SeenAt, null, null);",
                    "(lease.Version, lease.Ttl, lease.Content, lease.Left) = (version, ttl, null, null);"
                ),
            ],
        },
        new()
        {
            Name = "token-of-the-change-before",
            Guard = "The fencing token is the transaction of the grant.",
            Checker = "log",
            Edits =
            [
                new(
                    LeaseNodes,
                    "caller.Grant(new HeldLease(grant.Lease, written.Zxid),",
                    "caller.Grant(new HeldLease(grant.Lease, written.Zxid - 1),"
                ),
            ],
        },
        new()
        {
            Name = "waiter-that-stays",
            Guard = "Every way out of a wait leaves the queue.",
            Checker = "convergence",
            Edits =
            [
                new(
                    Recipes + "Leases/Acquisition.cs",
                    "services.Calls.Run(() => LeaveAsync(caller, mayReturn: ",
                    "services.Callers.Remove(caller); _ = new Func<Task>(() => LeaveAsync(caller, mayReturn: "
                ),
            ],
        },
        new()
        {
            Name = "granted-to-the-dead",
            Guard = "A lease is granted to a waiter of another instance on condition that the instance lives.",
            Checker = "leases",
            Nemeses = [(InstanceNemeses.Kill, 1)],
            Edits = [new(LeaseNodes, "_ = isGranted ? unit", "_ = !isGranted ? unit")],
        },
        new()
        {
            Name = "open-as-soon-as-released",
            Guard = "A lock with a minimum hold stays closed until that is over, although it was released.",
            Checker = "jobs",
            Edits =
            [
                new(Recipes + "Leases/LeaseServices.cs", "return age < holder.MinHoldMs ? ending with", "return age < 0 ? ending with"),
            ],
        },
    ];

    /// <summary>Of what all changes share.</summary>
    private static readonly Mutant[] s_changes =
    [
        new()
        {
            Name = "marker-without-version",
            Guard = "A batch whose outcome is not known is sent again on the version of the marker that it was first sent on.",
            Checker = "leases",
            Nemeses = [(LinkNemeses.DropRepliesOfServers, 3), (ServerNemeses.KillFollower, 1)],
            Edits =
            [
                new(
                    Recipes + "Store/Commit/Batch.cs",
                    "Transaction.SetData(marker, data, expectedVersion);",
                    "Transaction.SetData(marker, data, -1);"
                ),
            ],
        },
        new()
        {
            Name = "unknown-told-as-undone",
            Guard = "What was sent and not settled by its deadline is answered as unknown, 504, and not as undone, 503.",
            Checker = "counters",
            Nemeses = [(LinkNemeses.BlackHoleFromServers, 1)],
            Edits =
            [
                new(
                    Recipes + "Store/Commit/PendingUnit.cs",
                    "new EffectUnknownException(\"ZooKeeper's answer was lost or did not come in time.\")",
                    "new StoreUnavailableException(\"ZooKeeper's answer was lost or did not come in time.\")"
                ),
            ],
        },
        new()
        {
            Name = "record-that-nobody-finds",
            Guard = "The record of a keyed request is where its repetition looks for it, and collides with it.",
            Checker = "counters",
            Nemeses = [(LinkNemeses.DropRepliesToClients, 1), (LinkNemeses.DropRepliesOfServers, 1)],
            Edits =
            [
                new(
                    Recipes + "Store/Idempotency/OutcomeRecord.cs",
                    "$\"{parent}/{request.Shard}/{request.Digest}\";",
                    "$\"{parent}/{request.Shard}/{request.Digest}{Guid.NewGuid():N}\";"
                ),
            ],
        },
    ];

    /// <summary>Of queues.</summary>
    private static readonly Mutant[] s_queues =
    [
        new()
        {
            Name = "acknowledged-with-anothers-lease",
            Guard = "Only the lease that holds a message acknowledges it: its secret is compared.",
            Checker = "queue",
            Edits =
            [
                new(LeaseCalls, " known && record.Secret == id.Secret)", " known)"),
                new(LeaseCalls, " delivery && delivery.Record.Secret == id.Secret)", " delivery)"),
            ],
        },
        new()
        {
            Name = "groups-that-instances-do-not-share",
            Guard = "The first of a group that is leased takes the group's node: no instance leases another one until it is done with.",
            Checker = "queue",
            Edits =
            [
                new(
                    Recipes + "Queues/Messages/QueueTree.cs",
                    "/{name.Group.AsSpan(0, 2)}/{name.Group}\"",
                    "/{name.Group.AsSpan(0, 2)}/{name.Group}{name.Number}\""
                ),
            ],
        },
    ];

    /// <summary>Of groups.</summary>
    private static readonly Mutant[] s_groups =
    [
        new()
        {
            Name = "work-given-on-too-soon",
            Guard = "A partition that a member is to give up is its own until it sends it back, or its lease has ended.",
            Checker = "partitions",
            Edits =
            [
                new(
                    Recipes + "Groups/PartitionAssignment.cs",
                    "all.SelectMany(share => share.Held.Concat(share.Revoked))",
                    "all.SelectMany(share => share.Held)"
                ),
            ],
        },
    ];

    /// <summary>Of barriers.</summary>
    private static readonly Mutant[] s_barriers =
    [
        new()
        {
            Name = "left-although-all-went-on",
            Guard = "A participant whose time is over, and who is not there any more, looks whether its generation has gone on with it.",
            Checker = "barriers",
            Edits =
            [
                new(
                    Recipes + "Barriers/BarrierArrival.cs",
                    "if (step.State == ParticipantState.Over && _generation is not null",
                    "if (step.State == ParticipantState.Doubtful && _generation is not null"
                ),
            ],
        },
    ];

    /// <summary>Lets others pass some of those who have to wait.</summary>
    internal static Edit[] OvertakenIf(string condition) =>
        [
            new(LeaseQueue, "!Fits(Waiters[0], [.. Holders])", "Waiters.Length == 0"),
            new(LeaseQueue, "isOpen &= isNext || waiter.IsPaused;", $"isOpen &= isNext || waiter.IsPaused || {condition};"),
        ];

    internal static IReadOnlyList<Mutant> All { get; } = [.. s_locks, .. s_changes, .. s_queues, .. s_groups, .. s_barriers];
}
