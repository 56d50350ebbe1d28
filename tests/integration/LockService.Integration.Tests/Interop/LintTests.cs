using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>The OpenAPI document passes the common linters without any warning or hint.</summary>
public sealed class LintTests
{
    private static readonly string s_contract = Repository.File("openapi.yaml");

    [Fact]
    public Task OpenApi_document_passes_Redocly() =>
        Tool.RunPackageAsync("redocly", "lint", s_contract, "--extends", "recommended-strict", "--format", "stylish");

    [Fact]
    [Trait("Category", "Long")]
    public Task OpenApi_document_passes_Spectral() => Tool.RunPackageAsync("spectral", "lint", s_contract, "--fail-severity", "hint");
}
