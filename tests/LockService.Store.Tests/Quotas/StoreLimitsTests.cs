using LockService.Recipes;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Simulation.Scenarios;
using LockService.Store.Quotas;
using Xunit;
using static LockService.Store.Tests.Quotas.Accounts;

namespace LockService.Store.Tests.Quotas;

/// <summary>Tests that the largest share that <see cref="StoreLimits"/> allows a principal leaves capacity to the others.</summary>
/// <remarks>Leases have the highest storage limit, so they decide how large a principal's share may be.</remarks>
public sealed class StoreLimitsTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(1, 3_600)]
    [InlineData(190, 0)]
    public Task Principal_whose_leases_fill_the_largest_share_leaves_a_tenth_of_the_data_limit_to_others(
        int nameLength,
        int metadataBytes
    ) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance[] instances = [Start(), Start()];
            var lease = new AcquireOptions
            {
                Owner = "me",
                Ttl = TimeSpan.FromDays(1),
                Metadata = new Dictionary<string, string> { ["m"] = new('x', metadataBytes) },
            };
            QuotaExceededException share = await FillAsync(Greedy, i =>
                instances[i % 2].Locks.AcquireAsync($"{i}".PadLeft(nameLength, 'l'), lease, default)
            );
            Assert.Equal("stored bytes of one principal", share.What);

            long stored = 0;
            QuotaExceededException full = await FillAsync(Modest, async i =>
            {
                await instances[i % 2].Queues.EnqueueAsync("q", [new NewMessage(Json(4_000))], null, default);
                stored += 4_600;
            });

            Assert.InRange(stored, full.Limit / 10, full.Limit);

            CoordinationInstance Start() =>
                cluster.Start(options =>
                    options with
                    {
                        ZooKeeperMegabytes = 8,
                        CallerSharePercent = CoordinationOptions.MaxCallerSharePercent,
                    }
                );
        });
}
