using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using Xunit;
using static LockService.Store.Tests.Idempotency.KeyedIncrements;

namespace LockService.Store.Tests.Idempotency;

/// <summary>Tests which reads <see cref="RecordIndex"/> trusts, and how large they are.</summary>
public sealed class RecordIndexTests
{
    [Fact]
    public Task Refresh_fails_at_a_server_that_lacks_the_last_write_of_the_sweeper() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await IncrementAsync(instance, "k");

            await Assert.ThrowsAsync<StoreUnavailableException>(() => NewIndex(instance).RefreshAsync([Key("k").Shard], claim: 1, default));
        });

    [Fact]
    public Task Totals_leave_out_the_records_after_their_zxid() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            RecordIndex index = NewIndex(instance);
            await IncrementAsync(instance, "old");
            long zxid = await index.RefreshAsync([Key("old").Shard], claim: 0, default);
            await IncrementAsync(instance, "new");
            await index.RefreshAsync([Key("old").Shard, Key("new").Shard], claim: 0, default);

            Assert.Equal(1, index.Scan(zxid, expiredZxid: 0).Totals.Count);
        });

    [Fact]
    public Task Large_records_are_read_about_2_MiB_at_a_time() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            HashSet<string> shards = [];
            for (int i = 0; i < 8; i++)
            {
                shards.Add(Key($"{i}").Shard);
                Assert.True(await instance.Get<IdempotentRequests>().RunAsync(Key($"{i}"), StoreLargeOutcomeAsync, _ => false));
            }

            network.Latency = TimeSpan.FromMilliseconds(5);
            RecordIndex index = NewIndex(instance);
            Task refresh = index.RefreshAsync([.. shards], claim: 0, default);
            while (!refresh.IsCompleted)
            {
                long before = network.BytesReceived;
                await cluster.PassAsync(network.Latency);
                Assert.InRange(network.BytesReceived - before, 0, 3_000_000);
            }

            await refresh;
            Assert.Equal(8, index.Count);

            async Task<bool> StoreLargeOutcomeAsync(IdempotencyRecord? record, Deadline deadline)
            {
                var write = new AtomicWrite("large");
                record!.AddTo(write, new byte[500_000]);
                return (await instance.Get<CommitPipelines>().CommitAsync(write, deadline, default)).Committed;
            }
        });

    private static RecordIndex NewIndex(CoordinationInstance instance) =>
        new(instance.Get<StoreClient>(), instance.Get<CoordinationOptions>());
}
