using LockService.Recipes;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Simulation;
using LockService.Simulation.Scenarios;
using LockService.Store.Documents;
using LockService.Store.Transactions;
using Xunit;

namespace LockService.Store.Tests.Transactions;

/// <summary>Tests how <see cref="TransactionRunner"/> paces and ends its retries.</summary>
public sealed class TransactionRunnerTests
{
    [Fact]
    public Task Read_only_transaction_pauses_between_attempts_until_its_deadline() =>
        Scenario.RunAsync(async cluster =>
        {
            VirtualNetwork network = cluster.NewNetwork();
            await using CoordinationInstance instance = cluster.StartWithoutSweeps(network: network);
            await cluster
                .Start()
                .Configuration.PutAsync("key", new NewConfig("1"u8.ToArray(), "text/plain", "test", null), StateCondition.None, null);

            // Delete the znode that holds the key's value. Every attempt then finds the value missing, concludes that the key was replaced
            // concurrently, and retries.
            string body = Assert.Single((await cluster.Observer.GetChildrenAsync("/lockservice/bodies"))!.Names);
            await cluster.Observer.DeleteAsync($"/lockservice/bodies/{body}", -1);

            await Assert.ThrowsAsync<StoreUnavailableException>(() =>
                instance.Transactions.RunAsync([], [new TransactionOperation.Read(ReadKind.Config, "key")], [], null, default)
            );

            Assert.InRange(network.Requests, 10, 1_000);
        });
}
