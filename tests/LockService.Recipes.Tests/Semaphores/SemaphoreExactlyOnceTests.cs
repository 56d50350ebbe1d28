using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Semaphores;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Semaphores;

/// <summary>
/// Tests that every kind of write of <see cref="SemaphoreRecipe"/> is applied exactly once when its request, reply or session is lost, and
/// that the limit is never exceeded.
/// </summary>
public abstract class SemaphoreExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    private const string Done = "done";
    private const string Unavailable = "unavailable";

    public enum Change
    {
        /// <summary>An acquire that creates the semaphore implicitly.</summary>
        FirstAcquire,

        /// <summary>An acquire on an explicitly set semaphore without holders.</summary>
        Acquire,

        /// <summary>An acquire on a semaphore that has other holders.</summary>
        AcquireBeside,
        KeyedAcquireBeside,
        Renewal,
        Release,

        /// <summary>A release with waiters on the same instance.</summary>
        HandOver,
        Setting,
        KeyedSetting,
        Removal,
        KeyedForcedRemoval,
    }

    public static TheoryData<Change> All => [.. Enum.GetValues<Change>()];

    [Theory]
    [MemberData(nameof(All))]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = TestKeys.Request("k", scope: "shard") },
                    default
                );
                Scene scene = await PrepareAsync(instance, elsewhere, change);

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Semaphores, change, scene.Held?.LeaseId);
                await lose(null);
                string response = await Eventually.CompletesAsync("the call completes", call);
                int served = 0;
                foreach (Task<string> waiter in scene.Waiters)
                {
                    string told = await Eventually.CompletesAsync("the waiter completes", waiter);
                    Assert.True(told == Done || loss.EndsSession(), told);
                    served += told == Done ? 1 : 0;
                }

                // A waiter can lose its queue position when its session expires, and then fails as unavailable.
                Assert.True(
                    response == Done
                        || (response == Unavailable && loss.EndsSession() && change is Change.AcquireBeside or Change.KeyedAcquireBeside),
                    response
                );
                await AssertStateAsync(elsewhere.Semaphores, change, response == Done, served);
            }
        );

    /// <summary>Both instances request two of the three permits, or both release the same lease.</summary>
    [Theory]
    [InlineData(Change.Acquire)]
    [InlineData(Change.Release)]
    public Task Only_one_of_two_competing_instances_succeeds_despite_a_loss(Change change) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance one = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
                await one.Counters.IncrementAsync("other", new IncrementOptions(), default);
                Scene scene = await PrepareAsync(one, two, change);
                Func<Task?, Task> lose = Losses.Arrange(one, loss);

                Task<string> first = CallAsync(one.Semaphores, change, scene.Held?.LeaseId, permits: 2);
                Task<string> second = CallAsync(two.Semaphores, change, scene.Held?.LeaseId, permits: 2);
                await lose(first);
                string[] responses = await Eventually.CompletesAsync("both calls complete", Task.WhenAll(first, second));

                Assert.True(
                    responses.Count(response => response == Done) == 1 || (responses.Contains(Unavailable) && loss.EndsSession()),
                    string.Join(", ", responses)
                );
                SemaphoreState state = (await two.Semaphores.GetAsync("s", default))!;
                Assert.Equal(change == Change.Release ? 0 : responses.Count(response => response == Done), state.Holders.Count);
            }
        );

    private static async Task<Scene> PrepareAsync(TestInstance instance, TestInstance elsewhere, Change change)
    {
        SemaphoreRecipe semaphores = elsewhere.Semaphores;
        if (change == Change.FirstAcquire)
        {
            // Create the parent znode first, so that the fault hits the acquire itself.
            await TestSemaphores.GrantedAsync(semaphores.AcquireAsync("before", TestSemaphores.Permits(limit: 1), default));
            return new Scene(null, []);
        }

        await semaphores.SetAsync("s", 3, StateCondition.None, null, default);
        await TestSemaphores.GrantedAsync(semaphores.AcquireAsync("before", TestSemaphores.Permits(limit: 1), default));
        if (change is Change.Acquire or Change.Setting or Change.KeyedSetting or Change.Removal)
        {
            return new Scene(null, []);
        }

        bool isHandOver = change is Change.HandOver;
        PermitGrant held = await TestSemaphores.GrantedAsync(
            semaphores.AcquireAsync("s", TestSemaphores.Permits(isHandOver ? 3 : 1), default)
        );
        Task<string>[] waiters = !isHandOver
            ? []
            :
            [
                .. Enumerable
                    .Range(0, 2)
                    .Select(_ =>
                        AskAsync(instance.Semaphores.AcquireAsync("s", TestSemaphores.Permits(wait: TimeSpan.FromMinutes(5)), default))
                    ),
            ];
        await Eventually.TrueAsync("they wait", async () => (await semaphores.GetAsync("s", default))!.QueueLength == waiters.Length);
        return new Scene(held, waiters);
    }

    private static async Task<string> CallAsync(SemaphoreRecipe semaphores, Change change, string? leaseId, int permits = 1)
    {
        KeyedRequest? key = change.ToString().StartsWith("Keyed", StringComparison.Ordinal) ? TestKeys.Request("k") : null;
        switch (change)
        {
            case Change.Renewal:
                return await semaphores.RenewAsync("s", leaseId!, null, default) is null ? "lost" : Done;
            case Change.Release or Change.HandOver:
                return await semaphores.ReleaseAsync("s", leaseId!) ? Done : "lost";
            case Change.Setting or Change.KeyedSetting:
                return await semaphores.SetAsync("s", 7, StateCondition.None, key, default) is null ? "refused" : Done;
            case Change.Removal or Change.KeyedForcedRemoval:
                ForceReleaseOptions? force = change == Change.Removal ? null : new ForceReleaseOptions { Caller = "me" };
                return await semaphores.RemoveAsync("s", force, StateCondition.None, key) == RemoveResult.Removed ? Done : "refused";
            default:
                PermitOptions options = TestSemaphores.Permits(permits, change == Change.FirstAcquire ? 3 : null) with { Key = key };
                return await AskAsync(semaphores.AcquireAsync("s", options, default));
        }
    }

    private static async Task<string> AskAsync(Task<PermitResult> acquiring)
    {
        try
        {
            return await acquiring is PermitResult.Granted ? Done : "refused";
        }
        catch (StoreUnavailableException)
        {
            return Unavailable;
        }
    }

    private static async Task AssertStateAsync(SemaphoreRecipe semaphores, Change change, bool isDone, int served)
    {
        // A waiter whose session expired is removed in the background.
        await Eventually.TrueAsync("nobody waits", async () => await semaphores.GetAsync("s", default) is not { QueueLength: > 0 });
        SemaphoreState? state = await semaphores.GetAsync("s", default);
        int holders = change switch
        {
            Change.AcquireBeside or Change.KeyedAcquireBeside => isDone ? 2 : 1,
            Change.HandOver => served,
            Change.Release or Change.Setting or Change.KeyedSetting or Change.Removal or Change.KeyedForcedRemoval => 0,
            _ => 1,
        };
        Assert.Equal(holders, state?.Holders.Count ?? 0);
        Assert.Equal(change is Change.Removal or Change.KeyedForcedRemoval, state is null);
        Assert.Equal(change is Change.Setting or Change.KeyedSetting ? 7 : 3, state?.Limit ?? 3);
        Assert.Equal(state?.Limit ?? 0, (state?.Available ?? 0) + holders);
    }

    /// <param name="Held">The lease that was granted during the setup.</param>
    /// <param name="Waiters">The requests that wait for its release.</param>
    private sealed record Scene(PermitGrant? Held, IReadOnlyList<Task<string>> Waiters);

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : SemaphoreExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : SemaphoreExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);
}
