using LockService.Client;
using LockService.Contracts.Preview.RateLimits;
using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class RateLimitCommandTests(ServiceFixture service)
{
    [Fact]
    public async Task Operators_reset_a_rate_limit()
    {
        await using LockServiceClient client = service.NewClient();
        var once = new TakeRateLimitRequest { Limit = 1, WindowMs = 3_600_000 };
        await client.RateLimits.TakeAsync("reset", once);
        Assert.False((await client.RateLimits.TakeAsync("reset", once)).Allowed);

        (int reset, _, _) = await Lockctl.RunAsync(service.Address, "rate-limit", "reset", "reset", "--reason", "the quota was raised");

        Assert.Equal(0, reset);
        Assert.True((await client.RateLimits.TakeAsync("reset", once)).Allowed);
    }

    [Fact]
    public async Task Exhausted_rate_limit_exits_with_75()
    {
        string[] take = ["rate-limit", "take", "scripted", "--limit", "1", "--window", "1h"];

        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, take);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, "rate-limit", "give-back", "scripted")).ExitCode);

        Assert.Equal(75, exitCode);
        Assert.StartsWith("lockctl: scripted has 0 tokens left. Retry in ", errors, StringComparison.Ordinal);
        Assert.Equal(0, (await Lockctl.RunAsync(service.Address, take)).ExitCode);
    }
}
