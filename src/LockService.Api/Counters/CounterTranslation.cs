using LockService.Api.Http;
using LockService.Contracts.Counters;
using LockService.Recipes.Counters;

namespace LockService.Api.Counters;

/// <summary>Maps between the recipes' counter types and those of the API.</summary>
internal static class CounterTranslation
{
    internal static CounterReply ToReply(this CounterState counter) =>
        new(counter.Name, counter.Value, counter.Version, counter.ModifiedAt, counter.ExpiresIn?.ToMilliseconds());
}
