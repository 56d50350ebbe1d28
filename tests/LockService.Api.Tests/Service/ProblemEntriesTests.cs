using System.Reflection;
using LockService.Api.Problems;
using Xunit;

namespace LockService.Api.Tests.Service;

/// <summary>The type of each problem is the address of its entry in docs/operations/troubleshooting.md.</summary>
public sealed class ProblemEntriesTests(ServiceFixture fixture)
{
    private const BindingFlags Fields = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    [Fact]
    public async Task Every_problem_is_explained_at_its_type()
    {
        ProblemKind[] kinds =
        [
            .. typeof(ProblemKind).Assembly.GetTypes().SelectMany(type => type.GetFields(Fields)).Select(Kind).OfType<ProblemKind>(),
        ];

        Assert.True(kinds.Length > 30, "the problems were not found");
        foreach (ProblemKind kind in kinds)
        {
            string entry = (await fixture.Caller.GetAsync(kind.Type)).Expect(200).Body;
            Assert.StartsWith($"{kind.Code}\n", entry, StringComparison.Ordinal);
            Assert.Contains($"{kind.Status} ", entry, StringComparison.Ordinal);
            Assert.Contains($" {kind.Title}.**", entry, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Unknown_problem_code_returns_404() =>
        (await fixture.Caller.GetAsync("/problems/lock-broken")).ExpectProblem(404, "not-found");

    private static ProblemKind? Kind(FieldInfo field) => field.FieldType == typeof(ProblemKind) ? (ProblemKind?)field.GetValue(null) : null;
}
