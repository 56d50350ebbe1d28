using System.Text;
using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Hosting;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Groups;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Sweeping;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests;

/// <summary>Tests how an instance treats each kind of record if a newer version has written it (see <see cref="StoredJson"/>).</summary>
public sealed class UnreadableRecordTests
{
    private const string Root = "/lockservice";
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(3);
    private static readonly AcquireOptions s_lease = new() { Owner = "ann", Ttl = s_ttl };
    private static readonly JoinOptions s_member = new() { Member = "ann", Ttl = TimeSpan.FromMinutes(1) };
    private static readonly NewConfig s_config = new("1"u8.ToArray(), "application/json", "ann", null);
    private static readonly NewMessage s_message = new("1"u8.ToArray()) { TimeToLive = 2 * s_ttl };

    /// <summary>The record gets <paramref name="inserted"/> before the text <paramref name="at"/>, or instead of all its data.</summary>
    [Theory]
    [InlineData("lock", "\"owner\"", "\"mode\":7,")]
    [InlineData("lock", null, """{"format":2}""")]
    [InlineData("lock", null, """{"holders":[null],"waiters":[]}""")]
    [InlineData("lease", "\"owner\"", "\"mode\":7,")]
    [InlineData("lease", null, "v2")]
    [InlineData("lease in a transaction", null, "v2")]
    [InlineData("election in a transaction", null, "v2")]
    [InlineData("counter", null, "v2")]
    [InlineData("idempotency record", "{\"value", "v2")]
    [InlineData("configuration", null, """{"version":2}""")]
    [InlineData("configuration", "\n", "\nv2")]
    [InlineData("member", null, "v2")]
    [InlineData("member's lease", null, "v2")]
    [InlineData("assignment", null, "v2")]
    [InlineData("assignment", null, """group{"format":2}""")]
    [InlineData("pointer", null, "v2")]
    [InlineData("tail", "\"maxLength\"", "\"onDeadLetter\":7,")]
    [InlineData("delivery", "\"secret\"", "\"state\":\"Parked\",")]
    [InlineData("delivery", "\"atMs\"", "\"ended\":7,")]
    [InlineData("deduplication key", null, "v2")]
    public Task Record_fails_only_its_own_requests_and_is_neither_overwritten_nor_swept(string kind, string? at, string inserted) =>
        Scenario.RunAsync(async cluster =>
        {
            // The first instance has timers for the record, and the second finds it only in its sweeps.
            var log = new FakeLogCollector();
            await using var first = new CoordinationInstance(cluster.Options(), cluster.Clock, cluster.NewLogs(log.NewFactory()));
            (string path, Func<CoordinationInstance, Task> use) = await CreateAsync(cluster, first, kind);
            string stored = Encoding.Latin1.GetString((await cluster.Observer.GetDataAsync(path))!.Data.Span);
            string changed = at is null ? inserted : stored.Insert(stored.IndexOf(at, StringComparison.Ordinal), inserted);
            Stat written = await cluster.Observer.SetDataAsync(path, Encoding.Latin1.GetBytes(changed), -1);
            await using (CoordinationInstance stopped = cluster.StartWithoutSweeps())
            {
                await stopped.Locks.AcquireAsync("good", s_lease, default);
                await stopped.Groups.JoinAsync("good", s_member, default);
                await stopped.Queues.EnqueueAsync("good", TestMessages.Bodies(1), default);
                await stopped.Queues.DequeueAsync("good", 1, TimeSpan.Zero, s_ttl, default);
            }

            await using var second = new CoordinationInstance(cluster.Options(), cluster.Clock, cluster.NewLogs(log.NewFactory()));

            var error = await Assert.ThrowsAsync<UnreadableDataException>(() => use(second));
            await second.Get<SweepRunner>().RunAsync(default);
            await cluster.PassAsync(4 * s_ttl);

            Assert.Contains("newer version", error.Message, StringComparison.Ordinal);
            Assert.Equal(written.ModifiedZxid, (await cluster.Observer.ExistsAsync(path))?.ModifiedZxid);
            Assert.DoesNotContain((await second.Locks.ListAsync("", "", 9, default)).Items, held => held.Name == "good");
            Assert.Contains((await second.Queues.ListAsync("", "", 9, default)).Items, queue => queue is { Name: "good", Ready: 1 });
            Page<GroupState> groups = await second.Groups.ListAsync("", "", 9, default);
            Assert.Contains(groups.Items, group => group.Name == "good");
            Assert.Equal(kind.StartsWith("member", StringComparison.Ordinal) ? 1 : 0, groups.Unreadable.Count);

            // Each instance logs the record at most once, and no timer keeps retrying it.
            string[] warnings = [.. log.GetSnapshot().Where(line => line.Level >= LogLevel.Warning).Select(line => line.Message)];
            Assert.All(warnings, warning => Assert.StartsWith("The znode", warning, StringComparison.Ordinal));
            Assert.InRange(warnings.Length, 0, 2);
        });

