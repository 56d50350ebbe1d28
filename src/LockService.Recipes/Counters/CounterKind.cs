using System.Globalization;
using System.Text;
using LockService.Store.Documents;

namespace LockService.Recipes.Counters;

/// <summary>The document format of counters: decimal text, as kazoo's <c>Counter</c> writes it.</summary>
internal static class CounterKind
{
    internal static DocumentKind<long?, CounterOutcome> Counters { get; } =
        new("counters", Read, Write, CounterOutcomeJson.Default.CounterOutcome);

    private static long? Read(ReadOnlyMemory<byte> data) =>
        long.TryParse(data.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static ReadOnlyMemory<byte> Write(long? value) => Encoding.ASCII.GetBytes(value!.Value.ToString(CultureInfo.InvariantCulture));
}
