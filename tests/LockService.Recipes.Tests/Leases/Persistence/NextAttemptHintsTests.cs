using LockService.Recipes.Leases.Persistence;
using Xunit;

namespace LockService.Recipes.Tests.Leases.Persistence;

/// <summary>Tests that <see cref="NextAttemptHints"/> takes a bounded amount of memory.</summary>
public sealed class NextAttemptHintsTests
{
    [Fact]
    public void Old_hints_are_forgotten_after_10000_entries()
    {
        var hints = new NextAttemptHints();

        for (int i = 0; i <= 10_000; i++)
        {
            hints.MarkGone($"{i}");
        }

        Assert.False(hints.IsGone("0"));
        Assert.True(hints.IsGone("10000"));
    }
}
