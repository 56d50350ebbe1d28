using LockService.Contracts;
using LockService.Recipes;

namespace LockService.Api.Counters;

/// <summary>Counters, from the terms of the recipes to those of the contract and back.</summary>
internal static class CounterTranslation
{
    internal static CounterReply ToReply(this CounterState counter) =>
        new(counter.Name, counter.Value, counter.Version, counter.ModifiedAt);
}
