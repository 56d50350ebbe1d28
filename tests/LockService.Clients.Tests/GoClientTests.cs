using LockService.Testing;
using Xunit;

namespace LockService.Clients.Tests;

/// <summary>The client for Go. It needs no other module, so none is looked for.</summary>
public sealed class GoClientTests
{
    [Fact]
    public Task It_passes_its_own_tests() =>
        RunAsync(
            $"LOCKSERVICE_TEST_COMMAND=dotnet '{ServiceProcess.BuiltAssembly}' --LockService:StoreDeadlineMs=60000",
            "go",
            "test",
            "-vet=off",
            "./..."
        );

    /// <summary><c>go vet</c> reads the sources of Go's own packages, too, which takes as long as all other tests: it runs only with <c>LOCKSERVICE_LONG=1</c>.</summary>
    [Fact]
    public async Task The_tools_of_Go_find_nothing()
    {
        Assert.Equal("", await RunAsync("gofmt", "-l", "."));
        if (Environment.GetEnvironmentVariable("LOCKSERVICE_LONG") == "1")
        {
            // Without this setting some of those packages need a C compiler.
            await RunAsync("CGO_ENABLED=0", "go", "vet", "./...");
        }
    }

    /// <param name="command">Variables of the environment, and then a command.</param>
    internal static Task<string> RunAsync(params string[] command) =>
        Tool.RunAsync("env", ["--chdir=go", "GOPROXY=off", "GOFLAGS=-mod=mod", .. command]);
}
