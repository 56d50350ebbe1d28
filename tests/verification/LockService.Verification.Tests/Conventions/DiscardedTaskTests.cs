using System.Text.RegularExpressions;
using Xunit;

namespace LockService.Verification.Tests.Conventions;

/// <summary>The exception of a discarded task goes unnoticed, so the service starts such tasks with <c>BackgroundWork</c>.</summary>
public sealed partial class DiscardedTaskTests
{
    [Theory]
    [InlineData("src/LockService.Store/")]
    [InlineData("src/LockService.Recipes/")]
    [InlineData("src/LockService.Recipes.Preview/")]
    [InlineData("src/LockService.Api/")]
    public void Service_discards_no_task(string project)
    {
        Assert.Contains(SourceTree.Product, file => file.Path.StartsWith(project, StringComparison.Ordinal));
        (
            from file in SourceTree.Product
            where file.Path.StartsWith(project, StringComparison.Ordinal) && Path.GetFileName(file.Path) != "BackgroundWork.cs"
            from line in file.Lines.Index()
            where DiscardedTask().IsMatch(line.Item)
            select new Finding(file.Path, line.Index + 1, "Start this task with BackgroundWork.Start.")
        ).ShouldBeNone();
    }

    [GeneratedRegex(@"\b_ = (?!await )(.*Async\(|Task\.)|\basync void\b")]
    private static partial Regex DiscardedTask();
}
