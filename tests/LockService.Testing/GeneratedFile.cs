namespace LockService.Testing;

/// <summary>A committed file that a test generates. <c>tests/regenerate.sh</c> runs the tests of the category <c>GeneratedFile</c>.</summary>
public static class GeneratedFile
{
    /// <summary>Whether the tests write their files instead of comparing them.</summary>
    public static bool IsRegenerating => Environment.GetEnvironmentVariable("LOCKSERVICE_REGENERATE") == "1";

    /// <summary>Checks or writes the file at a path relative to the repository root.</summary>
    /// <exception cref="InvalidOperationException">The file is missing or has other contents.</exception>
    public static void Verify(string path, string generated)
    {
        string file = Repository.File(path);
        if (IsRegenerating)
        {
            File.WriteAllText(file, generated);
        }
        else if (!File.Exists(file) || File.ReadAllText(file) != generated)
        {
            throw new InvalidOperationException($"{path} is out of date. Run tests/regenerate.sh, and review and commit its changes.");
        }
    }
}
