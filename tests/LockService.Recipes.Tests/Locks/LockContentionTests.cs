using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Locks;

/// <summary>
/// Tests that <see cref="LockRecipe"/> keeps mutual exclusion and increasing tokens while many clients contend for one lock through several
/// instances.
/// </summary>
public sealed class LockContentionTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private TestInstances _instances = null!;

    public async ValueTask InitializeAsync() => _instances = await TestInstances.OnAsync(zooKeeper);

    public async ValueTask DisposeAsync() => await _instances.DisposeAsync();

    [Fact]
    public async Task Waiting_clients_hold_a_hot_lock_one_at_a_time()
    {
        const int clients = 20;
        const int cycles = 10;
        LockRecipe[] locks = [_instances.Start().Locks, _instances.Start().Locks];
        var witness = new ExclusionWitness();

        await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(async client =>
                {
                    for (int i = 0; i < cycles; i++)
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(
                            locks[client % 2]
                                .AcquireAsync(
                                    "hot",
                                    new AcquireOptions { Owner = $"client-{client}", Wait = TimeSpan.FromMinutes(2) },
                                    default
                                )
                        );
                        witness.Enter(grant.FencingToken);
                        witness.Leave();
                        Assert.True(await locks[(client + i) % 2].ReleaseAsync("hot", grant.LeaseId));
                    }
                })
        );

        Assert.Equal(clients * cycles, witness.Entered);
        Assert.Empty(await _instances.ReadHoldersAndWaitersAsync("hot"));
    }

    [Fact]
    public async Task Clients_that_retry_without_waiting_never_hold_the_lock_together()
    {
        const int clients = 16;
        const int cycles = 3;
        LockRecipe[] locks = [_instances.Start().Locks, _instances.Start().Locks];
        var witness = new ExclusionWitness();

        await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(async client =>
                {
                    int granted = 0;
                    while (granted < cycles)
                    {
                        AcquireResult result = await locks[client % 2]
                            .AcquireAsync("tried", new AcquireOptions { Owner = $"client-{client}" }, default);
                        if (result is AcquireResult.Granted { Grant: var grant })
                        {
                            witness.Enter(grant.FencingToken);
                            granted++;
                            witness.Leave();
                            Assert.True(await locks[client % 2].ReleaseAsync("tried", grant.LeaseId));
                        }
                    }
                })
        );

        Assert.Equal(clients * cycles, witness.Entered);
        await _instances.WaitForHoldersAndWaitersAsync("tried", 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Free_lock_is_never_reported_as_held(bool someWaitAndLeave) => TryRepeatedlyAsync(someWaitAndLeave, TimeSpan.Zero);

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_free_lock_is_never_reported_as_held_during_8_seconds_of_contention(bool someWaitAndLeave) =>
        TryRepeatedlyAsync(someWaitAndLeave, TimeSpan.FromSeconds(8));

    /// <summary>
    /// Lets clients try to acquire one lock in a loop, and checks that a try is rejected only if another client had the lock. Runs for at
    /// least the given time and at least 30 grants.
    /// </summary>
    private async Task TryRepeatedlyAsync(bool someWaitAndLeave, TimeSpan duration)
    {
        const int clients = 12;
        const int enough = 30;
        LockRecipe[] locks = [_instances.Start().Locks, _instances.Start().Locks, _instances.Start().Locks];
        var gate = new Lock();
        int holding = 0;
        int grants = 0;
        using var stop = new CancellationTokenSource(duration, TimeProvider.System);

        await Task.WhenAll(
            Enumerable
                .Range(0, clients)
                .Select(async client =>
                {
                    LockRecipe mine = locks[client % locks.Length];
                    bool waits = someWaitAndLeave && client % 4 == 0;
                    var options = new AcquireOptions
                    {
                        Owner = $"client-{client}",
                        Wait = waits ? TimeSpan.FromMilliseconds(5) : TimeSpan.Zero,
                    };
                    while (!stop.IsCancellationRequested || Volatile.Read(ref grants) < enough)
                    {
                        bool wasFree;
                        int grantsBefore;
                        lock (gate)
                        {
                            (wasFree, grantsBefore) = (holding == 0, grants);
                        }

                        AcquireResult result = await mine.AcquireAsync("tried", options, default);
                        if (result is AcquireResult.Granted { Grant: var grant })
                        {
                            lock (gate)
                            {
                                holding++;
                                grants++;
                            }

                            Assert.True(await mine.ReleaseAsync("tried", grant.LeaseId));
                            lock (gate)
                            {
                                holding--;
                            }
                        }
                        else if (!waits)
                        {
                            // A rejection is valid only if another client held the lock or was granted it during this call. The response to
                            // that grant may still be in flight, so wait for it.
                            await Eventually.TrueAsync("a client was granted the lock that was reported as held", () =>
                            {
                                lock (gate)
                                {
                                    return !wasFree || grants > grantsBefore;
                                }
                            });
                        }
                    }
                })
        );
    }

    [Fact]
    public async Task Readers_and_writers_never_hold_a_lock_together()
    {
        LockRecipe[] locks = [_instances.Start().Locks, _instances.Start().Locks];
        var gate = new Lock();
        int readers = 0;
        int writers = 0;
        long lastWriterToken = 0;

        await Task.WhenAll(
            Enumerable
                .Range(0, 16)
                .Select(async client =>
                {
                    LockMode mode = client % 4 == 0 ? LockMode.Exclusive : LockMode.Shared;
                    for (int i = 0; i < 10; i++)
                    {
                        LeaseGrant grant = await TestInstances.GrantedAsync(
                            locks[client % 2]
                                .AcquireAsync(
                                    "mixed",
                                    new AcquireOptions
                                    {
                                        Owner = $"client-{client}",
                                        Mode = mode,
                                        Wait = TimeSpan.FromMinutes(2),
                                    },
                                    default
                                )
                        );
                        lock (gate)
                        {
                            readers += mode == LockMode.Shared ? 1 : 0;
                            writers += mode == LockMode.Exclusive ? 1 : 0;
                            Assert.True(writers == 0 || (writers == 1 && readers == 0), $"{writers} writers and {readers} readers");
                            Assert.True(grant.FencingToken > lastWriterToken, "a token does not rise over that of an earlier writer");
                            lastWriterToken = mode == LockMode.Exclusive ? grant.FencingToken : lastWriterToken;
                        }

                        await Task.Yield();
                        lock (gate)
                        {
                            readers -= mode == LockMode.Shared ? 1 : 0;
                            writers -= mode == LockMode.Exclusive ? 1 : 0;
                        }

                        Assert.True(await locks[(client + i) % 2].ReleaseAsync("mixed", grant.LeaseId));
                    }
                })
        );

        Assert.Empty(await _instances.ReadHoldersAndWaitersAsync("mixed"));
    }
}
