using LockService.Verification.Tests.Faults.Directed;
using LockService.Verification.Tests.Faults.Nemeses;

namespace LockService.Verification.Tests.Faults.Controls;

/// <summary>The mutants of the fault suite. Each removes one safeguard.</summary>
internal static class Mutants
{
    private const string Store = "src/LockService.Store/";
    private const string Recipes = "src/LockService.Recipes/";
    private const string Preview = "src/LockService.Recipes.Preview/";
    private const string LeaseWriteBuilder = Recipes + "Leases/Persistence/LeaseWriteBuilder.cs";
    private const string LeaseDocument = Recipes + "Leases/Model/LeaseDocument.cs";
    private const string DeliveryOperations = Recipes + "Queues/Deliveries/DeliveryOperations.cs";

    /// <summary>Mutants that remove a safeguard of locks.</summary>
    private static readonly Mutant[] s_locks =
    [
        new()
        {
            Name = "lock-without-version-check",
            Guard = "A lock's znode is written only if it still has the version that the decision was based on.",
            Checker = "log",
            Edits =
            [
                new(
                    Recipes + "Leases/Persistence/LeaseDocumentPolicy.cs",
                    "write.SetData(path, serialize(after), version)",
                    "write.Touch(path, serialize(after))"
                ),
            ],
        },
        new()
        {
            Name = "lock-without-aba-check",
            Guard = "A write requires a child from the state that it read, because a re-created znode repeats its versions (ABA).",
            Checker = "log",
            Edits =
            [
                new(
                    LeaseWriteBuilder,
                    "        if (!detectsRecreation)\n",
                    "        if (!detectsRecreation && old.Holders.Length > 1_000)\n"
                ),
            ],
        },
        new()
        {
            Name = "exclusive-grant-despite-readers",
            Guard = "An exclusive lease is granted only when no holder remains, including shared holders.",
            Checker = "exclusion",
            Edits =
            [
                new(
                    LeaseDocument,
                    "_ => Holders.Length == 0,",
                    "_ => Array.TrueForAll(Holders, holder => holder.Mode == LockMode.Shared),"
                ),
            ],
        },
        new()
        {
            Name = "readers-overtake-writers",
            Guard = "A request waits behind every earlier waiter, even if it is compatible with the current holders.",
            Checker = "fifo",
            Edits = OvertakenIf("waiter.Lease.Mode == LockMode.Exclusive"),
        },
        new()
        {
            Name = "remote-renewal-ignored",
            Guard = "An instance restarts a lease's TTL when it sees that another instance has renewed the lease.",
            Checker = "leases",
            Edits =
            [
                new(
                    Recipes + "Leases/Tracking/LeaseExpiryTable.cs",
                    "> lease.Version) { RestartCountdown(lease, node.Stat.Version, ttl, content: null, node.Stat.ModifiedAt);",
                    "> lease.Version) { (lease.Version, lease.Ttl, lease.Left) = (node.Stat.Version, ttl, null);"
                ),
            ],
        },
        new()
        {
            Name = "fencing-token-off-by-one",
            Guard = "The fencing token is the zxid of the granting transaction.",
            Checker = "log",
            Edits =
            [
                new(
                    Recipes + "Leases/Persistence/LeaseCommitHandler.cs",
                    "mailbox.PostGrant(new RecordWithToken(grant.Lease, written.Zxid),",
                    "mailbox.PostGrant(new RecordWithToken(grant.Lease, written.Zxid - 1),"
                ),
            ],
        },
        new()
        {
            Name = "waiter-never-removed",
            Guard = "A waiter is removed from the queue however its wait ends.",
            Checker = "convergence",
            Edits =
            [
                new(
                    Recipes + "Leases/Waiting/Acquisition.cs",
                    "cleanups.Run(CleanUpAsync, onAbandoned: () => mailboxes.Remove(_mailbox));",
                    "mailboxes.Remove(_mailbox); _ = new Func<Task>(CleanUpAsync);"
                ),
            ],
        },
        new()
        {
            Name = "grant-without-liveness-check",
            Guard = "A lease is granted to another instance's waiter only if that instance is still alive.",
            Checker = "log",
            Nemeses = [(InstanceNemeses.Kill, 1)],
            Edits = [new(LeaseWriteBuilder, """write.Check($"{InstanceLiveness.PathOf(options.Root)}/{grant.Session}", -1);""", "")],
        },
        new()
        {
            Name = "counter-expires-at-once",
            Guard = "A counter lasts for its TTL, so that it can record that a job is done.",
            Checker = "jobs",
            Edits = [new(Recipes + "Counters/StoredCounter.cs", "=> now >= ExpiresAt;", "=> ExpiresAt is not null;")],
        },
    ];

