using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Store.Requests;

namespace LockService.Store.Tests.Idempotency;

/// <summary>Increments the counter <c>c</c> with an idempotency key.</summary>
internal static class KeyedIncrements
{
    internal static KeyedRequest Key(string key) => new("test", key, new byte[32]);

    internal static async Task<long> IncrementAsync(CoordinationInstance instance, string key) =>
        (await instance.Counters.IncrementAsync("c", new IncrementOptions { Key = Key(key) }, default)).Value;
}
