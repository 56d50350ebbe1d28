using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Waiting;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Waiting;

/// <summary>Tests how <see cref="AdmissionRules"/> decides requests for a lock whose waiters have reached their limit.</summary>
public sealed class AdmissionRulesTests
{
    /// <summary>
    /// The number of waiters with <see cref="s_largeMetadata"/> that fill a queue. JSON escapes each character to 6 bytes.
    /// </summary>
    private const int Capacity = (LeaseDocument.MaxBytes / 24_213) + 1;

    private static readonly Dictionary<string, string> s_largeMetadata = new() { ["note"] = new string('\u0001', 4000) };
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    [Fact]
    public Task Full_queue_rejects_another_at_every_instance_until_one_leaves() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            LeaseGrant held = await TestInstances.GrantedAsync(first.Locks.AcquireAsync("l", Options(0), default));
            _ = Enumerable.Range(1, Capacity).Select(number => first.Locks.AcquireAsync("l", Options(number), default)).ToList();
            await cluster.PassAsync(s_second);

            foreach (CoordinationInstance instance in (CoordinationInstance[])[first, second])
            {
                var rejection = await Assert.ThrowsAsync<TooManyWaitersException>(() =>
                    instance.Locks.AcquireAsync("l", Options(1001), default)
                );
                Assert.Contains("lock 'l'", rejection.Message, StringComparison.Ordinal);
            }

            Assert.Equal(Capacity, (await cluster.Observer.QueueAsync("l")).Waiters.Length);
            await first.Locks.ReleaseAsync("l", held.LeaseId);
            _ = second.Locks.AcquireAsync("l", Options(1001), default);
            await cluster.PassAsync(s_second);
            Assert.Equal("1001", (await cluster.Observer.QueueAsync("l")).Waiters[^1].Lease.Owner);
        });

    [Fact]
    public Task Request_that_does_not_wait_gets_a_held_result_from_a_full_queue() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            await FillAsync(cluster, instance, Capacity);

            AcquireResult result = await instance.Locks.AcquireAsync("l", Options(1000) with { Wait = TimeSpan.Zero }, default);

            Assert.Equal(Capacity, Assert.IsType<AcquireResult.Held>(result).State.QueueLength);
        });

    [Fact]
    public Task Retry_keeps_its_position_in_a_full_queue_even_if_the_first_attempt_is_still_waiting() =>
        Scenario.RunAsync(async cluster =>
        {
            (CoordinationInstance first, CoordinationInstance second) = (cluster.Start(), cluster.Start());
            static AcquireOptions Keyed() => Options(1000) with { Key = new KeyedRequest("test", "key", new byte[32]) };
            LeaseGrant held = await TestInstances.GrantedAsync(second.Locks.AcquireAsync("l", Options(0), default));
            using var connection = new CancellationTokenSource();
            _ = first.Locks.AcquireAsync("l", Keyed(), connection.Token);
            await cluster.PassAsync(s_second);
            _ = Enumerable.Range(1, Capacity - 1).Select(number => second.Locks.AcquireAsync("l", Options(number), default)).ToList();
            await cluster.PassAsync(s_second);
            await Assert.ThrowsAsync<TooManyWaitersException>(() => second.Locks.AcquireAsync("l", Options(999), default));

            Task<AcquireResult> retry = second.Locks.AcquireAsync("l", Keyed(), default);
            await cluster.PassAsync(s_second);
            await connection.CancelAsync();
            await cluster.PassAsync(15 * s_second);
            await second.Locks.ReleaseAsync("l", held.LeaseId);
            await cluster.PassAsync(s_second);

            Assert.Equal("1000", Assert.Single((await cluster.Observer.QueueAsync("l")).Holders).Owner);
            Assert.IsType<AcquireResult.Granted>(await retry);
        });

    private static async Task FillAsync(VirtualCluster cluster, CoordinationInstance instance, int waiters)
    {
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", Options(0), default));
        _ = Enumerable.Range(1, waiters).Select(number => instance.Locks.AcquireAsync("l", Options(number), default)).ToList();
        await cluster.PassAsync(s_second);
    }

    private static AcquireOptions Options(int number) =>
        new()
        {
            Owner = $"{number}",
            Metadata = s_largeMetadata,
            Wait = TimeSpan.FromMinutes(10),
            Ttl = TimeSpan.FromHours(1),
        };
}
