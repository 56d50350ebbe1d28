using LockService.Contracts.Counters;
using LockService.Recipes.Counters;

namespace LockService.Api.Counters;

/// <summary>Maps the recipes' counter types to the API's response types.</summary>
internal static class CounterTranslation
{
    internal static CounterReply ToReply(this CounterState counter) =>
        new(counter.Name, counter.Value, counter.Version, counter.ModifiedAt);
}
