using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>Checks the dependencies between the folders of a project. Between projects, the compiler does that.</summary>
public sealed partial class ImportTests
{
    /// <summary>
    /// The namespaces that each namespace imports. The analyzers ensure that namespaces match folders, and that every import is used. The
    /// files at the top of a project are left out, because they put its folders together.
    /// </summary>
    private static readonly ILookup<string, string> s_imports = (
        from file in SourceTree.Product
        let folders = file.Path.Split('/')[1..^1]
        where folders.Length > 1
        from import in Import().Matches(file.Text)
        select (From: string.Join('.', folders), To: import.Groups[1].Value)
    )
        .Distinct()
        .ToLookup(import => import.From, import => import.To);

    [Fact]
    public void Folders_have_no_dependency_cycles()
    {
        HashSet<string> visited = [];
        Assert.NotEmpty(s_imports);
        Assert.All(s_imports.Select(imports => imports.Key), folder => Visit(folder, []));

        void Visit(string folder, string[] path)
        {
            Assert.False(path.Contains(folder), $"These imports end in a cycle: {string.Join(" -> ", path)} -> {folder}");
            if (visited.Add(folder))
            {
                foreach (string next in s_imports[folder])
                {
                    Visit(next, [.. path, folder]);
                }
            }
        }
    }

    /// <summary>
    /// In these projects, the previews are only a folder. <c>Hosting</c> starts the instance, so it has to name them, and <c>Settings</c>
    /// parses the setting of the bridges.
    /// </summary>
    [Theory]
    [InlineData("LockService.Api.")]
    [InlineData("LockService.Contracts.")]
    public void Stable_folders_do_not_import_previews(string project)
    {
        Assert.Contains(s_imports, imports => imports.Key.StartsWith(project, StringComparison.Ordinal));
        Assert.Empty(
            from imports in s_imports
            where imports.Key.StartsWith(project, StringComparison.Ordinal) && imports.Key != "LockService.Api.Hosting"
            from import in imports
            where !IsPreview(imports.Key) && IsPreview(import)
            where (imports.Key, import) != ("LockService.Api.Settings", "LockService.Recipes.Preview.Bridges")
            select imports.Key
        );
    }

    private static bool IsPreview(string name) => name.Split('.').Contains("Preview");

    [GeneratedRegex(@"^using (LockService[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Import();
}
