using Xunit;

namespace LockService.Conventions.Tests;

public sealed class NamingTests
{
    private static readonly string[] s_forbiddenEndings =
    [
        "Manager",
        "Helper",
        "Helpers",
        "Util",
        "Utils",
        "Impl",
        "Base",
        "Common",
        "Info",
    ];

    [Fact]
    public void No_type_name_has_a_vague_suffix() => Repository.Product.Concat(Repository.Tests).SelectMany(VagueNames).ShouldBeNone();

    [Theory]
    [InlineData("class LockManager;")]
    [InlineData("class Outer { struct PathUtil; }")]
    [InlineData("record SessionInfo(int Id);")]
    [InlineData("enum KindBase { }")]
    public void Vague_suffix_is_reported(string text) => VagueNames(new SourceFile("src/P/A.cs", text)).ShouldBeOneAtLine(1);

    [Fact]
    public void Name_that_only_contains_a_vague_word_is_allowed() =>
        VagueNames(new SourceFile("src/P/A.cs", "class Database; class InformedChoice; class Managers;")).ShouldBeNone();

    [Fact]
    public void No_type_has_the_name_of_a_namespace() =>
        Repository.Product.Concat(Repository.Tests).GroupBy(file => file.Project).SelectMany(NamesUsedTwice).ShouldBeNone();

    [Fact]
    public void Type_with_the_name_of_a_namespace_is_reported() =>
        NamesUsedTwice([new("src/P/Session/Loop.cs", "namespace P.Session; class Loop;"), new("src/P/Session.cs", "\nclass Session;")])
            .ShouldBeOneAtLine(2);

    private static IEnumerable<Finding> VagueNames(SourceFile file) =>
        from type in file.Types
        from ending in s_forbiddenEndings
        where type.Identifier.Text.EndsWith(ending, StringComparison.Ordinal)
        select file.Finding(type.Identifier, $"{type.Identifier.Text} has the vague suffix {ending}. Name it after what it represents.");

    /// <summary>A namespace hides a type with the same name, which then needs an alias or a qualified name.</summary>
    private static IEnumerable<Finding> NamesUsedTwice(IEnumerable<SourceFile> project)
    {
        List<SourceFile> files = [.. project];
        HashSet<string> namespaces = [.. files.SelectMany(file => file.Namespace)];
        return from file in files
            from type in file.Types
            where namespaces.Contains(type.Identifier.Text)
            select file.Finding(type.Identifier, $"This project also has a namespace named {type.Identifier.Text}. Rename one of them.");
    }
}
