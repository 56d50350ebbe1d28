using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>
/// Operators search docs/operations/troubleshooting.md for the text of a logged warning, so the page must match the log messages.
/// </summary>
public sealed partial class TroubleshootingTests
{
    private const string Page = "docs/operations/troubleshooting.md";

    /// <summary>The source files of the server, which excludes the client library and the CLI.</summary>
    private static IEnumerable<SourceFile> Service =>
        SourceTree.Product.Where(file =>
            !file.Path.StartsWith("src/LockService.Cli/", StringComparison.Ordinal)
            && !file.Path.StartsWith("src/LockService.Client/", StringComparison.Ordinal)
        );

    [Fact]
    public void Every_warning_has_an_entry() => Service.SelectMany(file => Unexplained(file, SourceTree.File(Page))).ShouldBeNone();

    [Fact]
    public void Every_entry_matches_a_warning() => Stale(SourceTree.File(Page), Service).ShouldBeNone();

    private static IEnumerable<Finding> Unexplained(SourceFile file, SourceFile page) =>
        from Match warning in Warning().Matches(file.Text)
        where !Entries(page).Any(entry => entry.Pattern.IsMatch(warning.Groups[1].Value))
        select new Finding(
            file.Path,
            file.Text[..warning.Index].Count(c => c == '\n') + 1,
            $"'{warning.Groups[1].Value}' has no entry in {Page}. Add one that says what the operator should do."
        );

    private static IEnumerable<Finding> Stale(SourceFile page, IEnumerable<SourceFile> files)
    {
        string[] warnings = [.. files.SelectMany(file => Warning().Matches(file.Text)).Select(warning => warning.Groups[1].Value)];
        return Entries(page)
            .Where(entry => !warnings.Any(entry.Pattern.IsMatch))
            .Select(entry => new Finding(page.Path, entry.Line, "No warning starts with this text. Update or remove the entry."));
    }

    private static IEnumerable<(int Line, Regex Pattern)> Entries(SourceFile page) =>
        page
            .Lines.Index()
            .SkipWhile(line => line.Item != "## Messages in the log")
            .Where(line => line.Item.StartsWith("| `", StringComparison.Ordinal))
            .Select(line =>
                (line.Index + 1, new Regex($"^{Regex.Escape(line.Item.Split('`')[1]).Replace("…", ".*", StringComparison.Ordinal)}"))
            );

    [GeneratedRegex("""LogLevel\.(?:Warning|Error|Critical),\s*"([^"]+)""")]
    private static partial Regex Warning();
}
