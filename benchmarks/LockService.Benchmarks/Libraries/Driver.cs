using System.Diagnostics;
using System.Text.Json.Nodes;
using LockService.Testing;

namespace LockService.Benchmarks.Libraries;

/// <summary>A process that calls one library as its input directs; see <c>clients/conformance/README.md</c>. Not thread-safe.</summary>
internal sealed class Driver(Library library, Process process) : IAsyncDisposable
{
    internal static async Task<Driver> StartAsync(Library library, Uri service)
    {
        var start = new ProcessStartInfo("sh", ["-ec", library.Script])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var driver = new Driver(library, Process.Start(start)!);
        await driver.RunAsync($$"""{"do":"open","urls":["{{service.GetLeftPart(UriPartial.Authority)}}"]}""");
        await driver.RunAsync($$"""{"do":"lock","name":"kept-{{library.Key}}","ttlMs":86400000}""");
        return driver;
    }

    /// <summary>Lets each of several concurrent callers acquire and release a lock once.</summary>
    /// <param name="name">The lock's name, in which <c>{i}</c> stands for the number of the caller if there are several.</param>
    /// <param name="callers">The number of callers.</param>
    /// <returns>
    /// The library's time. The driver's pipes, JSON and threads can take as long as a request, so this subtracts the time of a step that
    /// only looks at a lease in memory.
    /// </returns>
    internal async Task<TimeSpan> CycleAsync(string name, int callers)
    {
        TimeSpan cycles = await TimeAsync($$"""{"do":"lock","name":"{{name}}","waitMs":60000,"holdMs":0}""", callers);
        TimeSpan overhead = await TimeAsync($$"""{"do":"lease","name":"kept-{{library.Key}}"}""", callers);
        return cycles - overhead;
    }

    /// <summary>Starts a consumer whose handler does nothing, and stops it after a number of messages.</summary>
    /// <returns>The time until it has stopped, which includes its last ack.</returns>
    internal Task<TimeSpan> ConsumeAsync(string queue, int messages, int concurrency) =>
        TimeAsync($$"""{"do":"work","name":"{{queue}}","count":{{messages}},"concurrency":{{concurrency}} }""", callers: 1);

    public async ValueTask DisposeAsync()
    {
        // A held lease keeps Node.js running.
        if (!process.HasExited)
        {
            await RunAsync($$"""{"do":"release","name":"kept-{{library.Key}}"}""");
        }

        process.StandardInput.Close();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    private async Task<TimeSpan> TimeAsync(string step, int callers)
    {
        long start = TimeProvider.System.GetTimestamp();
        if (callers == 1)
        {
            await RunAsync(step);
            return TimeProvider.System.GetElapsedTime(start);
        }

        await RunAsync($$"""{"do":"spawn","id":"callers","count":{{callers}},"step":{{step}} }""");
        JsonNode joined = await RunAsync("""{"do":"join","id":"callers"}""");
        if ((int?)joined["outcomes"]!["ok"] != callers)
        {
            throw new InvalidOperationException($"The {library.Title} library failed {step}: {joined.ToJsonString()}");
        }

        return TimeProvider.System.GetElapsedTime(start);
    }

    private async Task<JsonNode> RunAsync(string step)
    {
        await process.StandardInput.WriteLineAsync(step);
        string line = await process.StandardOutput.ReadLineAsync()
            ?? throw new InvalidOperationException($"The driver of the {library.Title} library has exited. Its error is printed above.");
        JsonNode result = JsonNode.Parse(line)!;
        return result["error"] is null ? result : throw new InvalidOperationException($"The {library.Title} library failed {step}: {line}");
    }
}
