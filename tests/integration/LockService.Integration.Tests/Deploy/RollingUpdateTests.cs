using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Replaces instances and ZooKeeper servers one at a time while clients increment, renew, contend for a lock and wait.</summary>
[Trait("Category", "Deploy")]
public sealed class RollingUpdateTests : IAsyncLifetime
{
    private const int Waiters = 6;

    private readonly ExclusionWitness _witness = new();
    private ZooKeeperEnsemble _ensemble = null!;
    private BalancedCluster _cluster = null!;
    private RetryingCaller _prompt = null!;
    private RetryingCaller _waiting = null!;
    private int _increments;

    public async ValueTask InitializeAsync()
    {
        _ensemble = await ZooKeeperEnsemble.StartNewAsync(new ZooKeeperServerOptions().WithShippedTimeouts());
        _cluster = new BalancedCluster(_ensemble);
        _prompt = new RetryingCaller(_cluster.Address);
        _waiting = new RetryingCaller(_cluster.Address);
    }

    public async ValueTask DisposeAsync()
    {
        _prompt.Dispose();
        _waiting.Dispose();
        await _cluster.DisposeAsync();
        await _ensemble.DisposeAsync();
    }

    [Fact]
    public async Task Ten_rounds_lose_no_request_no_lease_and_no_queue_position()
    {
        await _cluster.StartAsync(ServiceProcess.Executable);
        for (int round = 0; round < 10; round++)
        {
            JsonNode held = await _prompt.PostAsync("locks/queue/acquire", new { ttlMs = 600_000 });
            List<Task<long>> waiters = await QueueUpAsync();
            int before = _prompt.Failures.Count;

            await UnderLoadAsync(() => ReplaceInstancesAsync(ServiceProcess.Executable));
            Assert.True(
                _prompt.Failures.Count == before,
                $"Requests that did not wait have failed:\n{string.Join('\n', _prompt.Failures.Skip(before))}"
            );
            await UnderLoadAsync(_cluster.RestartZooKeepersAsync);

            await QueueHasAsync(Waiters);
            await ReleaseAsync("queue", held);
            long[] tokens = await Eventually.CompletesAsync("all waiters are served", Task.WhenAll(waiters));
            Assert.Equal(tokens.Order(), tokens);
        }

        Report("ten rolling updates");
    }

    [Fact]
    public async Task The_previous_release_serves_beside_this_one_during_an_update_and_a_rollback()
    {
        string revision = Environment.GetEnvironmentVariable("LOCKSERVICE_PREVIOUS") ?? "";
        string previous = Repository.File("artifacts/previous/LockService.Api");
        await Shell.RunAsync("previous.sh", revision);
        await _cluster.StartAsync(previous);

        await UnderLoadAsync(async () =>
        {
            await ReplaceInstancesAsync(ServiceProcess.Executable);
            await ReplaceInstancesAsync(previous);
        });

        Report($"the update from {revision} and back");
    }

    private async Task ReplaceInstancesAsync(string executable)
    {
        for (int i = 0; i < 3; i++)
        {
            await _cluster.ReplaceInstanceAsync(i, executable);
            int before = _witness.Entered;
            await Eventually.TrueAsync("the lock has changed hands ten more times", () => _witness.Entered > before + 10);
        }
    }

    private async Task UnderLoadAsync(Func<Task> update)
    {
        JsonNode lease = await _prompt.PostAsync("locks/kept/acquire", new { ttlMs = 15_000 });
        Task RenewAsync() => _prompt.PostAsync("locks/kept/renew", new { leaseId = (string?)lease["leaseId"] });
        Func<Task>[] callers = [RenewAsync, CountAsync, CountAsync, CountAsync, PassMessageAsync, ContendAsync, ContendAsync, ContendAsync];
        Task updating = update();
        Task load = Task.WhenAll(
            callers.Select(async call =>
            {
                while (!updating.IsCompleted)
                {
                    await call();
                    await Task.Delay(TimeSpan.FromMilliseconds(100), TimeProvider.System);
                }
            })
        );
        await Task.WhenAll(load, updating);

        await RenewAsync();
        await ReleaseAsync("kept", lease);
        Assert.Equal(_increments, (int)(await _prompt.GetAsync("counters/calls"))["value"]!);
    }

    private async Task CountAsync()
    {
        await _prompt.PostAsync("counters/calls/increment", new { });
        Interlocked.Increment(ref _increments);
    }

    private async Task PassMessageAsync()
    {
        string body = $"{Guid.NewGuid()}";
        await _prompt.PostAsync("queues/jobs/enqueue", new { body });
        JsonNode message = Assert.Single(
            (await _waiting.PostAsync("queues/jobs/dequeue", new { max = 10, waitMs = 60_000 }))["messages"]!.AsArray()
        )!;
        Assert.Equal(body, (string?)message["body"]);
        await _prompt.PostAsync("queues/jobs/ack", new { leaseIds = new[] { (string?)message["leaseId"] } });
    }

    private async Task ContendAsync()
    {
        JsonNode lease = await _waiting.PostAsync("locks/busy/acquire", new { waitMs = 600_000 });
        _witness.Enter((long)lease["fencingToken"]!);
        await CountAsync();
        _witness.Leave();
        await ReleaseAsync("busy", lease);
    }

    /// <returns>The waiters' fencing tokens, in arrival order.</returns>
    private async Task<List<Task<long>>> QueueUpAsync()
    {
        List<Task<long>> waiters = [];
        while (waiters.Count < Waiters)
        {
            waiters.Add(WaitAsync());
            await QueueHasAsync(waiters.Count);
        }

        return waiters;

        async Task<long> WaitAsync()
        {
            JsonNode lease = await _waiting.PostAsync("locks/queue/acquire", new { waitMs = 600_000 });
            await ReleaseAsync("queue", lease);
            return (long)lease["fencingToken"]!;
        }
    }

    private Task QueueHasAsync(int waiters) =>
        Eventually.TrueAsync($"{waiters} clients wait", async () =>
            (int)(await _prompt.GetAsync("locks/queue"))["queueLength"]! == waiters
        );

    private Task<JsonNode> ReleaseAsync(string name, JsonNode lease) =>
        _prompt.PostAsync($"locks/{name}/release", new { leaseId = (string?)lease["leaseId"] });

    private void Report(string what) =>
        Shell.Report(
            $"Figure: {_prompt.Succeeded + _waiting.Succeeded} requests during {what}, none lost. Retries: {_waiting.Failures.Count} of requests that wait, {_prompt.Failures.Count} of others."
        );
}
