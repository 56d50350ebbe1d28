using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>Checks the relative links and heading anchors in Markdown files.</summary>
public sealed partial class LinkTests
{
    private static IEnumerable<SourceFile> Documents => SourceTree.Files.Where(file => file.Path.EndsWith(".md", StringComparison.Ordinal));

    [Fact]
    public void No_link_is_broken()
    {
        Assert.Contains(Documents, file => file.Path.StartsWith("docs/", StringComparison.Ordinal) && Link().IsMatch(file.Text));
        Documents.SelectMany(file => Dead(file, SourceTree.Files)).ShouldBeNone();
    }

    [Fact]
    public void Every_page_is_in_the_site_navigation() =>
        NotInNavigation(Documents, SourceTree.File("deploy/site/mkdocs.yml")).ShouldBeNone();

    private static IEnumerable<Finding> NotInNavigation(IEnumerable<SourceFile> pages, SourceFile site) =>
        pages
            .Where(page =>
                page.Path.StartsWith("docs/", StringComparison.Ordinal)
                && page.Path != "docs/README.md" // The site publishes it as contents.md.
                && !site.Lines.Any(line => line.EndsWith($": {page.Path[5..]}", StringComparison.Ordinal))
            )
            .Select(page => new Finding(page.Path, 1, $"This page is missing from the site navigation. Add it to {site.Path}."));

    private static IEnumerable<Finding> Dead(SourceFile file, IReadOnlyList<SourceFile> files) =>
        file.Lines.SelectMany(
            (line, i) =>
                Link()
                    .Matches(Code().Replace(line, ""))
                    .Where(link => !Exists(file, link.Groups[1].Value, link.Groups[2].Value, files))
                    .Select(link => new Finding(file.Path, i + 1, $"Broken link: {link.Value}"))
        );

    private static bool Exists(SourceFile from, string path, string heading, IReadOnlyList<SourceFile> files)
    {
        string target =
            path.Length == 0
                ? from.Path
                : Path.GetRelativePath(".", Path.Combine(Path.GetDirectoryName(from.Path)!, path)).Replace('\\', '/');
        return heading.Length == 0
            ? files.Any(file => file.Path == target || file.Path.StartsWith(target + "/", StringComparison.Ordinal))
            : files.Any(file => file.Path == target && file.Lines.Any(line => line.StartsWith('#') && Anchor(line) == heading));
    }

    /// <summary>The anchor that GitHub generates for a heading.</summary>
    private static string Anchor(string heading) =>
        NotInAnchor().Replace(heading.TrimStart('#').Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"\]\((?!\w+:|[^)]*\.png\))([^)#\s]*)#?([^)\s]*)\)")]
    private static partial Regex Link();

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex Code();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NotInAnchor();
}
