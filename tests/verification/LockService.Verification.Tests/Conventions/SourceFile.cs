namespace LockService.Verification.Tests.Conventions;

/// <summary>A text file in the repository.</summary>
/// <param name="Path">The path relative to the repository root, with forward slashes.</param>
/// <param name="Text">The file's contents.</param>
internal sealed record SourceFile(string Path, string Text)
{
    internal IReadOnlyList<string> Lines { get; } = Text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');
}
