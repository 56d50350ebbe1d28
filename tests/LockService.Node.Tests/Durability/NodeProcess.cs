using System.Diagnostics;
using System.Globalization;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Node.Tests.Durability;

/// <summary>A node in a process of its own, which can be killed.</summary>
internal sealed class NodeProcess : IDisposable
{
    private readonly Process _process;

    /// <summary>Starts it; it does not serve yet.</summary>
    internal NodeProcess(string directory, int port) =>
        _process = Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [typeof(NodeProcess).Assembly.Location, "node", directory, port.ToString(CultureInfo.InvariantCulture)]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;

    /// <summary>Kills the process if it still runs.</summary>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    /// <summary>What the process runs, until it is killed or the test's process ends.</summary>
    internal static async Task RunAsync(string directory, string port)
    {
        var options = new NodeOptions { Directory = directory, Port = int.Parse(port, CultureInfo.InvariantCulture) };
        using var node = new ZooKeeperNode(options, TimeProvider.System, NullLogger<ZooKeeperNode>.Instance);
        Console.WriteLine("serves");
        await Console.In.ReadToEndAsync();
    }

    internal async Task ServesAsync() =>
        Assert.Equal(
            "serves",
            await Eventually.CompletesAsync("the node serves", _process.StandardOutput.ReadLineAsync(), TimeSpan.FromMinutes(2))
        );

    /// <summary>Ends the process like a crash would.</summary>
    internal void Kill() => _process.Kill();
}
