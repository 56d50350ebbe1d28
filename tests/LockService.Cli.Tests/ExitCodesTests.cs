using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests;

[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class ExitCodesTests(ServiceFixture service)
{
    [Theory]
    [InlineData("counter get missing")]
    [InlineData("queue pause missing")]
    public async Task Missing_resource_exits_with_66_and_not_with_the_code_for_try_again(string command) =>
        Assert.Equal(66, await ExitCodeAsync(command.Split(' ')));

    private async Task<int> ExitCodeAsync(params string[] command) => (await Lockctl.RunAsync(service.Address, command)).ExitCode;
}
