using System.Diagnostics;
using LockService.Testing;

namespace LockService.Verification.Tests.Faults.Controls;

/// <summary>
/// Builds mutants (see <see cref="Mutant"/>) one at a time in a temporary copy of the sources. Mutants edit only the store and the
/// recipes, so only those projects are compiled. The resulting assemblies replace the original ones in a temporary copy of the built
/// program. Disposal deletes the copied sources and the copied program.
/// </summary>
internal sealed class MutantBuild : IDisposable
{
    /// <summary>The last project references the others, so building it builds them all.</summary>
    private static readonly string[] s_projects = ["LockService.Store", "LockService.Recipes", "LockService.Recipes.Preview"];

    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("lockservice-mutants-");
    private readonly string _program;

    /// <param name="program">The path of the program that is to run with the mutants. It must not be a native build.</param>
    internal MutantBuild(string program)
    {
        _program = Inside($"program/{Path.GetFileName(program)}");
        Copy(Path.GetDirectoryName(program)!, Inside("program"), SearchOption.AllDirectories);
        Copy(Repository.File("src"), Inside("src"), SearchOption.AllDirectories);
        // Copy the files in the repository root, for the build settings such as Directory.Build.props and global.json.
        Copy(Repository.Root, _copy.FullName, SearchOption.TopDirectoryOnly);
    }

    /// <summary>Applies the mutant's edits, compiles them into the copy of the program, and reverts the edits.</summary>
    /// <returns>The path of the copied program. The next call overwrites that copy with the next mutant.</returns>
    /// <exception cref="InvalidOperationException">The mutant no longer matches the sources, or does not compile.</exception>
    internal async Task<string> BuildAsync(SourcePatch mutant)
    {
        IReadOnlyDictionary<string, string> changed = mutant.Apply(path => File.ReadAllText(Inside(path)));
        if (changed.Keys.FirstOrDefault(path => !s_projects.Contains(path.Split('/')[1])) is { } outside)
        {
            throw new InvalidOperationException($"Mutant {mutant.Name} edits {outside}, which is not compiled for mutants.");
        }

        try
        {
            await WriteAsync(changed.Keys, path => changed[path]);
            await CompileAsync(mutant);
        }
        finally
        {
            await WriteAsync(changed.Keys, path => File.ReadAllText(Repository.File(path)));
        }

        foreach (string project in s_projects)
        {
            File.Copy(Inside($"out/{project}.dll"), Inside($"program/{project}.dll"), overwrite: true);
        }

        return _program;
    }

    public void Dispose() => _copy.Delete(recursive: true);

    private static void Copy(string from, string to, SearchOption depth)
    {
        foreach (string file in Directory.EnumerateFiles(from, "*", depth).Where(file => Path.GetFileName(file) != ".git"))
        {
            string copy = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    private async Task WriteAsync(IEnumerable<string> paths, Func<string, string> text)
    {
        foreach (string path in paths)
        {
            await File.WriteAllTextAsync(Inside(path), text(path));
        }
    }

    /// <summary>
    /// Compiles the edited projects. Analyzers are off because a mutant need not follow the style rules. MSBuild node reuse is off because a
    /// lingering node would keep the output pipe open, and reading the output would never finish.
    /// </summary>
    private async Task CompileAsync(SourcePatch mutant)
    {
        string[] arguments =
        [
            "build",
            Inside($"src/{s_projects[^1]}"),
            "--configuration",
            "Release",
            "--output",
            Inside("out"),
            "--nologo",
            "--verbosity",
            "quiet",
            "-nodeReuse:false",
            "-p:RunAnalyzers=false",
            "-p:TreatWarningsAsErrors=false",
            "-p:GenerateDocumentationFile=false",
        ];
        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, WorkingDirectory = _copy.FullName }
        )!;
        string printed = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"Mutant {mutant.Name} does not compile:\n{printed}");
        }
    }

    private string Inside(string path) => Path.Combine(_copy.FullName, path);
}
