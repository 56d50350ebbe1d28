using LockService.Api.Hosting;
using LockService.Recipes;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The setting that names the locks of other programs.</summary>
public sealed class BridgeSettingTests
{
    [Fact]
    public void It_names_locks_and_what_the_others_use_and_where() =>
        Assert.Equal(
            [new Bridge("shared-*", NativeRecipe.Kazoo, "/x/app/locks"), new Bridge("*", NativeRecipe.InterProcessMutex, "/x/m")],
            Read("shared-*=kazoo:/app/locks, *=interprocessmutex:/m")
        );

    [Theory]
    [InlineData("/app/locks")]
    [InlineData("a=/app/locks")]
    [InlineData("a=redis:/app/locks")]
    [InlineData("a*b=kazoo:/app/locks")]
    [InlineData("a=kazoo:/app/locks/")]
    [InlineData("a=kazoo:/lockservice/locks")]
    [InlineData("a=kazoo:/app/locks,")]
    public void Anything_else_is_a_mistake_that_is_named(string text) =>
        Assert.Contains("LockService:Bridges", Assert.Throws<StartupException>(() => Read(text)).Message, StringComparison.Ordinal);

    private static IReadOnlyList<Bridge> Read(string text) =>
        SettingsReader
            .Read(
                new ConfigurationBuilder()
                    .AddInMemoryCollection(
                        new Dictionary<string, string?> { ["LockService:ZooKeeper"] = "zk1:2181/x", ["LockService:Bridges"] = text }
                    )
                    .Build()
            )
            .Coordination.Bridges;
}
