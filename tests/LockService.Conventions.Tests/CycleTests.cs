using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace LockService.Conventions.Tests;

/// <summary>The namespaces of a project know each other in one direction only, so that each can be understood without those above it.</summary>
public sealed class CycleTests
{
    [Fact]
    public void Folders_of_a_project_know_each_other_one_way() =>
        Repository.Product.GroupBy(file => file.Project).SelectMany(project => Cycles([.. project])).ShouldBeNone();

    [Fact]
    public void A_cycle_over_three_folders_is_found() =>
        Cycles([
                File("A", "using LockService.Recipes.B;"),
                File("B", "using System;\nusing LockService.Recipes.C;"),
                File("C", "using LockService.Recipes.A;"),
            ])
            .ShouldBeOneAtLine(1);

    [Fact]
    public void Folders_that_know_each_other_one_way_are_no_cycle() =>
        Cycles([
                File("A", "using LockService.Recipes.B;\nusing LockService.Recipes.C;"),
                File("B", "using LockService.Recipes.C;\nusing LockService.Recipes;\nusing LockService.ZooKeeper;"),
                File("C", "using LockService.Recipes.C;"),
            ])
            .ShouldBeNone();

    private static SourceFile File(string folder, string text) =>
        new($"src/LockService.Recipes/{folder}/One.cs", $"{text}\nnamespace LockService.Recipes.{folder};");

    /// <summary>
    /// One finding for each cycle. The root of a project is not among the folders: it is what all of them serve, and what its users see of them.
    /// </summary>
    private static IEnumerable<Finding> Cycles(IReadOnlyList<SourceFile> files)
    {
        var known = new Dictionary<string, List<(string Folder, Finding Import)>>();
        foreach (SourceFile file in files)
        {
            string folder = FolderOf(file);
            known.TryAdd(folder, []);
            foreach (UsingDirectiveSyntax import in file.Nodes<UsingDirectiveSyntax>())
            {
                string prefix = file.Project + ".";
                if (
                    import.Name?.ToString() is { } name
                    && name.StartsWith(prefix, StringComparison.Ordinal)
                    && name[prefix.Length..] != folder
                    && folder.Length > 0
                )
                {
                    known[folder]
                        .Add(
                            (name[prefix.Length..], file.Finding(import, $"{folder} knows {name[prefix.Length..]}, which knows it again."))
                        );
                }
            }
        }

        var done = new HashSet<string>();
        return known.Keys.Order(StringComparer.Ordinal).Select(folder => FindFrom(folder, known, [], done)).OfType<Finding>();
    }

    /// <summary>The import that closes a cycle, looked for in depth; null if there is none that was not found before.</summary>
    private static Finding? FindFrom(
        string folder,
        Dictionary<string, List<(string Folder, Finding Import)>> known,
        HashSet<string> above,
        HashSet<string> done
    )
    {
        if (done.Contains(folder))
        {
            return null;
        }

        above.Add(folder);
        foreach ((string next, Finding import) in known.GetValueOrDefault(folder) ?? [])
        {
            if (above.Contains(next))
            {
                done.UnionWith(above);
                return import;
            }

            if (FindFrom(next, known, above, done) is { } found)
            {
                return found;
            }
        }

        above.Remove(folder);
        done.Add(folder);
        return null;
    }

    /// <summary>Below the project's namespace; empty for the files in that.</summary>
    private static string FolderOf(SourceFile file) => string.Join('.', file.Namespace);
}
