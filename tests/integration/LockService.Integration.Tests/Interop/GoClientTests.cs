using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Tests <c>clients/go</c>. The module has no dependencies, so the module proxy is turned off.</summary>
public sealed class GoClientTests
{
    [Fact]
    public Task Client_passes_its_own_tests() => RunAsync(Tool.ServiceCommand, "go", "test", "-vet=off", "./...");

    [Fact]
    public async Task Gofmt_finds_nothing() => Assert.Equal("", await RunAsync("gofmt", "-l", "."));

    /// <summary>Slow because it also analyzes Go's standard library, parts of which would need a C compiler if cgo were enabled.</summary>
    [Fact]
    [Trait("Category", "Long")]
    public Task Go_vet_finds_nothing() => RunAsync("CGO_ENABLED=0", "go", "vet", "./...");

    /// <param name="command">Environment variables, followed by the command.</param>
    internal static Task<string> RunAsync(params string[] command) =>
        Tool.RunAsync("env", ["--chdir=go", "GOPROXY=off", "GOFLAGS=-mod=mod", .. command]);
}
