using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>A violation of a coding convention.</summary>
/// <param name="Path">The file's path, relative to the repository root.</param>
/// <param name="Line">The 1-based line number.</param>
/// <param name="Message">What is wrong and how to fix it.</param>
internal sealed record Finding(string Path, int Line, string Message)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Path}:{Line}: {Message}";
}

/// <summary>Assertions on the findings of a rule.</summary>
internal static class Findings
{
    /// <summary>Fails with one line per finding.</summary>
    internal static void ShouldBeNone(this IEnumerable<Finding> findings)
    {
        List<Finding> all = [.. findings];
        if (all.Count > 0)
        {
            Assert.Fail(string.Join('\n', all));
        }
    }
}
