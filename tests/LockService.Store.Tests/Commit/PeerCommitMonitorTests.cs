using LockService.Recipes;
using LockService.Simulation.Scenarios;
using LockService.Store.Commit;
using Xunit;

namespace LockService.Store.Tests.Commit;

/// <summary>Tests which commits <see cref="PeerCommitMonitor"/> notices.</summary>
public sealed class PeerCommitMonitorTests
{
    [Fact]
    public Task State_changes_when_another_instance_commits_with_an_existing_sequence_znode() =>
        Scenario.RunAsync(async cluster =>
        {
            await using CoordinationInstance instance = cluster.StartWithoutSweeps();
            await using CoordinationInstance other = cluster.StartWithoutSweeps();
            PeerCommitMonitor peers = instance.Get<PeerCommitMonitor>();
            Assert.True((await other.Get<CommitPipelines>().CommitAsync(TestWrites.Creation("/a"), default)).Committed);
            PeerCommitState before = await peers.ReadAsync(default);

            Assert.True((await other.Get<CommitPipelines>().CommitAsync(TestWrites.Creation("/b"), default)).Committed);

            Assert.NotEqual(before, await peers.ReadAsync(default));
        });
}