    [Fact]
    public Task Unreadable_delivery_does_not_keep_the_other_messages_of_its_queue_from_being_listed_or_expiring() =>
        Scenario.RunAsync(async cluster =>
        {
            QueueRecipe queues = cluster.Start().Queues;
            var nodes = new QueueNodes(cluster.Observer, "q");
            string id = (await queues.EnqueueAsync("q", [s_message, s_message], null, default))[0].MessageId;
            string lease = Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_ttl, default)).LeaseId;
            await queues.NackAsync("q", [lease], TimeSpan.Zero, default);
            await cluster.Observer.SetDataAsync(Assert.Single(await nodes.PathsAsync(QueueFolder.Deliveries)), "v2"u8.ToArray(), -1);

            await Assert.ThrowsAsync<UnreadableDataException>(() => queues.Messages.FindAsync("q", id, default));
            await Assert.ThrowsAsync<UnreadableDataException>(() => queues.Messages.ChangeAsync("q", id, s_ttl, null, null, default));
            Assert.Single((await queues.Messages.ListAsync("q", MessageState.Ready, "", 1, default))!.Items);
            await cluster.PassAsync(3 * s_ttl);

            Assert.Equal(1, await nodes.CountAsync(QueueFolder.Messages));
        });

    [Fact]
    public Task Unreadable_deduplication_key_does_not_fail_the_enqueues_that_are_batched_with_it() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            (string path, Func<CoordinationInstance, Task> use) = await CreateAsync(cluster, instance, "deduplication key");
            await cluster.Observer.SetDataAsync(path, "v2"u8.ToArray(), -1);

            Task inFlight = instance.Queues.EnqueueAsync("bad", [s_message], null, default);
            Task unreadable = use(instance);
            Task other = instance.Queues.EnqueueAsync("bad", [s_message with { DeduplicationKey = "other" }], null, default);

            await Assert.ThrowsAsync<UnreadableDataException>(() => unreadable);
            await Task.WhenAll(inFlight, other);
        });

    [Fact]
    public Task Unreadable_clock_fails_only_the_requests_that_need_it_until_it_is_readable() =>
        Scenario.RunAsync(async cluster =>
        {
            NewMessage delayed = new("1"u8.ToArray()) { Delay = TimeSpan.FromHours(1) };
            await using (CoordinationInstance stopped = cluster.Start())
            {
                await stopped.Queues.EnqueueAsync("q", [delayed with { Priority = 9 }, new("2"u8.ToArray())], null, default);
                await stopped.Queues.DequeueAsync("q", 1, TimeSpan.Zero, s_ttl, default);
            }

            Stat written = await cluster.Observer.SetDataAsync($"{Root}/clock", "v2"u8.ToArray(), -1);
            CoordinationInstance instance = cluster.Start();

            var error = await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instance.Queues.EnqueueAsync("q", [delayed], null, default)
            );
            await instance.Get<SweepRunner>().RunAsync(default);
            await cluster.PassAsync(4 * s_ttl);

            Assert.Contains("newer version", error.Message, StringComparison.Ordinal);
            Assert.Equal(0, await new QueueNodes(cluster.Observer, "q").CountAsync(QueueFolder.Leased));
            await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("good", s_lease, default));

            // The version check shows that the instance has not written the znode.
            await cluster.Observer.SetDataAsync($"{Root}/clock", "60000"u8.ToArray(), written.Version);
            await instance.Queues.EnqueueAsync("q", [delayed], null, default);
        });

    [Theory]
    [InlineData("lease")]
    [InlineData("delivery")]
    public Task Restore_reports_an_unreadable_lease_because_it_cannot_end_it(string kind) =>
        Scenario.RunAsync(async cluster =>
        {
            await using (CoordinationInstance stopped = cluster.Start())
            {
                await cluster.Observer.SetDataAsync((await CreateAsync(cluster, stopped, kind)).Path, "v2"u8.ToArray(), -1);
            }

            var log = new FakeLogCollector();
            await RestoredLeaseExpirer.ExpireAsync(cluster.Options(), long.MaxValue, cluster.Clock, log.NewFactory(), default);

            FakeLogRecord error = Assert.Single(log.GetSnapshot(), line => line.Level == LogLevel.Error);
            Assert.Contains("could not be ended", error.Message, StringComparison.Ordinal);
        });

    /// <summary>Stores a record, and returns its znode and a request that needs it.</summary>
    private static async Task<(string Path, Func<CoordinationInstance, Task> Use)> CreateAsync(
        VirtualCluster cluster,
        CoordinationInstance instance,
        string kind
    )
    {
        KeyedRequest key = TestKeys.Request("key");
        NewMessage keyed = s_message with { DeduplicationKey = "key" };
        string lease = (await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("bad", s_lease, default))).LeaseId;
        string member = (await instance.Groups.JoinAsync("bad", s_member, default))!.LeaseId;
        await ZnodeCreator.EnsureAsync(cluster.Observer, $"{Root}/elections/bad", default, default);
        await instance.Counters.SetAsync("bad", 1, StateCondition.None, key, default);
        await instance.Configuration.PutAsync("bad", s_config, StateCondition.None, null);
        await instance.Queues.EnqueueAsync("bad", [keyed, s_message with { Delay = s_ttl }], null, default);
        string delivery = Assert.Single(await instance.Queues.DequeueAsync("bad", 1, TimeSpan.Zero, s_ttl, default)).LeaseId;
        QueueTree tree = (await new QueueNodes(cluster.Observer, "bad").TreeAsync())!.Value;

        if (kind == "tail")
        {
            // These settings are stored without onDeadLetter. A second field of that name would override the inserted one.
            await instance.Queues.SetAsync("bad", new QueueSettings { MaxLength = 9 }, StateCondition.None, null, default);
        }

        return kind switch
        {
            "lock" => ($"{Root}/locks/bad", other => other.Locks.AcquireAsync("bad", s_lease, default)),
            "lease" => (LeaseId.Parse(Root, lease)!.Path, other => other.Locks.RenewAsync("bad", lease, s_ttl, default)),
            "lease in a transaction" => (LeaseId.Parse(Root, lease)!.Path, Transaction(new TransactionCondition.Lease(lease))),
            "election in a transaction" => ($"{Root}/elections/bad", Transaction(new TransactionCondition.Election("bad", 1))),
            "counter" => ($"{Root}/counters/bad", other => other.Counters.SetAsync("bad", 2, StateCondition.None, null, default)),
            "idempotency record" => ($"{IdempotentRequests.PathOf(Root)}/{key.Shard}/{key.Digest}", other =>
                other.Counters.SetAsync("bad", 1, StateCondition.None, TestKeys.Request("key"), default)
            ),
            "configuration" => ($"{Root}/config/bad", other => other.Configuration.PutAsync("bad", s_config, StateCondition.None, null)),
            "member" => ($"{Root}/groups/bad/{MemberRecord.NodeOf("ann")}", other => other.Groups.JoinAsync("bad", s_member, default)),
            "member's lease" => (LeaseId.Parse(Root, member)!.Path, other => other.Groups.JoinAsync("bad", s_member, default)),
            "assignment" => ($"{Root}/groups/bad", other => other.Groups.AssignAsync("bad", member, new() { Partitions = 1 }, default)),
            "pointer" => (tree.Pointer, other => other.Queues.EnqueueAsync("bad", [keyed], null, default)),
            "tail" => (tree.Tail, other => other.Queues.SetAsync("bad", new QueueSettings(), StateCondition.None, null, default)),
            "delivery" => (tree.Delivery(DeliveryId.Parse(delivery)!.Value.Message), other =>
                other.Queues.AckAsync("bad", [delivery], default)
            ),
            _ => (Deduplication.PathOf(tree, "key"), other => other.Queues.EnqueueAsync("bad", [keyed], null, default)),
        };
    }

    private static Func<CoordinationInstance, Task> Transaction(TransactionCondition condition) =>
        instance =>
            instance.Transactions.RunAsync(
                [condition],
                [new TransactionOperation.Increment("c", new IncrementOptions())],
                [],
                null,
                default
            );
}
