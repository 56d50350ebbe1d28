using LockService.Testing;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>ZooKeeper lets an empty server vote, so it can elect a stale one. <c>DataLossTests</c> has the faster tests.</summary>
[Trait("Category", "Long")]
public sealed class EmptyServerTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Writes_that_a_stale_and_an_empty_server_have_lost_are_reported(bool staleServerWasLeader)
    {
        await using ZooKeeperEnsemble ensemble = await ZooKeeperEnsemble.StartNewAsync();
        await using ServiceProcess service = await ServiceProcess.StartPatientAsync(ensemble.ConnectString);
        await service.ReadyAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var caller = new ServiceCaller([service.Http]);
        ZooKeeperServer stale = await ensemble.LeaderAsync();
        if (!staleServerWasLeader)
        {
            stale = (await ensemble.FollowersAsync())[0];
        }

        ZooKeeperServer[] current = [.. ensemble.Servers.Except([stale])];
        Assert.Equal(1, await IncrementAsync());
        await stale.StopAsync();
        for (int value = 2; value <= 20; value++)
        {
            Assert.Equal(value, await IncrementAsync());
        }

        Assert.DoesNotContain("lost acknowledged writes", service.Log, StringComparison.Ordinal);

        await Task.WhenAll(current.Select(server => server.StopAsync()));
        Directory.Delete(Path.Combine(current[0].DataDirectory, "version-2"), recursive: true);
        await Task.WhenAll(stale.LaunchAsync(), current[0].LaunchAsync());

        if (staleServerWasLeader)
        {
            // The new quorum repeats the lost epoch with lower zxids, so it rejects the instance's session.
            await Eventually.TrueAsync("the rejection is logged", () =>
                service.Log.Contains("with an empty disk", StringComparison.Ordinal)
            );
            return;
        }

        Assert.Equal(2, await IncrementAsync());
        await Eventually.TrueAsync("the loss is logged", () => service.Log.Contains("lost acknowledged writes", StringComparison.Ordinal));
        Assert.Matches("lockservice_commit_data_losses_total{.*} [1-9]", await service.Http.GetStringAsync("/metrics"));

        async Task<long> IncrementAsync()
        {
            SettledReply settled = await caller.SettleAsync(0, "/v1/counters/c/increment", new { }, $"{Guid.NewGuid()}", timeout.Token);
            return settled.Reply!.Number("value");
        }
    }
}
