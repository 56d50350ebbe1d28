using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview;
using LockService.Recipes.Preview.Bridges;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>
/// Tests that every child of a znode that is deleted and re-created survives a replay over a fuzzy snapshot (<see cref="AtomicWrite"/>).
/// </summary>
public sealed class FuzzySnapshotReplayTests
{
    private static readonly AcquireOptions s_short = new()
    {
        Owner = "me",
        Ttl = TimeSpan.FromSeconds(1),
        LockDelay = TimeSpan.FromSeconds(1),
    };

    [Theory]
    [InlineData("plain")]
    [InlineData("bridged/x")]
    public Task Leases_delays_and_bindings_of_a_reused_lock_survive_a_replay(string name) =>
        Scenario.RunAsync(async cluster =>
        {
            IEnumerable<LoggedTransaction> transactions = cluster.RecordTransactions();
            CoordinationInstance instance = cluster.Start(WithBridge);
            for (int round = 0; round < 2; round++)
            {
                LeaseGrant grant = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync(name, s_short, default));
                var value = new NewConfig("1"u8.ToArray(), "text/plain", "me", null) { LeaseId = grant.LeaseId };
                Assert.NotNull(await instance.Configuration.PutAsync("bound", value, StateCondition.None, null));

                // The lease and its lock delay expire, which deletes the lock's znode.
                await cluster.PassAsync(TimeSpan.FromMinutes(2));
            }

            Assert.Empty(ReplayChecker.Check(transactions).Violations);
        });

    [Fact]
    public Task Sequential_contender_of_a_bridged_lock_is_created_again_in_a_second_transaction() =>
        Scenario.RunAsync(async cluster =>
        {
            IEnumerable<LoggedTransaction> transactions = cluster.RecordTransactions();
            await TestInstances.GrantedAsync(cluster.Start(WithBridge).Locks.AcquireAsync("bridged/x", s_short, default));

            const string Directory = "/native/bridged%2Fx";
            string contender = Assert.Single((await cluster.Observer.GetChildrenAsync(Directory))!.Names);
            long entered = transactions
                .First(log => log.Changes.Any(change => change.Path.EndsWith("/.bridged%2Fx", StringComparison.Ordinal)))
                .Zxid;
            Assert.InRange((await cluster.Observer.ExistsAsync($"{Directory}/{contender}"))!.Value.CreatedZxid, entered + 1, long.MaxValue);
        });

    [Fact]
    public Task Usage_samples_in_a_recreated_directory_survive_a_replay() =>
        Scenario.RunAsync(async cluster =>
        {
            IEnumerable<LoggedTransaction> transactions = cluster.RecordTransactions();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            var samples = new UsageSamples(instance.Get<StoreClient>(), "/lockservice", instance.Get<BackgroundWork>(), cluster.Clock);
            for (int round = 0; round < 2; round++)
            {
                await instance.Counters.SetAsync("c", round, StateCondition.None, default);
                await samples.SweepAsync(default);
                const string Counter = "/lockservice/counters/c";
                var sample = new UsageSample(Counter, (await cluster.Observer.ExistsAsync(Counter))!.Value.ModifiedZxid, IsData: true);
                Assert.Equal(1, await samples.AddAsync(samples.DirectoryOf("account", "bytes"), [($"sample-{round}", sample)]));
            }

            Assert.Empty(ReplayChecker.Check(transactions).Violations);
        });

    [Fact]
    public void Checker_reports_a_plain_create_below_a_recreated_parent()
    {
        LoggedTransaction[] log =
        [
            new(1, [new("/p", ""), new("/p", null)]),
            new(2, [new("/p", ""), new("/p/plain", ""), new("/p/listed", ""), new("/p/listed", null), new("/p/listed", "")]),
        ];

        Assert.Contains("/p/plain", Assert.Single(ReplayChecker.Check(log).Violations), StringComparison.Ordinal);
    }

    private static CoordinationOptions WithBridge(CoordinationOptions options) =>
        options.WithPreview(new() { Bridges = [new BridgeOptions("bridged/*", BridgedRecipe.InterProcessMutex, "/native")] });
}
