using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;
using LockService.Recipes.Engine;

namespace LockService.Recipes;

/// <summary>Numbers as documents: decimal text, as kazoo's <c>Counter</c> writes it.</summary>
internal static class CounterKind
{
    internal static DocumentKind<long?, CounterOutcome> Counters { get; } =
        new("counters", Read, Write, CounterOutcomeJson.Default.CounterOutcome);

    internal static DocumentKind<long?, CounterOutcome> Fences { get; } =
        new("fences", Read, Write, CounterOutcomeJson.Default.CounterOutcome);

    private static long? Read(ReadOnlyMemory<byte> data) =>
        long.TryParse(data.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static ReadOnlyMemory<byte> Write(long? value) => Encoding.ASCII.GetBytes(value!.Value.ToString(CultureInfo.InvariantCulture));
}

/// <summary>What a change of a counter tells.</summary>
/// <param name="Value">The value after it; null if there is no counter.</param>
/// <param name="Previous">The value before an increment or a removal; null if there was no counter.</param>
[method: JsonConstructor]
internal readonly record struct CounterOutcome(long? Value, long? Previous);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(CounterOutcome))]
internal sealed partial class CounterOutcomeJson : JsonSerializerContext;
