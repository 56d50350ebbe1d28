using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Conventions.Tests;

/// <summary>Documents use the terms of the field, by which readers search. docs/glossary.md explains them.</summary>
public sealed partial class WordTests
{
    private static readonly (Regex Word, string Instead)[] s_words =
    [
        (Whole("hang(s|ing)? up|hung up"), "disconnect"),
        (Whole("in line|(leave|out of) the line"), "queue"),
        (Whole("(state|node) inside"), "embedded store"),
        (Whole("the lead"), "leadership"),
        (Whole("breaks? (a|the) lock"), "force-release"),
        (Whole("circles?"), "deadlock"),
        (Whole("he|his|him|himself"), "they, or the caller"),
    ];

    /// <summary>The pages for users. Those in docs/reference are made of the contract.</summary>
    private static IEnumerable<SourceFile> Pages =>
        Repository.Files.Where(file =>
            file.Path is "README.md" or "examples/README.md"
            || (
                file.Path.StartsWith("docs/", StringComparison.Ordinal)
                && file.Path.EndsWith(".md", StringComparison.Ordinal)
                && !file.Path.StartsWith("docs/reference/", StringComparison.Ordinal)
            )
        );

    /// <summary>What is said in code, its messages and its comments.</summary>
    private static IEnumerable<SourceFile> Sources =>
        Repository.Files.Where(file =>
            file.Path.StartsWith("src/", StringComparison.Ordinal) && Path.GetExtension(file.Path) is ".cs" or ".js"
        );

    [Fact]
    public void Pages_use_the_terms_of_the_field() => Pages.SelectMany(Homemade).ShouldBeNone();

    [Fact]
    public void Sources_use_them_too() => Sources.SelectMany(Homemade).ShouldBeNone();

    [Theory]
    [InlineData("They stand in line.")]
    [InlineData("If you hang up, it ends.")]
    [InlineData("The caller gets his lock.")]
    public void Another_word_is_found(string text) => Homemade(new SourceFile("a.md", $"# One\n{text}\n")).ShouldBeOneAtLine(2);

    [Theory]
    [InlineData("A line of the log is `he`.")]
    [InlineData("The leader leads.")]
    public void Terms_are_not(string text) => Homemade(new SourceFile("a.md", $"# One\n{text}\n")).ShouldBeNone();

    private static IEnumerable<Finding> Homemade(SourceFile file) =>
        from word in s_words
        from finding in file.LinesWhere(
            line => word.Word.IsMatch(Code().Replace(line, "")),
            $"Write '{word.Instead}': readers search for the terms of the field."
        )
        select finding;

    private static Regex Whole(string words) => new($@"\b({words})\b", RegexOptions.IgnoreCase);

    [GeneratedRegex("`[^`]*`")]
    private static partial Regex Code();
}
