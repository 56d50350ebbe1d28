using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Every change of a semaphore happens once, whatever becomes of its transaction on the way, and never more permits are out than there are.</summary>
public sealed class EverySemaphoreUnitTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    private const string Done = "done";
    private const string Unavailable = "unavailable";

    public enum Change
    {
        /// <summary>Of a semaphore that nobody has set.</summary>
        FirstAcquire,

        /// <summary>Of one that somebody has set, and nobody uses.</summary>
        Acquire,

        /// <summary>Of one that others use: through the queue.</summary>
        AcquireBeside,
        KeyedAcquireBeside,
        AcquireMembers,
        Renewal,
        Release,

        /// <summary>A release with waiters in the same instance.</summary>
        HandOver,
        HandOverOfMembers,
        Setting,
        KeyedSetting,
        Removal,
        KeyedForcedRemoval,
    }

    public static TheoryData<Change> All => [.. Enum.GetValues<Change>()];

    [Theory]
    [MemberData(nameof(All))]
    public Task It_happens_once(Change change) =>
        Losses.OfEveryKindAsync(
            async (loss, markerVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, markerVersions: markerVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = IdempotentRequestsTests.Request("k", scope: "shard") },
                    default
                );
                Scene scene = await PrepareAsync(instance, elsewhere, change);

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<string> call = CallAsync(instance.Semaphores, change, scene.Held?.LeaseId);
                await lose(null);
                string answer = await Eventually.CompletesAsync("the call is answered", call);
                int served = 0;
                foreach (Task<string> waiter in scene.Waiters)
                {
                    string told = await Eventually.CompletesAsync("the waiter is answered", waiter);
                    Assert.True(told == Done || loss.EndsSession(), told);
                    served += told == Done ? 1 : 0;
                }

                // A waiter's node ends with its session: whoever was not granted before is told so, and may ask again.
                Assert.True(
                    answer == Done
                        || (answer == Unavailable && loss.EndsSession() && change is Change.AcquireBeside or Change.KeyedAcquireBeside),
                    answer
                );
                await AssertStateAsync(elsewhere.Semaphores, change, answer == Done, served);
            }
        );

    /// <summary>Both take what there is one of, or give back the same: one does it.</summary>
    [Theory]
    [InlineData(Change.Acquire)]
    [InlineData(Change.AcquireMembers)]
    [InlineData(Change.Release)]
    public Task Of_two_instances_one_does_it(Change change) =>
        Losses.OfEveryKindAsync(
            async (loss, markerVersions) =>
            {
                await using TestInstance one = await TestInstance.StartAsync(zookeeper, markerVersions: markerVersions);
                await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
                await one.Counters.IncrementAsync("other", new IncrementOptions(), default);
                Scene scene = await PrepareAsync(one, two, change);
                Func<Task?, Task> lose = Losses.Arrange(one, loss);

                Task<string> first = CallAsync(one.Semaphores, change, scene.Held?.LeaseId, permits: 2);
                Task<string> second = CallAsync(two.Semaphores, change, scene.Held?.LeaseId, permits: 2);
                await lose(first);
                string[] answers = await Eventually.CompletesAsync("both are answered", Task.WhenAll(first, second));

                Assert.True(
                    answers.Count(answer => answer == Done) == 1 || (answers.Contains(Unavailable) && loss.EndsSession()),
                    string.Join(", ", answers)
                );
                SemaphoreState state = (await two.Semaphores.GetAsync("s", default))!;
                Assert.Equal(change == Change.Release ? 0 : answers.Count(answer => answer == Done), state.Holders.Count);
            }
        );

    private static async Task<Scene> PrepareAsync(TestInstance instance, TestInstance elsewhere, Change change)
    {
        Semaphores semaphores = elsewhere.Semaphores;
        if (change == Change.FirstAcquire)
        {
            // What is above must be there: it is made apart.
            await SemaphoreTests.GrantedAsync(semaphores.AcquireAsync("before", SemaphoreTests.Permits(limit: 1), default));
            return new Scene(null, []);
        }

        SemaphoreSettings settings = change is Change.AcquireMembers or Change.HandOverOfMembers ? new(3, ["a", "b", "c"]) : new(3);
        await semaphores.SetAsync("s", settings, StateCondition.None, null, default);
        await SemaphoreTests.GrantedAsync(semaphores.AcquireAsync("before", SemaphoreTests.Permits(limit: 1), default));
        if (change is Change.Acquire or Change.AcquireMembers or Change.Setting or Change.KeyedSetting or Change.Removal)
        {
            return new Scene(null, []);
        }

        bool isHandOver = change is Change.HandOver or Change.HandOverOfMembers;
        PermitGrant held = await SemaphoreTests.GrantedAsync(
            semaphores.AcquireAsync("s", SemaphoreTests.Permits(isHandOver ? 3 : 1), default)
        );
        Task<string>[] waiters = !isHandOver
            ? []
            :
            [
                .. Enumerable
                    .Range(0, 2)
                    .Select(_ =>
                        AskAsync(instance.Semaphores.AcquireAsync("s", SemaphoreTests.Permits(wait: TimeSpan.FromMinutes(5)), default))
                    ),
            ];
        await Eventually.TrueAsync("they wait", async () => (await semaphores.GetAsync("s", default))!.QueueLength == waiters.Length);
        return new Scene(held, waiters);
    }

    private static async Task<string> CallAsync(Semaphores semaphores, Change change, string? leaseId, int permits = 1)
    {
        KeyedRequest? key = change.ToString().StartsWith("Keyed", StringComparison.Ordinal) ? IdempotentRequestsTests.Request("k") : null;
        switch (change)
        {
            case Change.Renewal:
                return await semaphores.RenewAsync("s", leaseId!, null, key, default) is null ? "lost" : Done;
            case Change.Release or Change.HandOver or Change.HandOverOfMembers:
                return await semaphores.ReleaseAsync("s", leaseId!, key) ? Done : "lost";
            case Change.Setting or Change.KeyedSetting:
                return await semaphores.SetAsync("s", new SemaphoreSettings(7), StateCondition.None, key, default) is null
                    ? "refused"
                    : Done;
            case Change.Removal or Change.KeyedForcedRemoval:
                ForceReleaseOptions? force = change == Change.Removal ? null : new ForceReleaseOptions { Caller = "me" };
                return await semaphores.RemoveAsync("s", force, StateCondition.None, key) == RemoveResult.Removed ? Done : "refused";
            default:
                PermitOptions options = SemaphoreTests.Permits(permits, change == Change.FirstAcquire ? 3 : null) with { Key = key };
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

    private static async Task AssertStateAsync(Semaphores semaphores, Change change, bool isDone, int served)
    {
        // What is left of a place that was lost is deleted in the background.
        await Eventually.TrueAsync("nobody waits", async () => await semaphores.GetAsync("s", default) is not { QueueLength: > 0 });
        SemaphoreState? state = await semaphores.GetAsync("s", default);
        int holders = change switch
        {
            Change.AcquireBeside or Change.KeyedAcquireBeside => isDone ? 2 : 1,
            Change.HandOver or Change.HandOverOfMembers => served,
            Change.Release or Change.Setting or Change.KeyedSetting or Change.Removal or Change.KeyedForcedRemoval => 0,
            _ => 1,
        };
        Assert.Equal(holders, state?.Holders.Count ?? 0);
        Assert.Equal(change is Change.Removal or Change.KeyedForcedRemoval, state is null);
        Assert.Equal(change is Change.Setting or Change.KeyedSetting ? 7 : 3, state?.Limit ?? 3);
        Assert.Equal(state?.Limit ?? 0, (state?.Available ?? 0) + holders);
        if (change is Change.AcquireMembers or Change.HandOverOfMembers)
        {
            Assert.Distinct(state!.Holders.SelectMany(holder => holder.Members!));
        }
    }

    /// <param name="Held">The lease that was granted before.</param>
    /// <param name="Waiters">Who waits for a release.</param>
    private sealed record Scene(PermitGrant? Held, IReadOnlyList<Task<string>> Waiters);
}
