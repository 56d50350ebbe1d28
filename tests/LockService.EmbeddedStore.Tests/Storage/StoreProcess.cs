using System.Diagnostics;
using System.Globalization;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>Runs an embedded store in a child process that the test can kill.</summary>
internal sealed class StoreProcess : IDisposable
{
    private readonly Process _process;

    /// <summary>Starts the process. Await <see cref="WaitUntilServingAsync"/> before connecting.</summary>
    internal StoreProcess(string directory, int port) =>
        _process = Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [typeof(StoreProcess).Assembly.Location, "store", directory, port.ToString(CultureInfo.InvariantCulture)]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;

    /// <summary>Kills the process if it is still running.</summary>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    /// <summary>The entry point of the child process. Runs until it is killed or the test process exits.</summary>
    internal static async Task RunAsync(string directory, string port)
    {
        var options = new EmbeddedStoreOptions { Directory = directory, Port = int.Parse(port, CultureInfo.InvariantCulture) };
        using var store = new EmbeddedServer(options, TimeProvider.System, NullLogger<EmbeddedServer>.Instance);
        Console.WriteLine("serves");
        await Console.In.ReadToEndAsync();
    }

    internal async Task WaitUntilServingAsync() =>
        Assert.Equal(
            "serves",
            await Eventually.CompletesAsync("the store is serving", _process.StandardOutput.ReadLineAsync(), TimeSpan.FromMinutes(2))
        );

    internal void Kill() => _process.Kill();
}
