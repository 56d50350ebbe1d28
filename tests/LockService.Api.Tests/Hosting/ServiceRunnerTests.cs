using System.Text.RegularExpressions;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

[Trait("Category", "Integration")]
public sealed partial class ServiceRunnerTests
{
    [Fact]
    public async Task Every_test_variable_in_the_sources_causes_a_warning()
    {
        string[] variables = [$"TEST_LOCKSERVICE_STORE_PORT={FreePort.Next()}", "TEST_LOCKSERVICE_PAGE_ENTRIES=2"];
        IEnumerable<string> inSources = Directory
            .EnumerateFiles(Repository.File("src"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => TestVariable().Matches(File.ReadAllText(file)))
            .Select(match => match.Value);
        Assert.Equal(variables.Select(variable => variable.Split('=')[0]).ToHashSet(), inSources.ToHashSet());

        await using ServiceProcess service = await ServiceProcess.StartPatientAsync("", variables, ["--LockService:Store=memory"]);
        await Eventually.TrueAsync("the start is logged", () => service.Log.Contains("Now listening", StringComparison.Ordinal));

        Assert.All(variables, variable => Assert.Contains($"{variable} is only for", service.Log, StringComparison.Ordinal));
    }

    [GeneratedRegex(@"\bTEST_[A-Z_]+")]
    private static partial Regex TestVariable();
}
