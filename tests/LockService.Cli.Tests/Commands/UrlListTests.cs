using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary><c>LOCKSERVICE_URL</c> and <c>--url</c> are comma-separated lists.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class UrlListTests(ServiceFixture service)
{
    private const string Down = "http://127.0.0.1:1";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Command_fails_over_to_the_second_URL(bool isOption)
    {
        string list = $"{Down}, {service.Address},";

        await using Lockctl lockctl = isOption
            ? Lockctl.Start(new Uri(Down), "status", "--url", list)
            : Lockctl.Start(new Uri(Down), [$"LOCKSERVICE_URL={list}"], ["status"]);

        Assert.Equal(0, await lockctl.EndAsync());
    }
}
