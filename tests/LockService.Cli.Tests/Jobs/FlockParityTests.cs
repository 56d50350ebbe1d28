using LockService.Testing;
using Xunit;

namespace LockService.Cli.Tests.Jobs;

/// <summary>Runs the shell usages in flock-usages.txt under <c>flock</c> and under <c>lockctl run</c>, and compares the results.</summary>
[Collection(SharedService.Name)]
[Trait("Category", "Integration")]
public sealed class FlockParityTests(ServiceFixture service)
{
    private static readonly Dictionary<string, string> s_usages = File.ReadAllText(
            Repository.File("tests/LockService.Cli.Tests/Jobs/flock-usages.txt")
        )
        .Split("\n## ")
        .Skip(1)
        .Select(usage => usage.Split('\n', 2))
        .ToDictionary(parts => parts[0], parts => parts[1]);

    public static TheoryData<string, bool> Usages =>
        [
            .. s_usages.Keys.Where(title => !title.StartsWith("Terminal:", StringComparison.Ordinal)).Select(title => (title, false)),
            .. s_usages.Keys.Select(title => (title, true)),
        ];

    [Theory]
    [MemberData(nameof(Usages))]
    public async Task Job_behaves_as_under_flock(string title, bool atTerminal)
    {
        Assert.SkipWhen(
            title.StartsWith("Native:", StringComparison.Ordinal) && !Lockctl.IsNative,
            "The JIT's runtime changes these settings before lockctl can read them."
        );
        string[] parts = s_usages[title].Split("\n=> ");

        string[] results = await Task.WhenAll(RunAsync("flock $ROOT/lock"), RunAsync("$ROOT/bin/lockctl run $NAME --"));

        Assert.True(results[0].Contains(parts[1].Trim(), StringComparison.Ordinal), $"The case does not work under flock:\n{results[0]}");
        Assert.True(results[0] == results[1], $"--- flock\n{results[0]}\n--- lockctl\n{results[1]}");

        Task<string> RunAsync(string wrapper) =>
            ShellScript.RunAsync(service.Address, $"export LOCK=\"{wrapper}\"\n{parts[0]}\n", atTerminal);
    }
}
