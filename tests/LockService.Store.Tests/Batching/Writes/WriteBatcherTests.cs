using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Batching.Writes;
using Xunit;

namespace LockService.Store.Tests.Batching.Writes;

/// <summary>Tests that the requests that share a write of a <see cref="WriteBatcher{T}"/> keep their own deadlines.</summary>
public sealed class WriteBatcherTests
{
    /// <summary>
    /// The deadline is 2.5 s and the stall lasts 3.5 s. The first request blocks the writer until its deadline, so the old and the young
    /// request are batched. Only the young request's deadline is after the stall. Real timers often fire a few milliseconds early.
    /// </summary>
    [Theory]
    [InlineData("increment", 0)]
    [InlineData("enqueue", 0)]
    [InlineData("acquire", 0)]
    [InlineData("increment", 3)]
    [InlineData("enqueue", 3)]
    [InlineData("acquire", 3)]
    public Task Young_request_succeeds_after_a_stall_that_times_out_an_old_request_in_its_batch(string call, int timersEarlyMs) =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            var clock = new FaultyClock(cluster.Clock) { TimersEarlyBy = TimeSpan.FromMilliseconds(timersEarlyMs) };
            await using var instance = new CoordinationInstance(cluster.Options(network), clock, cluster.NewLogs());
            await CallAsync();
            network.Stall(TimeSpan.FromSeconds(3.5));

            Task first = CallAsync();
            await cluster.PassAsync(TimeSpan.FromSeconds(0.2));
            Task old = CallAsync();
            await cluster.PassAsync(TimeSpan.FromSeconds(2));
            Task young = CallAsync();

            await Assert.ThrowsAnyAsync<CoordinationException>(() => first);
            await Assert.ThrowsAsync<StoreUnavailableException>(() => old);
            await young;

            Task CallAsync() =>
                call switch
                {
                    "increment" => instance.Counters.IncrementAsync("c", new IncrementOptions(), default),
                    "enqueue" => instance.Queues.EnqueueAsync("q", [new NewMessage("{}"u8.ToArray())], null, default),
                    _ => TestInstances.GrantedAsync(
                        instance.Locks.AcquireAsync("l", new AcquireOptions { Owner = "me", Mode = LockMode.Shared }, default)
                    ),
                };
        });

    [Fact]
    public Task Young_request_succeeds_after_a_timeout_at_the_deadline_of_a_cancelled_request() =>
        Scenario.RunAsync(async cluster =>
        {
            var batcher = new StalledBatcher(cluster.Clock, stallEnd: Deadline.After(TimeSpan.FromSeconds(2), cluster.Clock));
            var old = new Request(Deadline.After(TimeSpan.FromSeconds(1), cluster.Clock));
            var young = new Request(Deadline.After(TimeSpan.FromSeconds(3), cluster.Clock));
            using var leaving = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), cluster.Clock);
            using (batcher.RequestExclusiveAccess())
            {
                batcher.Add(old);
                batcher.Add(young);
            }

            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => old.WaitAsync(leaving.Token));
            Assert.True(await young.Task);
        });

    /// <summary>A request that has first looked up its idempotency key joins a batch behind younger requests.</summary>
    [Fact]
    public void Attempt_times_out_at_the_earliest_deadline_wherever_its_request_is_in_the_batch()
    {
        List<Request> batch = [new(new Deadline(2)), new(new Deadline(1))];

        Assert.Equal(new Deadline(1), batch.FirstDeadline());
    }

    private sealed class Request(Deadline deadline) : WriteRequest<bool>(deadline, record: null);

    /// <summary>Like the real writers, it removes completed requests during an attempt, and keeps the attempt's deadline.</summary>
    private sealed class StalledBatcher(TimeProvider clock, Deadline stallEnd)
        : WriteBatcher<Request>(FakeLogs.UnloggedWork, capacity: 2, clock)
    {
        protected override int CountFitting(IEnumerable<Request> waiting) => waiting.Count();

        protected override async Task WriteBatchAsync()
        {
            Deadline deadline = CurrentBatch.FirstDeadline();
            await Task.Delay(TimeSpan.FromSeconds(0.2), Clock);
            CurrentBatch.PruneToPending(Clock);
            if (deadline.Timestamp < stallEnd.Timestamp)
            {
                await Task.Delay(deadline.Remaining(Clock), Clock);
                throw new StoreUnavailableException("The store did not respond in time.");
            }

            await Task.Delay(stallEnd.Remaining(Clock), Clock);
            CurrentBatch.ForEach(request => request.TrySetResult(true));
        }
    }
}
