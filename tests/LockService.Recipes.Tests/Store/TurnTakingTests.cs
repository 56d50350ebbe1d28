using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Instances whose callers change the same without a pause. Whoever wrote last could write again and again, before the others have read.</summary>
public sealed class TurnTakingTests
{
    [Theory]
    [InlineData("counter", 2, 0.2)]
    [InlineData("counter", 2, 2.5)]
    [InlineData("counter", 8, 2.5)]
    [InlineData("queue", 2, 0.2)]
    [InlineData("queue", 2, 2.5)]
    [InlineData("config", 2, 0.2)]
    [InlineData("config", 3, 2.5)]
    public Task Instances_that_change_the_same_all_have_their_turn(string kind, int count, double latencyMs) =>
        Scenario.PlayAsync(async site =>
        {
            // Who comes next is chance, so that only many turns can tell.
            TimeSpan end = TimeSpan.FromSeconds(latencyMs < 1 ? 4 : 20);
            Coordination[] instances = site.StartDistant(count, latencyMs);
            int[] changes = new int[count];

            // A change that is refused for too long throws.
            await Task.WhenAll(
                Enumerable
                    .Range(0, 64)
                    .Select(async caller =>
                    {
                        Coordination instance = instances[caller % count];
                        for (; site.Now < end; changes[caller % count]++)
                        {
                            Task change = kind switch
                            {
                                "counter" => instance.Counters.IncrementAsync("hot", new IncrementOptions(), default),
                                "config" => instance.Configuration.PutAsync(
                                    "hot",
                                    new NewConfig("1"u8.ToArray(), "text/plain", "test", null),
                                    StateCondition.None,
                                    null
                                ),
                                _ => instance.Queues.EnqueueAsync("hot", [new NewMessage("1"u8.ToArray())], null, default),
                            };
                            await change;
                        }
                    })
            );

            Assert.True(changes.Min() > changes.Max() / 4, string.Join(", ", changes));
        });

    [Theory]
    [InlineData(2, 0.2)]
    [InlineData(3, 2.5)]
    public Task An_instance_has_its_turn_though_it_has_transactions_on_the_same(int count, double latencyMs) =>
        Scenario.PlayAsync(async site =>
        {
            TimeSpan end = TimeSpan.FromSeconds(4);
            Coordination[] instances = site.StartDistant(count, latencyMs);
            int[] changes = new int[count];
            TransactionOperation[] both =
            [
                new TransactionOperation.Increment("hot", new IncrementOptions()),
                new TransactionOperation.Increment("other", new IncrementOptions()),
            ];
            Task transactions = Task.WhenAll(
                Enumerable
                    .Range(0, 4)
                    .Select(async _ =>
                    {
                        while (site.Now < end)
                        {
                            await instances[0].Transactions.RunAsync([], both, [], null, default);
                        }
                    })
            );

            // A change that is refused for too long throws.
            await Task.WhenAll(
                Enumerable
                    .Range(0, 8 * count)
                    .Select(async caller =>
                    {
                        for (; site.Now < end; changes[caller % count]++)
                        {
                            await instances[caller % count].Counters.IncrementAsync("hot", new IncrementOptions(), default);
                        }
                    })
            );
            await transactions;

            Assert.True(changes[0] > changes.Max() / 4, string.Join(", ", changes));
        });
}
