using System.Net;
using LockService.Testing;
using LockService.Testing.Histories;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>
/// Records what many clients of three instances see, and checks that history against every lock guarantee. <c>LOCKSERVICE_SEED</c> repeats
/// the random choices of an earlier run.
/// </summary>
[Trait("Category", "Integration")]
public sealed class LockHistoryTests(ITestOutputHelper output) : ClusterTests(3, "--LockService:StoreDeadlineMs=10000")
{
    private const string Parent = "/lockservice/locks";

    /// <summary>
    /// A lease that expires later than this is reported but does not fail the test, because a loaded machine cannot meet the bound. The
    /// simulation enforces it.
    /// </summary>
    private static readonly TimeSpan s_promisedOvershoot = TimeSpan.FromSeconds(1);

    [Fact]
    public Task No_lock_guarantee_is_violated_with_a_mix_of_client_behaviors() => RunAndCheckAsync(operations: 4_000);

    [Fact]
    [Trait("Category", "Long")]
    public Task No_lock_guarantee_is_violated_in_100_000_operations() => RunAndCheckAsync(operations: 100_000);

    private async Task RunAndCheckAsync(int operations)
    {
        int seed = Seeds.Draw(output.WriteLine);
        var history = new LockHistory();
        var caller = new ServiceCaller(Cluster.Clients);
        var workload = new LockWorkload(caller, history, new LockLoad(), seed);

        await workload.RunAsync(operations);
        output.WriteLine($"{history.Operations.Count} operations in {history.Now.TotalSeconds:F1} s: {Counts(history)}");
        await Eventually.TrueAsync("all locks are free and have no waiters", () => AllAreFreeAsync(workload), TimeSpan.FromMinutes(1));

        IReadOnlyList<LoggedTransaction> log = ((ZooKeeperServer)Cluster.ZooKeeper).ReadTransactions();
        CheckReport[] reports = Check(history, log);
        Assert.All(reports, report => output.WriteLine(report.ToString()));
        Assert.All(LeaseChecker.Check(history, s_promisedOvershoot).Violations, output.WriteLine);
        Assert.All(reports, report => Assert.Empty(report.Violations));
        Assert.Empty(caller.Unexpected);
        Assert.Empty(workload.Lost);
        // Negative controls: without fencing, late clients do cause lost updates, and the checkers do detect a corrupted history.
        Assert.NotEmpty(workload.LostWithoutFence);
        Assert.All(Check(Distorted(history), log), report => Assert.NotEmpty(report.Violations));
    }

    private protected override async Task<TestServer> StartZooKeeperAsync() => await ZooKeeperServer.StartNewAsync();

    private static CheckReport[] Check(LockHistory history, IReadOnlyList<LoggedTransaction> log) =>
        [
            ExclusionChecker.Check(history),
            TokenChecker.Check(history),
            LeaseChecker.Check(history, TimeSpan.MaxValue),
            FifoChecker.Check(history),
            LockLogChecker.Check(log, Parent, history),
        ];

    /// <summary>Corrupts the history by putting the first fencing tokens in the wrong order.</summary>
    private static LockHistory Distorted(LockHistory history)
    {
        long most = history.Operations.Max(operation => operation.Token) + 1;
        var distorted = new LockHistory();
        foreach (LockOperation operation in history.Operations)
        {
            distorted.Add(operation with { Token = operation.Token == 0 ? 0 : most - operation.Token, Waited = operation.Waited * 2 });
        }

        foreach (QueueSighting sighting in history.Sightings)
        {
            distorted.Add(sighting);
        }

        return distorted;
    }

    private static string Counts(LockHistory history) =>
        string.Join(
            ", ",
            history
                .Operations.GroupBy(operation => (operation.Call, operation.Status))
                .OrderBy(same => same.Key)
                .Select(same => $"{same.Key.Call} {same.Key.Status} {same.Count()}x")
        );

    private async Task<bool> AllAreFreeAsync(LockWorkload workload)
    {
        foreach (string name in workload.Names)
        {
            Response state = await Cluster.One.GetAsync($"/v1/locks/{name}");
            if (state.Status != HttpStatusCode.OK || (bool)state.Json["held"]! || state.Number("queueLength") > 0)
            {
                return false;
            }
        }

        return true;
    }
}
