using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation;
using LockService.Simulation.Clients;
using LockService.Simulation.Scenarios;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Queue requests that are replayed, or that commit after their client has been told that the outcome is unknown.</summary>
public sealed class QueueRetryTests
{
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_hour = TimeSpan.FromHours(1);

    [Fact]
    public Task Retried_extension_restarts_the_lease_and_reports_a_lease_that_has_ended() =>
        Scenario.RunAsync(async site =>
        {
            (QueueRecipe a, QueueRecipe b) = (site.Start().Queues, site.Start().Queues);
            await a.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string[] leases = [Assert.Single(await a.DequeueAsync("q", 1, TimeSpan.Zero, s_second, default)).LeaseId];
            Assert.Empty(await ExtendAsync(a));
            await site.PassAsync(2.5 * s_second);

            Assert.Empty(await ExtendAsync(b));

            Assert.Empty(await a.DequeueAsync("q", 1, 2.9 * s_second, s_hour, default));
            Assert.Single(await a.DequeueAsync("q", 1, 2 * s_second, s_hour, default));
            Assert.Equal(leases, await ExtendAsync(b));

            Task<IReadOnlyList<string>> ExtendAsync(QueueRecipe queues) => queues.ExtendAsync("q", leases, 3 * s_second, default);
        });

    [Fact]
    public Task Neither_an_extension_nor_its_replay_shortens_a_lease() =>
        Scenario.RunAsync(async site =>
        {
            QueueRecipe queues = site.Start().Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies(1), default);
            string[] leases = [Assert.Single(await queues.DequeueAsync("q", 1, TimeSpan.Zero, s_second, default)).LeaseId];
            await queues.ExtendAsync("q", leases, s_second, default);
            await queues.ExtendAsync("q", leases, s_hour, default);

            await queues.ExtendAsync("q", leases, s_second, default);
            await queues.ExtendAsync("q", leases, s_second, default);

            Assert.Empty(await queues.DequeueAsync("q", 1, 5 * s_second, s_hour, default));
        });

    [Theory]
    [InlineData("enqueue")]
    [InlineData("transaction")]
    [InlineData("dequeue")]
    [InlineData("extend")]
    [InlineData("nack")]
    [InlineData("change")]
    public Task Write_that_commits_after_its_timeout_starts_its_timer(string request) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            Coordination instance = site.Start(options => options with { SweepInterval = s_hour }, network);
            QueueRecipe queues = instance.Queues;
            NewMessage[] delayed = [new(TestMessages.Bodies(1)[0]) { Delay = s_second }];
            await site.PassAsync(2 * s_second);
            string id = (await queues.EnqueueAsync("q", TestMessages.Bodies(0), default))[0];
            string[] leases = request is "dequeue" or "change"
                ? []
                : [(await queues.DequeueAsync("q", 1, TimeSpan.Zero, request == "extend" ? s_second : s_hour, default))[0].LeaseId];

            network.StallAtNext(RequestKind.Multi, 3 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(() =>
                request switch
                {
                    "enqueue" => queues.EnqueueAsync("q", delayed, null, default),
                    "transaction" => instance.Transactions.RunAsync(
                        [],
                        [new TransactionOperation.Enqueue("q", delayed)],
                        [],
                        null,
                        default
                    ),
                    "dequeue" => queues.DequeueAsync("q", 1, TimeSpan.Zero, s_second, Caller.Key("dequeue", "key"), default),
                    "extend" => queues.ExtendAsync("q", leases, s_second, default),
                    "nack" => queues.NackAsync("q", leases, s_second, default),
                    _ => (Task)queues.Messages.ChangeAsync("q", id, s_second, null, null, default),
                }
            );

            Assert.Single(await queues.DequeueAsync("q", 1, 5 * s_second, s_hour, default));
        });

    [Theory]
    [InlineData("purge")]
    [InlineData("redrive")]
    public Task Stalled_bulk_change_has_no_effect_after_its_retry_has_succeeded(string request) =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            (QueueRecipe a, QueueRecipe b) = (site.Start(network: network).Queues, site.Start().Queues);
            await a.SetAsync("q", new QueueSettings { MaxDeliveries = 1 }, StateCondition.None, null, default);
            await AddDeadLettersAsync(50);
            network.Stall(s_second / 2, ProxyDirections.ToClient);
            Task<long?> stalled = ChangeAsync(a);

            Assert.Equal(50, await ChangeAsync(b));
            await b.Messages.PurgeAsync("q", null, null, default);
            await AddDeadLettersAsync(90);

            Assert.Equal(50, await stalled);
            Assert.Equal(90, (await b.GetAsync("q", default))!.DeadLettered);

            Task<long?> ChangeAsync(QueueRecipe queues) =>
                request == "purge"
                    ? queues.Messages.PurgeAsync("q", null, Caller.Key(request, "key"), default)
                    : queues.Messages.RedriveAsync("q", null, Caller.Key(request, "key"), default);

            async Task AddDeadLettersAsync(int count)
            {
                await b.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, count)]), default);
                IReadOnlyList<LeasedMessage> leased = await b.DequeueAsync("q", count, TimeSpan.Zero, s_hour, default);
                await b.NackAsync("q", [.. leased.Select(message => message.LeaseId)], TimeSpan.Zero, default);
            }
        });

    [Fact]
    public Task Saved_time_of_a_delivery_does_not_apply_to_the_next_delivery() =>
        Scenario.RunAsync(async site =>
        {
            Coordination instance = site.Start();
            await instance.Queues.EnqueueAsync("q", TestMessages.Bodies(0), default);
            string lease = (await instance.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default))[0].LeaseId;
            await site.PassAsync(40 * s_second);
            await instance.DisposeAsync();
            await using (Coordination other = site.StartWithoutUpkeep())
            {
                await other.Queues.NackAsync("q", [lease], TimeSpan.Zero, default);
                Assert.Single(await other.Queues.DequeueAsync("q", 1, TimeSpan.Zero, 50 * s_second, default));
            }

            Assert.Empty(await site.Start().Queues.DequeueAsync("q", 1, 48 * s_second, s_hour, default));
        });

    [Fact]
    public Task Retry_finishes_a_purge_whose_first_write_committed_late() =>
        Scenario.RunAsync(async site =>
        {
            VirtualNetwork network = site.NewNetwork();
            await using Coordination instance = site.StartWithoutUpkeep(network: network);
            QueueRecipe queues = instance.Queues;
            await queues.EnqueueAsync("q", TestMessages.Bodies([.. Enumerable.Range(0, 100)]), default);
            network.StallAtNext(RequestKind.Multi, 3 * s_second);
            await Assert.ThrowsAsync<OutcomeUnknownException>(PurgeAsync);

            Assert.InRange((await PurgeAsync())!.Value, 1, 99);

            Assert.Equal(0, (await queues.GetAsync("q", default))!.Ready);

            Task<long?> PurgeAsync() => queues.Messages.PurgeAsync("q", null, Caller.Key("purge", "key"), default);
        });
}
