using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Compiles and tests the copy of <c>clients/typescript</c> in the test output directory.</summary>
public sealed class TypeScriptClientTests
{
    private const string Package = "typescript";

    private static readonly Lazy<Task> s_compiled = new(async () =>
    {
        await Tool.RunPackageAsync("tsc", "--project", Package);
        await Tool.RunPackageAsync("tsc", "--project", $"{Package}/test");
    });

    /// <summary>Compiles the package and its tests, once per test run.</summary>
    internal static Task Compiled => s_compiled.Value;

    [Fact]
    public async Task Client_passes_its_own_tests()
    {
        await Compiled;
        await Tool.RunAsync("env", Tool.ServiceCommand, "node", "--test", "--test-force-exit", $"{Package}/test/dist/index.js");
    }

    /// <summary><c>npm run contract</c> regenerates the types.</summary>
    [Fact]
    public Task Generated_types_match_openapi_yaml() =>
        Tool.RunPackageAsync("openapi-typescript", Repository.File("openapi.yaml"), "--output", $"{Package}/src/contract.ts", "--check");
}
