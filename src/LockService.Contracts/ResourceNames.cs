using System.Buffers;
using System.Globalization;
using System.Text;

namespace LockService.Contracts;

/// <summary>The rules for the names of locks, counters and queues.</summary>
public static class ResourceNames
{
    /// <summary>The longest name, in bytes of UTF-8.</summary>
    public const int MaxLength = 200;

    /// <summary>The rule as a regular expression, for the document. Of other characters than those of ASCII it says nothing.</summary>
    public const string Pattern = $@"^{Letter}{Any}*(/(\.{{0,2}}{Letter}{Any}*|\.{{3}}{Any}*))*$";

    /// <summary>The rule of <see cref="IsBeginning"/> in the same way, and for nothing.</summary>
    public const string BeginningPattern = $"^({Letter}({Any}|/)*)?$";

    /// <summary>Whatever a name may have but dots and slashes.</summary>
    private const string Letter = @"[^\x00-,./;-?\[-^`{-\x7F]";

    /// <summary>Whatever a name may have but slashes.</summary>
    private const string Any = @"[^\x00-,/;-?\[-^`{-\x7F]";

    /// <summary>The rule for people, as the rest of a sentence.</summary>
    public const string Rule =
        "must have 1 to 200 bytes of letters and digits of any script, in Unicode's form C, and of . _ : @ ~ - /, must not begin with a dot, and must have no part between slashes that is empty, . or ..";

    /// <summary>What ends a part of a name.</summary>
    public const char Separator = '/';

    private const string Plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:@~-";

    private static readonly SearchValues<char> s_plain = SearchValues.Create(Plain);

    /// <summary>Whether the name keeps the rule.</summary>
    public static bool IsValid(string? name) =>
        IsBeginning(name)
        && (name.AsSpan().IndexOfAnyExcept(s_plain) < 0 || !name!.Split(Separator).Any(part => part is "" or "." or ".."));

    /// <summary>Whether names that keep the rule may begin so.</summary>
    public static bool IsBeginning(string? text)
    {
        if (text is not { Length: > 0 and <= MaxLength } || text[0] is '.' or Separator)
        {
            return false;
        }

        if (text.AsSpan().IndexOfAnyExcept(s_plain) < 0)
        {
            return true;
        }

        foreach (Rune rune in text.EnumerateRunes())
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

        return Encoding.UTF8.GetByteCount(text) <= MaxLength && NormalFormC.Has(text);
    }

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
