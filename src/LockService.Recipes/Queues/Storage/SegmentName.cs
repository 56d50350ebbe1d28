using System.Globalization;

namespace LockService.Recipes.Queues.Storage;

/// <summary>A range of message numbers of one priority that share a directory, which bounds the size of a listing.</summary>
internal readonly record struct SegmentName(int Priority, long Index) : ISpanFormattable
{
    /// <summary>The number of message numbers in a segment.</summary>
    internal const int Size = 1_024;

    /// <summary>Orders segments by descending priority, then by index.</summary>
    internal static IComparer<SegmentName> DeliveryOrder { get; } =
        Comparer<SegmentName>.Create((left, right) => (right.Priority, left.Index).CompareTo((left.Priority, right.Index)));

    /// <summary>The first message number after the segment.</summary>
    internal long End => (Index + 1) * Size;

    /// <summary>Parses a segment's znode name, <c>priority-index</c>; null if it is malformed.</summary>
    internal static SegmentName? Parse(string text) =>
        MessageName.Parse($"00000000-{text}") is { ExpiresAt: 0, Group: null, Kilobytes: 0 } parsed
            ? new SegmentName(parsed.Priority, parsed.Number)
            : null;

    public override string ToString() => $"{this}";

    string IFormattable.ToString(string? format, IFormatProvider? formatProvider) => ToString();

    /// <summary>Writes the name into an interpolated path, without an intermediate string.</summary>
    bool ISpanFormattable.TryFormat(Span<char> destination, out int charsWritten, ReadOnlySpan<char> format, IFormatProvider? provider) =>
        destination.TryWrite(CultureInfo.InvariantCulture, $"{Priority}-{Index}", out charsWritten);
}
