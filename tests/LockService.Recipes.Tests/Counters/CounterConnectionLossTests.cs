using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Tests that <see cref="CounterRecipe"/> applies a change at most once when its request, reply or session is lost.</summary>
public sealed class CounterConnectionLossTests(ZooKeeperFixture zookeeper, ITestOutputHelper output) : IClassFixture<ZooKeeperFixture>
{
    private const string Path = "/lockservice/counters/c";

    [Fact]
    public async Task Increment_with_a_lost_reply_is_applied_once()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);

        IncrementResult result = await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);

        Assert.Equal(2, result.Value);
        Assert.Equal("2", await instance.TextAsync(Path));
        await Eventually.CompletesAsync("the fault has struck", dropped);
    }

    [Fact]
    public async Task First_increment_with_a_lost_reply_is_applied_once()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("other", new IncrementOptions(), CancellationToken.None);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);

        IncrementResult result = await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);

        Assert.Equal(new IncrementResult(1, 0, InRange: true), result);
        Assert.Equal("1", await instance.TextAsync(Path));
        await Eventually.CompletesAsync("the fault has struck", dropped);
    }

    [Fact]
    public async Task Increment_with_a_lost_request_is_applied_once()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        Task cut = instance.Proxy.CutBeforeForwarding(RequestKind.Multi);

        Assert.Equal(2, (await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None)).Value);
        Assert.Equal("2", await instance.TextAsync(Path));
        await Eventually.CompletesAsync("the fault has struck", cut);
    }

    [Fact]
    public Task Increment_during_an_outage_fails_at_its_deadline_and_is_never_applied() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            CoordinationInstance instance = cluster.Start(network: network);
            await instance.Counters.IncrementAsync("c", new IncrementOptions(), default);
            network.Refuse(TimeSpan.FromSeconds(5));
            network.Cut();
            await Eventually.TrueAsync("it is disconnected", () => !instance.Status.Connected);
            TimeSpan called = cluster.Now;

            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instance.Counters.IncrementAsync("c", new IncrementOptions(), default)
            );

            cluster.AssertTook(called, TimeSpan.FromSeconds(2.5));
            await cluster.PassAsync(TimeSpan.FromSeconds(10));
            Assert.Equal(2, (await instance.Counters.IncrementAsync("c", new IncrementOptions(), default)).Value);
        });

    [Fact]
    public async Task Random_connection_faults_on_two_instances_neither_lose_nor_duplicate_increments()
    {
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot);
        TestInstance[] instances = [one, two];

        int answered = 0;
        using var enough = new CancellationTokenSource();
        Task<List<IncrementResult>>[] workers =
        [
            .. Enumerable
                .Range(0, 32)
                .Select(i => IncrementManyAsync(instances[i % 2], () => Interlocked.Increment(ref answered), enough.Token)),
        ];
        Task done = Task.WhenAll(workers);
        for (int i = 0; i < 20 && !done.IsCompleted; i++)
        {
            TestInstance victim = instances[random.Next(2)];
            Task struck = random.Next(4) switch
            {
                0 => victim.Proxy.DropNextReply(RequestKind.Multi),
                1 => victim.Proxy.CutBeforeForwarding(RequestKind.Multi),
                2 => victim.Proxy.ResetInMidReply(RequestKind.Multi),
                _ => victim.Proxy.DropNextReply(RequestKind.Any),
            };
            await Eventually.CompletesAsync("the fault strikes", Task.WhenAny(struck, done));
            // Wait for progress. Otherwise the next fault could hit the same write again and again until its deadline.
            int before = Volatile.Read(ref answered);
            await Eventually.TrueAsync("the increments continue", () => done.IsCompleted || Volatile.Read(ref answered) > before + 32);
        }

        await enough.CancelAsync();
        await Eventually.CompletesAsync("all increments complete", done, TimeSpan.FromMinutes(2));
        long[] values = [.. (await Task.WhenAll(workers)).SelectMany(results => results).Select(result => result.Value)];
        Assert.Equal(Enumerable.Range(1, values.Length).Select(value => (long)value), values.Order());
        Assert.Equal(values.Length.ToString(CultureInfo.InvariantCulture), await one.TextAsync(Path));
    }

    [Fact]
    public async Task Increment_is_applied_once_across_a_session_expiry()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        instance.Proxy.Refuse();
        Task<IncrementResult> increment = instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None);
        await dropped;
        await instance.KillSessionAsync();
        instance.Proxy.Admit();

        Assert.Equal(2, (await Eventually.CompletesAsync("the increment completes", increment)).Value);
        Assert.Equal("2", await instance.TextAsync(Path));
    }

    [Theory]
    [InlineData(RequestKind.Multi, false)]
    [InlineData(RequestKind.Multi, true)]
    public async Task Set_with_a_lost_request_or_reply_is_applied_once(RequestKind kind, bool beforeForwarding)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        CounterState first = (await instance.Counters.SetAsync("c", 1, StateCondition.None, CancellationToken.None))!;
        Task struck = beforeForwarding ? instance.Proxy.CutBeforeForwarding(kind) : instance.Proxy.DropNextReply(kind);

        // If the set were executed twice, its precondition would fail the second time.
        CounterState? set = await instance.Counters.SetAsync("c", 2, new StateCondition(true, [first.Version]), CancellationToken.None);

        Assert.Equal(await instance.Counters.GetAsync("c", CancellationToken.None), set);
        Assert.Equal(1, (await instance.Direct.ExistsAsync(Path))?.Version);
        await Eventually.CompletesAsync("the fault has struck", struck);
    }

    [Fact]
    public async Task Removal_with_a_lost_reply_reports_success()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await instance.Counters.SetAsync("c", 1, StateCondition.None, CancellationToken.None);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);

        Assert.Equal(RemoveResult.Removed, await instance.Counters.RemoveAsync("c", StateCondition.None, CancellationToken.None));

        Assert.Equal(1, (await instance.Direct.ExistsAsync(Path))?.Version);
        await Eventually.CompletesAsync("the fault has struck", dropped);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Removal_and_set_are_applied_once_across_a_session_expiry(bool removal)
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        await using TestInstance other = await TestInstance.StartAsync(zookeeper, instance.Chroot);
        CounterState first = (await instance.Counters.SetAsync("c", 1, StateCondition.None, CancellationToken.None))!;
        var condition = new StateCondition(true, [first.Version]);
        Task dropped = instance.Proxy.DropNextReply(RequestKind.Multi);
        instance.Proxy.Refuse();
        Task change = removal
            ? instance.Counters.RemoveAsync("c", condition, CancellationToken.None)
            : instance.Counters.SetAsync("c", 2, condition, CancellationToken.None);
        await dropped;
        // Another instance changes the counter while the first one does not know the outcome yet.
        IncrementResult next = await other.Counters.IncrementAsync("c", new IncrementOptions { By = 10 }, CancellationToken.None);
        await instance.KillSessionAsync();
        instance.Proxy.Admit();
        await Eventually.CompletesAsync("the change completes", change);

        bool done = change is Task<RemoveResult> removed
            ? await removed == RemoveResult.Removed
            : await (Task<CounterState?>)change is { Value: 2 };
        Assert.True(done);
        Assert.Equal(removal ? 0 : 2, next.Previous);
        Assert.Equal($"{next.Value}", await instance.TextAsync(Path));
    }

    private static async Task<List<IncrementResult>> IncrementManyAsync(TestInstance instance, Action answered, CancellationToken enough)
    {
        var results = new List<IncrementResult>();
        while (!enough.IsCancellationRequested)
        {
            results.Add(await instance.Counters.IncrementAsync("c", new IncrementOptions(), CancellationToken.None));
            answered();
        }

        return results;
    }
}
