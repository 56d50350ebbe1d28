using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Commands;

/// <summary>What <c>lockctl</c> reports while the service runs but ZooKeeper is down.</summary>
[Trait("Category", "Integration")]
public sealed class ZooKeeperOutageTests
{
    [Fact]
    public async Task Commands_fail_and_name_ZooKeeper_as_the_cause()
    {
        string server = $"127.0.0.1:{FreePort.Next()}";
        await using ServiceProcess service = await ServiceProcess.StartAsync(ServiceProcess.Executable, server);
        (int ExitCode, string Output, string Errors) status = default;
        await Eventually.TrueAsync("the status shows the server as unreachable", async () =>
            (status = await Lockctl.RunAsync(service.Address, "status")).Output.EndsWith("unreachable", StringComparison.Ordinal)
        );

        (int exitCode, _, string errors) = await Lockctl.RunAsync(service.Address, "lock", "get", "report");

        Assert.Equal((125, 125), (status.ExitCode, exitCode));
        Assert.Matches($"not ready\n\nZOOKEEPER SERVER +STATE\n{server} +unreachable$", status.Output);
        Assert.EndsWith("the instance is not ready: it is not connected to ZooKeeper.", status.Errors, StringComparison.Ordinal);
        Assert.Contains("(store-unavailable) The service is running.", errors, StringComparison.Ordinal);
    }
}