    /// <summary>Mutants that remove a safeguard of the write path that all primitives share.</summary>
    private static readonly Mutant[] s_changes =
    [
        new()
        {
            Name = "resend-without-sequence-check",
            Guard = "A batch with an unknown outcome is resent with the same expected version of the sequence znode.",
            Checker = "leases",
            Nemeses = [(LinkNemeses.DropRepliesOfServers, 3), (ServerNemeses.KillFollower, 1)],
            Edits =
            [
                new(
                    Store + "Commit/Batch.cs",
                    "Transaction.SetData(sequence, data, expectedVersion);",
                    "Transaction.SetData(sequence, data, -1);"
                ),
            ],
        },
        new()
        {
            Name = "unknown-outcome-reported-as-503",
            Guard = "A write that was sent and is unresolved at its deadline returns 504 (unknown), not 503 (not applied).",
            Checker = "counters",
            Nemeses = [(LinkNemeses.BlackHoleFromServers, 1)],
            Edits =
            [
                new(
                    Store + "Commit/PendingWrite.cs",
                    "new OutcomeUnknownException(\"The store's reply was lost or did not arrive in time.\")",
                    "new StoreUnavailableException(\"The store's reply was lost or did not arrive in time.\")"
                ),
            ],
        },
        new()
        {
            Name = "idempotency-record-never-found",
            Guard = "A retry with the same idempotency key finds, and conflicts with, the record of the first attempt.",
            Checker = "counters",
            Nemeses = [(LinkNemeses.DropRepliesToClients, 1), (LinkNemeses.DropRepliesOfServers, 1)],
            Edits =
            [
                new(
                    Store + "Idempotency/IdempotencyRecord.cs",
                    "$\"{ShardPath}/{request.Digest}\";",
                    "$\"{ShardPath}/{request.Digest}{Guid.NewGuid():N}\";"
                ),
            ],
        },
    ];

    /// <summary>Mutants that remove a safeguard against ZooKeeper's own failures, or against long freezes.</summary>
    private static readonly Mutant[] s_recovery =
    [
        new()
        {
            Name = "child-lost-in-snapshot-replay",
            Guard = "A child of a znode that can be re-created is created, deleted and created again, so that a replay lists it.",
            Checker = "The servers disagree",
            DirectedTest = RollingRestartTests.RunAsync,
            Edits =
            [
                new(
                    Store + "Commit/AtomicWrite.cs",
                    "Create(path, default, CreateMode.Persistent).Delete(path, -1).Create(path, data, CreateMode.Persistent);",
                    "Create(path, data, CreateMode.Persistent);"
                ),
            ],
        },
        new()
        {
            Name = "read-without-quorum",
            Guard = "A linearizable read follows a transaction, which a deposed leader cannot commit, and not merely a sync.",
            Checker = "Stale",
            DirectedTest = DeposedLeaderTests.RunAsync,
            Edits =
            [
                new(
                    Store + "Reads/Freshness.cs",
                    "client.CommitAsync(new Transaction().Check(\"/\", -1), cancellationToken)",
                    "client.SyncAsync(\"/\", cancellationToken)"
                ),
            ],
        },
        new()
        {
            Name = "version-outlives-its-document",
            Guard = "A write checks its directory's version, and a cached version ends with its session. Either would suffice here.",
            Checker = "was re-created",
            DirectedTest = FrozenInstanceTests.RunAsync,
            Edits =
            [
                new(Store + "Documents/DocumentNode.cs", "write.Check(path[..path.LastIndexOf('/')], directoryVersion)", "write"),
                new(Store + "Documents/DocumentWriter.cs", "&& known.Session == Session", ""),
            ],
        },
    ];

    /// <summary>Mutants that remove a safeguard of queues.</summary>
    private static readonly Mutant[] s_queues =
    [
        new()
        {
            Name = "acknowledgement-without-secret",
            Guard = "An acknowledgement must present the secret of the message's current lease.",
            Checker = "queue",
            Edits =
            [
                new(DeliveryOperations, " known && record.Secret == id.Secret)", " known)"),
                new(DeliveryOperations, " delivery && delivery.Record.Secret == id.Secret)", " delivery)"),
            ],
        },
        new()
        {
            Name = "message-group-not-exclusive",
            Guard = "Leasing a message takes its group's znode, so that no instance leases a second message of the group.",
            Checker = "queue",
            Edits =
            [
                new(
                    Recipes + "Queues/Storage/QueueTree.cs",
                    "/{name.Group.AsSpan(0, 2)}/{name.Group}\"",
                    "/{name.Group.AsSpan(0, 2)}/{name.Group}{name.Number}\""
                ),
            ],
        },
    ];

    /// <summary>Mutants that remove a safeguard of groups.</summary>
    private static readonly Mutant[] s_groups =
    [
        new()
        {
            Name = "revoked-partition-reassigned-early",
            Guard = "A revoked partition stays with its owner until the owner returns it or loses its lease.",
            Checker = "partitions",
            Edits =
            [
                new(
                    Preview + "Groups/PartitionAssignment.cs",
                    "entries.SelectMany(entry => entry.Held.Concat(entry.Revoked))",
                    "entries.SelectMany(entry => entry.Held)"
                ),
            ],
        },
    ];

    /// <summary>
    /// Returns edits that break FIFO order: later requests may overtake any waiter for which <paramref name="condition"/>, a C# expression,
    /// is true.
    /// </summary>
    internal static Edit[] OvertakenIf(string condition) =>
        [
            new(
                LeaseDocument,
                "Array.Find(Waiters, waiter => !waiter.IsPaused",
                $"Array.Find(Waiters, waiter => (Fits(waiter) || !({condition})) && !waiter.IsPaused"
            ),
        ];

    internal static IReadOnlyList<Mutant> All { get; } = [.. s_locks, .. s_changes, .. s_recovery, .. s_queues, .. s_groups];
}
