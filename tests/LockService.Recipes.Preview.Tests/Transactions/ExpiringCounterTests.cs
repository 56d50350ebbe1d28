using LockService.Recipes.Counters;
using LockService.Recipes.Preview.Transactions;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using Xunit;

namespace LockService.Recipes.Preview.Tests.Transactions;

/// <summary>Tests how <see cref="TransactionRecipe"/> treats counters with a TTL.</summary>
public sealed class ExpiringCounterTests
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromSeconds(5);

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public Task Expired_counter_is_absent_for_conditions_reads_and_increments(bool isCreatedBySet, bool isNewInstance) =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance first = cluster.Start();
            TransactionOperation create = isCreatedBySet
                ? new TransactionOperation.SetCounter("c", 7, s_ttl)
                : new TransactionOperation.Increment("c", new IncrementOptions { By = 7, Ttl = s_ttl });
            TransactionOperation read = new TransactionOperation.Read(ReadKind.Counter, "c");
            var created = Assert.IsType<TransactionAnswer.Done>(await first.Transactions.RunAsync([], [create, read], [], null, default));
            Assert.Equal(s_ttl, created.Results[0].ExpiresIn);
            Assert.NotNull(created.Results[1].ExpiresIn);
            await cluster.PassAsync(s_ttl * 1.1);

            TransactionAnswer response = await (isNewInstance ? cluster.Start() : first).Transactions.RunAsync(
                [new TransactionCondition.Counter("c", long.MinValue, long.MaxValue)],
                [],
                [read, new TransactionOperation.Increment("c", new IncrementOptions())],
                null,
                default
            );

            var done = Assert.IsType<TransactionAnswer.Done>(response);
            Assert.False(done.Succeeded);
            Assert.Equal([null, 1], done.Results.Select(result => result.Value));
        });
}
