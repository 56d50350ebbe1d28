using LockService.Recipes.Leases;
using LockService.Recipes.Locks;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Requests;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Recipes.Tests.Locks;

/// <summary>
/// Tests that every kind of write of <see cref="LockRecipe"/> is applied exactly once when its request, reply or session is lost.
/// </summary>
/// <remarks>Afterwards the lock has no waiters and at most one holder, which is the client that received a grant.</remarks>
public abstract class LockExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    private const string Directory = "/lockservice/locks/l";
    private const string Unavailable = "unavailable";

    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromMinutes(10) };

    public enum Change
    {
        /// <summary>An acquire of a lock that this instance has never used.</summary>
        FirstAcquire,

        /// <summary>An acquire of a lock that this instance has just released.</summary>
        Acquire,
        KeyedAcquire,

        Renewal,
        Release,

        /// <summary>A release with a waiter on the same instance.</summary>
        HandOver,
        HandOverToKeyedWaiter,
    }

    public static TheoryData<Change> All => [.. Enum.GetValues<Change>()];

    [Theory]
    [MemberData(nameof(All))]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await HappensOnceAsync(instance, change, loss, () => Losses.Arrange(instance, loss));
            }
        );

    [Theory]
    [MemberData(nameof(All))]
    public Task Concurrent_writes_of_two_instances_are_each_applied_exactly_once_despite_a_loss(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance one = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
                Scene scene = await PrepareAsync(one, change);
                await two.CommitAsync(new AtomicWrite("/").Check("/", -1));
                Func<Task?, Task> lose = Losses.Arrange(one, loss);

                Task<string> first = CallAsync(one, change, scene);
                Task<string> second = CallAsync(two, change, scene);
                await lose(first);
                string[] responses = await Eventually.CompletesAsync("the calls complete", Task.WhenAll(first, second));
                string? waiter = scene.Waiter is null ? null : await Eventually.CompletesAsync("the waiter completes", scene.Waiter);

                AssertTwoResponses(change, scene, responses);
                if (waiter is not null)
                {
                    Assert.True(IsGrant(waiter) || (waiter == Unavailable && loss.EndsSession()), waiter);
                }

                await AssertHeldAsync(one, [.. responses, waiter]);
                await AssertRenewedAsync(one, change, scene, times: 2);
            }
        );

    private static async Task HappensOnceAsync(TestInstance instance, Change change, Loss loss, Func<Func<Task?, Task>> arrange)
    {
        Scene scene = await PrepareAsync(instance, change);
        Func<Task?, Task> lose = arrange();

        Task<string> call = CallAsync(instance, change, scene);
        await lose(null);
        string response = await Eventually.CompletesAsync("the call completes", call);
        string? waiter = scene.Waiter is null ? null : await Eventually.CompletesAsync("the waiter completes", scene.Waiter);

        await instance.Direct.SyncAsync("/");
        switch (change)
        {
            case Change.HandOver or Change.HandOverToKeyedWaiter:
                Assert.Equal("released", response);
                Assert.True(IsGrant(waiter!), waiter);
                break;
            case Change.Release:
                Assert.Equal("released", response);
                break;
            default:
                Assert.True(IsGrant(response), response);
                break;
        }

        await AssertHeldAsync(instance, [response, waiter]);
        await AssertRenewedAsync(instance, change, scene, times: 1);
        if (IsKeyed(change))
        {
            await AssertRepeatedAsync(instance, change, scene, response);
        }
    }

    /// <summary>Creates the state that the write needs, so that the fault hits the write under test.</summary>
    private static async Task<Scene> PrepareAsync(TestInstance instance, Change change)
    {
        await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("other", s_try, CancellationToken.None));
        if (change == Change.FirstAcquire)
        {
            return new Scene(null, null);
        }

        LeaseGrant held = await TestInstances.GrantedAsync(instance.Locks.AcquireAsync("l", s_try, CancellationToken.None));
        var scene = new Scene(held, null, (await instance.Direct.HolderAsync("l")).Version);
        switch (change)
        {
            case Change.Acquire or Change.KeyedAcquire:
                await instance.Locks.ReleaseAsync("l", held.LeaseId);
                return scene;
            case Change.HandOver or Change.HandOverToKeyedWaiter:
                return scene with { Waiter = await WaitAsync(instance, change, "k") };
            default:
                return scene;
        }
    }

    /// <summary>Starts a waiting acquire, and returns it once it is in the queue.</summary>
    private static async Task<Task<string>> WaitAsync(TestInstance instance, Change change, string key)
    {
        AcquireOptions options = s_try with
        {
            Wait = TimeSpan.FromMinutes(5),
            Key = change == Change.HandOverToKeyedWaiter ? Key(key + " of the waiter") : null,
        };
        Task<string> waiter = GrantAsync(instance.Locks.AcquireAsync("l", options, CancellationToken.None));
        await instance.Direct.WaitForHoldersAndWaitersAsync("l", 2);
        return waiter;
    }

    private static async Task<string> CallAsync(TestInstance instance, Change change, Scene scene)
    {
        KeyedRequest key = Key("k");
        switch (change)
        {
            case Change.FirstAcquire or Change.Acquire:
                return await GrantAsync(instance.Locks.AcquireAsync("l", s_try, CancellationToken.None));
            case Change.KeyedAcquire:
                return await GrantAsync(instance.Locks.AcquireAsync("l", s_try with { Key = key }, CancellationToken.None));
            case Change.Renewal:
                return Shown(await instance.Locks.RenewAsync("l", scene.Held!.LeaseId, null, CancellationToken.None));
            default:
                return await instance.Locks.ReleaseAsync("l", scene.Held!.LeaseId) ? "released" : "lost";
        }
    }

    private static void AssertTwoResponses(Change change, Scene scene, string[] responses)
    {
        switch (change)
        {
            case Change.FirstAcquire or Change.Acquire:
                Assert.Single(responses, IsGrant);
                Assert.Single(responses, "held");
                break;
            case Change.KeyedAcquire:
                Assert.True(IsGrant(responses[0]), responses[0]);
                Assert.Equal(responses[0], responses[1]);
                break;
            case Change.Renewal:
                Assert.All(responses, response => Assert.Equal(Shown(scene.Held), response));
                break;
            case Change.Release or Change.HandOver or Change.HandOverToKeyedWaiter:
                Assert.Equal(["lost", "released"], responses.Order());
                break;
            default:
                Assert.True(IsGrant(responses[0]) || responses[0] == Unavailable, responses[0]);
                break;
        }
    }

    /// <summary>
    /// Asserts that the stored state matches the responses: the granted client is the only holder, and there are no waiters.
    /// </summary>
    private static async Task AssertHeldAsync(TestInstance instance, string?[] responses)
    {
        // A waiter whose session expired is removed in the background.
        await Eventually.TrueAsync("nobody waits", async () => (await instance.Direct.QueueAsync("l")).Waiters.Length == 0);
        var holders = new List<string>();
        foreach (string contender in await instance.Direct.ReadHoldersAndWaitersAsync("l"))
        {
            Stat holder = (await instance.Direct.ExistsAsync($"{Directory}/{contender}"))!.Value;
            Assert.Equal(0, holder.EphemeralOwner);
            holders.Add($"{LeaseIds.Of("l", contender)} {holder.CreatedZxid}");
        }

        Assert.True(holders.Count <= 1, "There is more than one holder.");
        Assert.Equal(responses.Where(response => response is not null && IsGrant(response)).Distinct(), holders);
        LeaseResourceState state = await instance.Locks.GetAsync("l", CancellationToken.None);
        Assert.Equal(holders.Count, state.Holders.Count);
        Assert.Equal(0, state.QueueLength);
    }

    /// <summary>Asserts that the lease's znode was written exactly once per renewal.</summary>
    private static async Task AssertRenewedAsync(TestInstance instance, Change change, Scene scene, int times)
    {
        if (change is Change.Renewal)
        {
            Assert.Equal(scene.Version + times, (await instance.Direct.HolderAsync("l")).Version);
        }
    }

    /// <summary>Asserts that a retry returns the same result, or is executed if the first attempt was not applied.</summary>
    private static async Task AssertRepeatedAsync(TestInstance instance, Change change, Scene scene, string response)
    {
        string again = await Eventually.CompletesAsync("the retry completes", CallAsync(instance, change, scene));
        if (response == Unavailable)
        {
            Assert.True(IsGrant(again), again);
            await AssertHeldAsync(instance, [again]);
        }
        else
        {
            Assert.Equal(response, again);
        }
    }

    private static async Task<string> GrantAsync(Task<AcquireResult> acquiring)
    {
        try
        {
            return await acquiring is AcquireResult.Granted { Grant: { } grant } ? Shown(grant) : "held";
        }
        catch (StoreUnavailableException)
        {
            return Unavailable;
        }
    }

    private static string Shown(LeaseGrant? grant) => grant is null ? "lost" : $"{grant.LeaseId} {grant.FencingToken}";

    private static bool IsGrant(string response) => response.Contains(".l ", StringComparison.Ordinal);

    private static bool IsKeyed(Change change) => change.ToString().StartsWith("Keyed", StringComparison.Ordinal);

    private static KeyedRequest Key(string key) => TestKeys.Request(key, scope: "of this test");

    /// <summary>The state before the write under test.</summary>
    /// <param name="Held">The lease that was granted during the setup.</param>
    /// <param name="Waiter">The request that waits for its release.</param>
    /// <param name="Version">The version of the lease's znode. It is not 0 after a slow acquire, which renews its lease.</param>
    private sealed record Scene(LeaseGrant? Held, Task<string>? Waiter, int Version = 0);

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : LockExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : LockExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);

    [Collection(nameof(SharedEnsemble))]
    [Trait("Category", "Integration")]
    public sealed class OnEnsemble(EnsembleFixture fixture)
    {
        /// <summary>
        /// Covers a lost request and a lost reply, after which the session moves to another server. Waiters keep their positions.
        /// </summary>
        [Fact]
        public Task Write_is_applied_exactly_once_when_the_session_moves_to_another_server() =>
            Losses.OfAMovedSessionAsync<Change>(fixture.Ensemble, HappensOnceAsync);
    }
}
