namespace LockService.Testing;

/// <summary>The files of the repository that the tests were built from.</summary>
public static class Repository
{
    /// <summary>The repository's root directory, which contains the solution file.</summary>
    public static string Root { get; } = Find(AppContext.BaseDirectory);

    /// <summary>Converts a path relative to the repository root into a full path.</summary>
    public static string File(string path) => Path.Combine(Root, path);

    private static string Find(string directory) =>
        System.IO.File.Exists(Path.Combine(directory, "LockService.sln"))
            ? directory
            : Find(Path.GetDirectoryName(directory) ?? throw new InvalidOperationException("The tests do not run inside the repository."));
}
