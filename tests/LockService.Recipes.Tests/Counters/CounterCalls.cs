using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Documents;

namespace LockService.Recipes.Tests.Counters;

/// <summary>Sets and removes the counter <c>c</c>.</summary>
internal static class CounterCalls
{
    internal static Task<CounterState?> SetAsync(TestInstance instance, long value, StateCondition? condition = null) =>
        instance.Counters.SetAsync("c", value, condition ?? StateCondition.None, CancellationToken.None);

    internal static Task<RemoveResult> RemoveAsync(TestInstance instance, StateCondition? condition = null) =>
        instance.Counters.RemoveAsync("c", condition ?? StateCondition.None, CancellationToken.None);
}
