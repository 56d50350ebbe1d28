using System.Text;
using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Sessions;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Store.Tests.Sessions;

/// <summary>Tests how <see cref="StoreLayout"/> checks the layout version at start-up.</summary>
public sealed class StoreLayoutTests
{
    private const string Root = "/lockservice";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Instances_that_start_together_on_an_empty_store_write_the_layout_version(bool isRootMade) =>
        Scenario.RunAsync(async cluster =>
        {
            if (isRootMade)
            {
                await cluster.Observer.CreateAsync(Root);
            }

            CoordinationInstance[] instances = cluster.StartDistant(2, latencyMs: 1);
            Assert.Equal([null, null], await Task.WhenAll(instances.Select(instance => instance.Layout)));
            await Task.WhenAll(instances.Select(instance => instance.Counters.IncrementAsync("c", new IncrementOptions(), default)));

            Assert.Equal("layout 5", await TextAsync(cluster));
            Assert.Null(await cluster.Start().Layout);
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Only_the_instance_that_creates_the_store_logs_that(bool hasEmptyRoot) =>
        Scenario.RunAsync(async cluster =>
        {
            if (hasEmptyRoot)
            {
                await cluster.Observer.CreateAsync(Root);
            }

            var log = new FakeLogCollector();
            await using CoordinationInstance one = Start();
            await using CoordinationInstance rival = Start();
            await Task.WhenAll(one.Layout, rival.Layout);
            await using CoordinationInstance later = Start();
            await later.Layout;

            Assert.Single(log.GetSnapshot(), line =>
                line.Message.StartsWith($"Created an empty store under {Root}.", StringComparison.Ordinal)
            );

            CoordinationInstance Start()
            {
                // With the same latency, both of the first instances read the root before either writes it.
                VirtualNetwork network = cluster.NewNetwork();
                network.Latency = TimeSpan.FromMilliseconds(10);
                return new CoordinationInstance(cluster.Options(network), cluster.Clock, cluster.NewLogs(log.NewFactory()));
            }
        });

    [Theory]
    [InlineData("", "layout 1", "use another root")]
    [InlineData("layout 6", "layout 6", "run the newer version")]
    [InlineData("layout 10, restored", "layout 10", "run the newer version")]
    [InlineData("{}", "data of another program", "use another root")]
    public Task Instance_rejects_a_store_with_another_layout_and_changes_nothing(string data, string found, string remedy) =>
        Scenario.RunAsync(async cluster =>
        {
            await cluster.Observer.CreateAsync(Root, Encoding.ASCII.GetBytes(data));
            await cluster.Observer.CreateAsync($"{Root}/counters");
            CoordinationInstance[] instances = [cluster.Start(), cluster.Start()];

            StoreLayoutException?[] refusals = await Task.WhenAll(instances.Select(instance => instance.Layout));

            Assert.All(refusals, refusal =>
                Assert.StartsWith(
                    $"The store has {found} under {Root}, and this version needs layout 5: {remedy}",
                    refusal!.Message,
                    StringComparison.Ordinal
                )
            );
            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instances[0].Counters.IncrementAsync("c", new IncrementOptions(), default)
            );
            await cluster.PassAsync(TimeSpan.FromMinutes(2));
            Assert.Equal(["counters"], (await cluster.Observer.GetChildrenAsync(Root))!.Names);
            Assert.False(instances[0].Status.Connected);
        });

    [Fact]
    public Task Instance_that_starts_during_an_outage_checks_the_layout_after_connecting() =>
        Scenario.RunAsync(async cluster =>
        {
            await cluster.Observer.CreateAsync(Root);
            await cluster.Observer.CreateAsync($"{Root}/counters");
            VirtualNetwork network = cluster.NewNetwork();
            network.Refuse(TimeSpan.FromSeconds(30));
            CoordinationInstance instance = cluster.Start(network: network);
            await cluster.PassAsync(TimeSpan.FromSeconds(29));
            Assert.False(instance.Layout.IsCompleted);

            await cluster.PassAsync(TimeSpan.FromSeconds(6));

            Assert.NotNull(await Eventually.CompletesAsync("the layout is known", instance.Layout));
        });

    [Fact]
    public Task Store_that_was_emptied_while_an_instance_ran_is_usable_by_the_next_instance() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance one = cluster.Start();
            await one.Counters.IncrementAsync("c", new IncrementOptions(), default);
            await cluster.PassAsync(TimeSpan.FromSeconds(1));
            await DeleteAsync(cluster, Root);
            await cluster.PassAsync(TimeSpan.FromMinutes(2));

            Assert.NotEmpty((await cluster.Observer.GetChildrenAsync(Root))!.Names);
            Assert.Null(await cluster.Start().Layout);
        });

    private static async Task<string> TextAsync(VirtualCluster cluster) =>
        Encoding.ASCII.GetString((await cluster.Observer.GetDataAsync(Root))!.Data.Span);

    private static async Task DeleteAsync(VirtualCluster cluster, string path)
    {
        foreach (string name in (await cluster.Observer.GetChildrenAsync(path))!.Names)
        {
            await DeleteAsync(cluster, $"{path}/{name}");
        }

        await cluster.Observer.DeleteAsync(path);
    }
}
