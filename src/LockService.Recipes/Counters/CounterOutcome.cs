using System.Text.Json.Serialization;

namespace LockService.Recipes.Counters;

/// <summary>The outcome of a change to a counter, as stored in an idempotency record.</summary>
/// <param name="Value">The value after the change; null if the counter does not exist.</param>
/// <param name="Previous">The value before an increment or a removal; null if there was no counter.</param>
/// <param name="ExpiresIn">The time that the counter had left after the change; null if it has no TTL.</param>
[method: JsonConstructor]
internal readonly record struct CounterOutcome(long? Value, long? Previous, TimeSpan? ExpiresIn = null);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(CounterOutcome))]
internal sealed partial class CounterOutcomeJson : JsonSerializerContext;
