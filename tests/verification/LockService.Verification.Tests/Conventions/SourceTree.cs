using LockService.Testing;

namespace LockService.Verification.Tests.Conventions;

/// <summary>The text files of this repository, for the checks that neither the compiler nor an analyzer can do.</summary>
internal static class SourceTree
{
    /// <summary>The directories to skip: <c>.git</c>, and those with build output or tool caches.</summary>
    private static readonly string[] s_notTracked =
    [
        ".git",
        "artifacts",
        ".data",
        ".vs",
        ".vscode",
        "TestResults",
        "node_modules",
        "dist",
        "__pycache__",
        ".mypy_cache",
        ".ruff_cache",
        "bin",
        "obj",
    ];

    /// <summary>Every text file outside the skipped directories.</summary>
    internal static IReadOnlyList<SourceFile> Files { get; } = [.. Walk(Repository.Root).Select(Read).OfType<SourceFile>()];

    /// <summary>The C# files of the product.</summary>
    internal static IReadOnlyList<SourceFile> Product { get; } = [.. Files.Where(file => IsUnder(file, "src/", ".cs"))];

    internal static SourceFile File(string path) => Files.Single(file => file.Path == path);

    private static IEnumerable<string> Walk(string directory) =>
        Directory
            .EnumerateFileSystemEntries(directory)
            .Where(entry => !s_notTracked.Contains(Path.GetFileName(entry)))
            .SelectMany(entry => Directory.Exists(entry) ? Walk(entry) : [entry]);

    /// <returns>Null if the file is not text.</returns>
    private static SourceFile? Read(string path)
    {
        string text = System.IO.File.ReadAllText(path);
        bool isText = !text.Contains('\0', StringComparison.Ordinal);
        return isText ? new SourceFile(Path.GetRelativePath(Repository.Root, path).Replace('\\', '/'), text) : null;
    }

    private static bool IsUnder(SourceFile file, string directory, string ending) =>
        file.Path.StartsWith(directory, StringComparison.Ordinal) && file.Path.EndsWith(ending, StringComparison.Ordinal);
}
