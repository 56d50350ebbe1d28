using LockService.Api.Settings;
using LockService.Recipes.Preview.Bridges;
using Xunit;
using static LockService.Api.Tests.TestSettings;

namespace LockService.Api.Tests.Settings;

/// <summary>The Bridges setting, which lists the locks shared with Curator and kazoo clients.</summary>
public sealed class BridgeSettingTests
{
    [Fact]
    public void Entry_specifies_lock_names_recipe_and_znode_path() =>
        Assert.Equal(
            [
                new BridgeOptions("shared-*", BridgedRecipe.Kazoo, "/x/app/locks"),
                new BridgeOptions("*", BridgedRecipe.InterProcessMutex, "/x/m"),
            ],
            Read("shared-*=kazoo:/app/locks, *=interprocessmutex:/m")
        );

    [Theory]
    [InlineData("/app/locks")]
    [InlineData("a=/app/locks")]
    [InlineData("a=redis:/app/locks")]
    [InlineData("a*b=kazoo:/app/locks")]
    [InlineData("a=kazoo:/app/locks/")]
    [InlineData("a=kazoo:/lockservice/locks")]
    [InlineData("a=kazoo:/app/locks,b")]
    public void Invalid_entry_is_reported(string text) =>
        Assert.Contains("LockService:Bridges", Assert.Single(ErrorsOf(Arguments($"Bridges={text}"))), StringComparison.Ordinal);

    private static BridgeOptions[] Read(string text) =>
        Load(Arguments("ZooKeeper=zk1:2181/x", $"Bridges={text}")).GetOptions<StoreOptions>().ToBridgeOptions();
}
