using System.Text;
using LockService.Simulation.Scenarios;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What instances do at their start with what they find under the root.</summary>
public sealed class StoreLayoutTests
{
    private const string Root = "/lockservice";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Instances_that_start_together_on_an_empty_store_say_once_how_it_is_laid_out(bool isRootMade) =>
        Scenario.PlayAsync(async site =>
        {
            if (isRootMade)
            {
                await site.Observer.CreateAsync(Root);
            }

            Coordination[] instances = site.StartDistant(2, latencyMs: 1);
            Assert.Equal([null, null], await Task.WhenAll(instances.Select(instance => instance.Layout)));
            await Task.WhenAll(instances.Select(instance => instance.Counters.IncrementAsync("c", new IncrementOptions(), default)));

            Assert.Equal("layout 2", await TextAsync(site));
            Assert.Null(await site.Start().Layout);
        });

    [Theory]
    [InlineData("", "layout 1")]
    [InlineData("layout 3", "layout 3")]
    [InlineData("{}", "data of another program")]
    public Task Instances_do_nothing_in_a_store_of_another_layout_and_say_why(string data, string found) =>
        Scenario.PlayAsync(async site =>
        {
            await site.Observer.CreateAsync(Root, Encoding.ASCII.GetBytes(data));
            await site.Observer.CreateAsync($"{Root}/counters");
            Coordination[] instances = [site.Start(), site.Start()];

            StoreLayoutException?[] refusals = await Task.WhenAll(instances.Select(instance => instance.Layout));

            Assert.All(refusals, refusal =>
                Assert.Equal(
                    $"The store has {found} under {Root}, and this version needs layout 2: use another root, or an empty store.",
                    refusal!.Message
                )
            );
            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instances[0].Counters.IncrementAsync("c", new IncrementOptions(), default)
            );
            await site.PassAsync(TimeSpan.FromMinutes(2));
            Assert.Equal(["counters"], (await site.Observer.GetChildrenAsync(Root))!.Names);
            Assert.False(instances[0].Status.Connected);
        });

    [Fact]
    public Task An_instance_that_starts_without_ZooKeeper_looks_as_soon_as_it_is_there() =>
        Scenario.PlayAsync(async site =>
        {
            await site.Observer.CreateAsync(Root);
            await site.Observer.CreateAsync($"{Root}/counters");
            VirtualNetwork network = site.NewNetwork();
            network.Refuse(TimeSpan.FromSeconds(30));
            Coordination instance = site.Start(network: network);
            await site.PassAsync(TimeSpan.FromSeconds(29));
            Assert.False(instance.Layout.IsCompleted);

            await site.PassAsync(TimeSpan.FromSeconds(6));

            Assert.NotNull(await Eventually.CompletesAsync("the layout is known", instance.Layout));
        });

    [Fact]
    public Task A_store_that_is_emptied_under_an_instance_can_be_used_by_the_next_one() =>
        Scenario.PlayAsync(async site =>
        {
            Coordination one = site.Start();
            await one.Counters.IncrementAsync("c", new IncrementOptions(), default);
            await site.PassAsync(TimeSpan.FromSeconds(1));
            await DeleteAsync(site, Root);
            await site.PassAsync(TimeSpan.FromMinutes(2));

            Assert.NotEmpty((await site.Observer.GetChildrenAsync(Root))!.Names);
            Assert.Null(await site.Start().Layout);
        });

    private static async Task<string> TextAsync(VirtualSite site) =>
        Encoding.ASCII.GetString((await site.Observer.GetDataAsync(Root))!.Data.Span);

    private static async Task DeleteAsync(VirtualSite site, string path)
    {
        foreach (string name in (await site.Observer.GetChildrenAsync(path))!.Names)
        {
            await DeleteAsync(site, $"{path}/{name}");
        }

        await site.Observer.DeleteAsync(path);
    }
}
