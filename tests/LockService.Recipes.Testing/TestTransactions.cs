using System.Text;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Transactions;
using LockService.Simulation;

namespace LockService.Recipes.Testing;

/// <summary>Transactions for tests.</summary>
internal static class TestTransactions
{
    internal static NewConfig Value(string json) => new(Encoding.UTF8.GetBytes(json), "application/json", "me", null);

    internal static Task<TransactionAnswer> RunAsync(
        CoordinationInstance instance,
        TransactionCondition[] conditions,
        TransactionOperation[] then,
        TransactionOperation[]? otherwise = null
    ) => instance.Transactions.RunAsync(conditions, then, otherwise ?? [], null, default);
}
