using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Interop;

/// <summary>Runs <c>clients/conformance/load.py</c> against every library. It needs both cores, so tests/run.sh runs this class alone.</summary>
[Trait("Category", "Long")]
public sealed class LibraryLoadTests(ITestOutputHelper output)
{
    [Fact]
    public Task Python_withstands_the_load() => RunAsync(ConformanceDrivers.Python);

    [Fact]
    public Task Asyncio_withstands_the_load() => RunAsync(ConformanceDrivers.Asyncio);

    [Fact]
    public async Task TypeScript_withstands_the_load() => await RunAsync(await ConformanceDrivers.BuildNodeAsync());

    [Fact]
    public async Task Go_withstands_the_load() => await RunAsync(await ConformanceDrivers.BuildGoAsync());

    [Fact]
    public async Task Java_withstands_the_load() => await RunAsync(await ConformanceDrivers.BuildJavaAsync());

    [Fact]
    public Task Dotnet_withstands_the_load() => RunAsync(ConformanceDrivers.Dotnet);

    private async Task RunAsync(string[] driver) =>
        output.WriteLine(
            await Tool.RunAsync("/usr/bin/python3", ["conformance/load.py", "--service", ServiceProcess.Executable, .. driver])
        );
}
