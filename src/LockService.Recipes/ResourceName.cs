using System.Buffers;
using System.Globalization;
using System.Text;

namespace LockService.Recipes;

/// <summary>The rules for the names of locks, counters and queues, and the names of their nodes.</summary>
public static class ResourceName
{
    /// <summary>The longest name, in bytes of UTF-8.</summary>
    public const int MaxLength = 200;

    /// <summary>What ends a part of a name.</summary>
    public const char Separator = '/';

    private const string EscapedSeparator = "%2F";
    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:@~-";

    private static readonly SearchValues<char> s_plain = SearchValues.Create(Plain);

    /// <summary>
    /// Whether the name has 1 to 200 bytes of letters and digits of any script, and <c>. _ : @ ~ - /</c>, does not start with a dot, and has no part between slashes that is
    /// empty, <c>.</c> or <c>..</c>.
    /// </summary>
    public static bool IsValid(string name)
    {
        if (name is not { Length: > 0 and <= MaxLength } || name[0] == '.')
        {
            return false;
        }

        if (name.AsSpan().IndexOfAnyExcept(s_plain) < 0)
        {
            return true;
        }

        foreach (Rune rune in name.EnumerateRunes())
        {
            if (
                rune.IsAscii
                    ? rune.Value != Separator && !Plain.Contains((char)rune.Value, StringComparison.Ordinal)
                    : !IsOfSomeScript(rune)
            )
            {
                return false;
            }
        }

        return Encoding.UTF8.GetByteCount(name) <= MaxLength && !name.Split(Separator).Any(part => part is "" or "." or "..");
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
    /// The name of the node. ZooKeeper takes no slash in it, and no character beyond the first 65,536: both are escaped as in URLs. No name has a percent sign, so no two names have
    /// one node.
    /// </summary>
    internal static string ToNode(string name) =>
        !name.Contains(Separator, StringComparison.Ordinal) && name.AsSpan().IndexOfAnyInRange('\uD800', '\uDFFF') < 0
            ? name
            : string.Concat(
                name.EnumerateRunes()
                    .Select(rune => rune.Value == Separator || !rune.IsBmp ? Uri.EscapeDataString(rune.ToString()) : rune.ToString())
            );

    /// <summary>The name whose node it is. One that another program has made comes back as it is, which is no valid name.</summary>
    internal static string OfNode(string node) =>
        node.Contains('%', StringComparison.Ordinal) && Uri.UnescapeDataString(node) is var name && ToNode(name) == node ? name : node;

    /// <summary>The name as it is within a lease id, which callers may put into a path with or without escapes.</summary>
    internal static string ToIdPart(string name) => name.Replace($"{Separator}", EscapedSeparator, StringComparison.Ordinal);

    /// <summary>The name within a lease id.</summary>
    internal static string OfIdPart(string text) => text.Replace(EscapedSeparator, $"{Separator}", StringComparison.OrdinalIgnoreCase);

    private static bool IsOfSomeScript(Rune rune) =>
        Rune.GetUnicodeCategory(rune)
            is UnicodeCategory.UppercaseLetter
                or UnicodeCategory.LowercaseLetter
                or UnicodeCategory.TitlecaseLetter
                or UnicodeCategory.ModifierLetter
                or UnicodeCategory.OtherLetter
                or UnicodeCategory.NonSpacingMark
                or UnicodeCategory.SpacingCombiningMark
                or UnicodeCategory.DecimalDigitNumber;
}
