using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>The package in <c>clients/typescript</c>. The build puts a copy beside the tests, which is compiled and tested there.</summary>
public sealed class TypeScriptClientTests
{
    private const string Package = "typescript";

    private static readonly Lazy<Task> s_compiled = new(async () =>
    {
        await Tool.RunPackageAsync("tsc", "--project", Package);
        await Tool.RunPackageAsync("tsc", "--project", $"{Package}/test");
    });

    /// <summary>The package and its tests in JavaScript, once for all who use them.</summary>
    internal static Task Compiled => s_compiled.Value;

    [Fact]
    public async Task It_passes_its_own_tests()
    {
        await Compiled;
        await Tool.RunAsync(
            "env",
            $"LOCKSERVICE_TEST_SERVICE={ServiceProcess.BuiltAssembly}",
            "node",
            "--test",
            "--test-force-exit",
            $"{Package}/test/dist/index.js"
        );
    }

    /// <summary><c>npm run contract</c> makes them anew.</summary>
    [Fact]
    public Task Its_types_are_those_of_the_contract() =>
        Tool.RunPackageAsync("openapi-typescript", Repository.File("openapi.yaml"), "--output", $"{Package}/src/contract.ts", "--check");
}
