using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Instances;
using Xunit;

namespace LockService.Recipes.Preview.Tests;

/// <summary>The background work of preview features that some or all instances have disabled.</summary>
public sealed class DisabledFeatureTests
{
    private static readonly TimeSpan s_untilSwept = TimeSpan.FromMinutes(6);

    [Fact]
    public Task Disabled_features_run_no_sweeps() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start(StableOnly);
            await LeaveWorkAsync(instance);

            await site.PassAsync(s_untilSwept);

            Assert.NotNull(await site.Observer.ExistsAsync("/lockservice/config/k"));
        });

    [Fact]
    public Task Sweep_that_the_elected_instance_has_disabled_runs_at_another_instance() =>
        Scenario.RunAsync(async site =>
        {
            Coordination enabled = await StartBehindStableInstanceAsync(site);
            await LeaveWorkAsync(enabled);

            await site.PassAsync(s_untilSwept);

            Assert.Null(await site.Observer.ExistsAsync("/lockservice/config/k"));
        });

    [Fact]
    public Task Each_feature_elects_the_lowest_id_that_has_it_enabled() =>
        Scenario.RunAsync(async site =>
        {
            Coordination[] enabled = [await StartBehindStableInstanceAsync(site), site.Start(), site.Start()];

            await site.PassAsync(TimeSpan.FromSeconds(1));

            Assert.Same(
                enabled.MinBy(instance => instance.InstanceId, StringComparer.Ordinal),
                Assert.Single(enabled, instance => instance.Get<InstanceRegistry>().IsElectedFor(PreviewFeatures.Configuration))
            );
        });

    private static CoordinationOptions StableOnly(CoordinationOptions options) => options with { Features = PreviewFeatures.None };

    /// <summary>Ids are random, so this starts pairs of instances until the one without preview features has the lower id.</summary>
    private static async Task<Coordination> StartBehindStableInstanceAsync(VirtualSite site)
    {
        while (true)
        {
            Coordination stable = site.Start(StableOnly);
            Coordination enabled = site.Start();
            if (string.CompareOrdinal(stable.InstanceId, enabled.InstanceId) < 0)
            {
                return enabled;
            }

            await stable.DisposeAsync();
            await enabled.DisposeAsync();
        }
    }

    /// <summary>Stores the tombstone of a configuration key.</summary>
    private static async Task LeaveWorkAsync(Coordination instance)
    {
        await instance.Configuration.PutAsync("k", new NewConfig("1"u8.ToArray(), "text/plain", "me", null), StateCondition.None, null);
        Assert.Equal(RemoveResult.Removed, await instance.Configuration.RemoveAsync("k", StateCondition.None, null));
    }
}
