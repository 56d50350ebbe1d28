using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Compares the OpenAPI document with those in <c>tests/integration/baselines</c>.</summary>
public sealed class CompatibilityTests
{
    [Fact]
    public Task Stable_operations_have_no_breaking_change_since_any_release() =>
        Tool.RunScriptAsync("compatibility.test.js", Repository.Root);
}
