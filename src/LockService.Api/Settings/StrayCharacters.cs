using System.Globalization;

namespace LockService.Api.Settings;

/// <summary>
/// Finds what an environment file leaves in a value where a shell would have removed it. A path with such a character is still a valid
/// path, so the service would start a new store there and grant held locks again.
/// </summary>
internal static class StrayCharacters
{
    private const string Comment = " #";

    private static readonly char[] s_quotes = ['"', '\'', '\u2018', '\u2019', '\u201C', '\u201D'];

    /// <returns>The cause and the cure; null if the value has no stray character.</returns>
    internal static string? FindError(string value)
    {
        string? error = value switch
        {
            _ when value.Any(IsInvisible) =>
                "contains an invisible character. Remove it, and save an environment file as UTF-8 with LF line ends.",
            _ when value.Contains('\uFFFD', StringComparison.Ordinal) => "was not saved as UTF-8. Save it in that encoding.",
            _ when value.Contains(Comment, StringComparison.Ordinal) => "contains a comment. Move the comment to a line of its own.",
            _ when value.Trim() != value => "starts or ends with a space. Remove the space.",
            _ when IsQuoted(value) => "is in quotes. Remove them.",
            ['~', '/' or '\\', ..] => "starts with a ~ that no shell has expanded. Write the full path.",
            _ => null,
        };
        return error is null ? null : $"'{Show(value)}' {error}";
    }

    /// <summary>The value that the operator probably meant.</summary>
    internal static string Remove(string value)
    {
        string uncommented = value.Replace('\t', ' ').Split(Comment)[0];
        string bare = string.Concat(uncommented.Where(character => !IsInvisible(character))).Trim();
        bare = IsQuoted(bare) ? bare.Trim(s_quotes) : bare;
        return bare is ['~', '/' or '\\', ..] ? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile) + bare[1..] : bare;
    }

    /// <summary>Writes invisible characters as escapes, such as <c>\r</c>.</summary>
    internal static string Show(string value) =>
        string.Concat(
            value.Select(character =>
                character switch
                {
                    '\r' => @"\r",
                    '\n' => @"\n",
                    '\t' => @"\t",
                    _ when IsInvisible(character) => $@"\u{(int)character:X4}",
                    _ => $"{character}",
                }
            )
        );

    /// <summary>The two joiners are part of ordinary words in Persian and Indic scripts.</summary>
    private static bool IsInvisible(char character) =>
        char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format && character is not ('\u200C' or '\u200D');

    /// <summary>One double quote counts too, because Windows turns the argument <c>"C:\data\"</c> into <c>C:\data"</c>.</summary>
    private static bool IsQuoted(string value) =>
        value is ['"', ..] or [.., '"'] || (value.Length > 1 && s_quotes.Contains(value[0]) && s_quotes.Contains(value[^1]));
}
