using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using Xunit;

namespace LockService.Verification.Tests.Faults.Directed;

/// <summary>Runs <see cref="FrozenInstance"/> with a freeze that only just outlasts the session.</summary>
[Trait("Category", "Integration")]
public sealed class FrozenInstanceTests
{
    [Fact]
    public async Task Instance_that_was_frozen_beyond_its_session_does_not_overwrite_a_recreated_counter()
    {
        IReadOnlyList<string> violations = await RunAsync(ServiceProcess.Executable);

        Assert.True(violations.Count == 0, string.Join('\n', violations));
    }

    /// <summary>Runs the test against a build of the service, and returns the violations.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(string executable)
    {
        await using FaultCluster cluster = await FaultCluster.StartAsync(executable, beginsCalm: true, instances: 1);
        FrozenInstance scenario = await FrozenInstance.StartAsync(cluster, new Requests(cluster.Instances));
        FrozenInstance.Result? result = null;
        await Eventually.TrueAsync(
            "the instance is frozen with a reply in flight",
            async () => (result = await scenario.TryAsync($"{Guid.NewGuid():N}", TimeSpan.Zero, CancellationToken.None)) is not null,
            TimeSpan.FromMinutes(2)
        );
        return result!.Violation is { } violation ? [violation, .. cluster.Bugs] : [.. cluster.Bugs];
    }
}
