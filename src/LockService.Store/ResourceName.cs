using System.Buffers;
using System.Text;

namespace LockService.Store;

/// <summary>The rules for resource names, their order, and their mapping to znode names.</summary>
public static class ResourceName
{
    /// <summary>The maximum length of a name, in bytes of UTF-8.</summary>
    public const int MaxLength = 200;

    /// <summary>Separates the segments of a name.</summary>
    public const char Separator = '/';

    /// <summary>No name contains this character: permissions use it as their wildcard.</summary>
    internal const char Reserved = '*';

    /// <summary>
    /// Orders names by their bytes in UTF-8. <see cref="StringComparer.Ordinal"/> compares UTF-16 code units instead, which puts emoji
    /// before U+E000 to U+FFFF.
    /// </summary>
    public static IComparer<string> Order { get; } = Comparer<string>.Create(CompareAsUtf8);

    /// <summary>
    /// Whether the name is 1 to 200 bytes of printable Unicode without <c>*</c>, does not start with a dot, and has no segment between
    /// slashes that is empty, <c>.</c> or <c>..</c>. These are the rules of <c>ResourceNames</c> in Contracts, which this project cannot
    /// reference. Its rule against <c>%2F</c> is left out, because that protects URLs and is no part of the stored format.
    /// </summary>
    public static bool IsValid(string name)
    {
        if (name is not { Length: > 0 and <= MaxLength } || name[0] == '.' || Encoding.UTF8.GetByteCount(name) > MaxLength)
        {
            return false;
        }

        ReadOnlySpan<char> rest = name;
        while (!rest.IsEmpty)
        {
            OperationStatus status = Rune.DecodeFromUtf16(rest, out Rune character, out int length);
            if (status != OperationStatus.Done || character.Value == Reserved || !IsPrintable(character))
            {
                return false;
            }

            rest = rest[length..];
        }

        return !name.Contains(Separator, StringComparison.Ordinal) || !name.Split(Separator).Any(segment => segment is "" or "." or "..");
    }

    internal static void ThrowIfInvalid(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!IsValid(name))
        {
            throw new ArgumentException("Not a resource name.", nameof(name));
        }
    }

    /// <summary>
    /// Returns the znode name for a resource name. The characters that ZooKeeper forbids are percent-encoded, and so is <c>%</c> itself, so
    /// that no two names share a znode. All other characters are kept, because Curator and kazoo clients must arrive at the same path for a
    /// shared lock.
    /// </summary>
    internal static string ToNode(string name)
    {
        if (!name.AsSpan().ContainsAny('%', Separator) && !name.AsSpan().ContainsAnyInRange('\uD800', '\uFFFF'))
        {
            return name;
        }

        var node = new StringBuilder();
        foreach (Rune character in name.EnumerateRunes())
        {
            bool needsEscape = character.Value is '%' or Separator or (>= 0xE000 and <= 0xF8FF) or >= 0xFFF0;
            node.Append(needsEscape ? Uri.EscapeDataString(character.ToString()) : character.ToString());
        }

        return node.ToString();
    }

    /// <summary>
    /// The inverse of <see cref="ToNode"/>. For a znode that <see cref="ToNode"/> cannot have produced, such as <c>a%41</c> created by
    /// another ZooKeeper client, the result is an invalid name, so that the znode is not mistaken for a resource.
    /// </summary>
    internal static string OfNode(string node)
    {
        if (!node.Contains('%', StringComparison.Ordinal))
        {
            return node;
        }

        string name = Uri.UnescapeDataString(node);
        return ToNode(name) == node ? name : Reserved + node;
    }

    private static int CompareAsUtf8(string left, string right)
    {
        int common = left.AsSpan().CommonPrefixLength(right);
        if (common == left.Length || common == right.Length)
        {
            return left.Length - right.Length;
        }

        return Rank(left[common]) - Rank(right[common]);

        // A surrogate is half of a code point above U+FFFF, so it must sort after every other UTF-16 code unit.
        static int Rank(char unit) => char.IsSurrogate(unit) ? unit + 0x10000 : unit;
    }

    private static bool IsPrintable(Rune character) =>
        !Rune.IsControl(character)
        && character.Value is not (>= 0x2028 and <= 0x202E or >= 0x2066 and <= 0x2069 or >= 0xFDD0 and <= 0xFDEF)
        && (character.Value & 0xFFFE) != 0xFFFE;
}
