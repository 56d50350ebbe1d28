using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>The usual linters of OpenAPI documents have nothing to say, not even a warning or a hint.</summary>
public sealed class LintTests
{
    private static readonly string s_contract = Repository.File("openapi.yaml");

    [Fact]
    public Task Redocly_finds_nothing_in_the_contract() =>
        Tool.RunPackageAsync("redocly", "lint", s_contract, "--extends", "recommended-strict", "--format", "stylish");

    [Fact]
    public Task Spectral_finds_nothing_in_the_contract() => Tool.RunPackageAsync("spectral", "lint", s_contract, "--fail-severity", "hint");
}
