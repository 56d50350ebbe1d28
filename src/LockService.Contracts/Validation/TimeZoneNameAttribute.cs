using System.Text.RegularExpressions;

namespace LockService.Contracts.Validation;

/// <summary>
/// The syntax of an IANA time zone name, such as <c>Europe/Berlin</c>. Dots and a leading slash are rejected because the operating system uses
/// the name as a file path.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed partial class TimeZoneNameAttribute : StringFormatAttribute
{
    private const string Syntax = "^[A-Za-z][A-Za-z0-9_+-]{0,40}(/[A-Za-z0-9_+-]{1,40}){0,2}$";

    /// <inheritdoc/>
    public override int MaxLength => 123;

    /// <inheritdoc/>
    public override string? Pattern => Syntax;

    /// <inheritdoc/>
    public override string? FindError(string value) =>
        IsWellFormed(value) ? null : $"must be an IANA time zone name such as Europe/Berlin, but is {ValidationErrors.Quote(value)}.";

    internal static bool IsWellFormed(string value) => SyntaxRegex().IsMatch(value);

    // In .NET, "$" also matches before a trailing line feed.
    [GeneratedRegex(Syntax + "(?!\\n)")]
    private static partial Regex SyntaxRegex();
}
