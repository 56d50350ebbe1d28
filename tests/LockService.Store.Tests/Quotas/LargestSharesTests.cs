using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Quotas;
using Xunit;
using static LockService.Store.Tests.Quotas.Accounts;

namespace LockService.Store.Tests.Quotas;

public sealed class LargestSharesTests
{
    [Fact]
    public Task Full_share_of_bytes_is_reported_at_once_and_falls_after_another_account_deletes_the_data() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = Start(cluster);
            StoreQuotas quotas = instance.Get<StoreQuotas>();

            QuotaExceededException share = await FillAsync(Greedy, _ => EnqueueAsync(instance, "large"));
            await AsAsync(Modest, () => EnqueueAsync(instance, "small"));
            await cluster.PassAsync(TimeSpan.FromSeconds(2));

            Assert.InRange(quotas.LargestShareOfData(), share.Limit * 0.9, share.Limit * 1.25);

            await instance.Queues.RemoveAsync("large", StateCondition.None, null, default);
            await cluster.PassAsync(2 * instance.Get<CoordinationOptions>().SweepInterval);
            await ScrapeAsync(cluster, quotas);

            Assert.InRange(quotas.LargestShareOfData(), 1, share.Limit * 0.1);
        });

    [Fact]
    public Task New_instance_reports_the_names_of_an_idle_account() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = Start(cluster, megabytes: 4, sharePercent: 20);
            QuotaExceededException share = await FillAsync(Greedy, i =>
                first.Counters.IncrementAsync($"{i}", new IncrementOptions(), default)
            );
            Assert.Equal("names of counters of one principal", share.What);
            await first.DisposeAsync();
            StoreQuotas quotas = Start(cluster, megabytes: 4, sharePercent: 20).Get<StoreQuotas>();

            await ScrapeAsync(cluster, quotas);

            (string kind, long names) = Assert.Single(quotas.LargestSharesOfNames());
            Assert.Equal("counters", kind);
            Assert.InRange(names, share.Limit * 0.9, share.Limit * 1.25);
        });

    private static CoordinationInstance Start(VirtualCluster cluster, int megabytes = 8, int sharePercent = 50) =>
        cluster.Start(options => options with { ZooKeeperMegabytes = megabytes, CallerSharePercent = sharePercent });

    private static Task ScrapeAsync(VirtualCluster cluster, StoreQuotas quotas)
    {
        _ = quotas.LargestShareOfData();
        return cluster.PassAsync(TimeSpan.FromSeconds(15));
    }

    private static Task<IReadOnlyList<EnqueueResult>> EnqueueAsync(CoordinationInstance instance, string queue) =>
        instance.Queues.EnqueueAsync(queue, [new NewMessage(Json(10_000))], null, default);
}
