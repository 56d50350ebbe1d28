using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json;
using LockService.Simulation.Runs;
using Xunit;
using Xunit.Sdk;

namespace LockService.Simulation.Scenarios;

/// <summary>Runs a test in virtual time, where an hour passes instantly and the machine's speed does not matter.</summary>
/// <remarks>
/// Virtual time needs a thread pool with exactly one thread, and xUnit cannot run with such a pool. Each test body (a scenario) is
/// therefore sent to a worker process. There is at most one worker for each core, and each executes one scenario at a time. A debugger
/// that is attached to the tests does not stop in a worker; use <see cref="ScenarioDebugger"/> instead.
/// </remarks>
internal static class Scenario
{
    /// <summary>
    /// The real-time limit for one scenario. Most take milliseconds, so a scenario that exceeds it is assumed to be in an endless loop.
    /// </summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);

    private static readonly SemaphoreSlim s_freeCores = new(Environment.ProcessorCount);
    private static readonly ConcurrentStack<Process> s_idleWorkers = new();

    /// <summary>Runs a test body in a worker process.</summary>
    /// <param name="scenario">
    /// The test body, as a lambda. Its captured variables are copied as JSON, so they must be serializable, like a theory's parameters.
    /// </param>
    /// <exception cref="XunitException">The test failed. The message ends with the command that debugs it.</exception>
    internal static async Task RunAsync(Func<VirtualCluster, Task> scenario)
    {
        string failure = await (ScenarioDebugger.IsRunning ? ScenarioRunner.RunAsync(scenario) : RunInWorkerAsync(scenario));
        if (failure.Length == 0)
        {
            return;
        }

        if (TestContext.Current.TestMethod is { } test)
        {
            failure += "\n" + ScenarioDebugger.Instructions($"{test.TestClass.TestClassName}.{test.MethodName}");
        }

        throw new XunitException(failure);
    }

    /// <returns>The failure message, which is empty if the scenario passed.</returns>
    private static async Task<string> RunInWorkerAsync(Func<VirtualCluster, Task> scenario)
    {
        string script = JsonSerializer.Serialize(Script.Of(scenario));
        await s_freeCores.WaitAsync();
        Process? worker = null;
        try
        {
            worker = s_idleWorkers.TryPop(out Process? idle) ? idle : StartWorker(scenario.Method.Module.Assembly);
            await worker.StandardInput.WriteLineAsync(script);
            string result = await worker.StandardOutput.ReadLineAsync().WaitAsync(s_timeout, TimeProvider.System)
                ?? throw new IOException("The worker process has exited.");
            string failure = JsonSerializer.Deserialize<string>(result)!;
            s_idleWorkers.Push(worker);
            return failure;
        }
        catch (Exception e) when (e is IOException or TimeoutException or JsonException)
        {
            worker?.Kill();
            return $"The scenario's worker returned no result: {e.Message}";
        }
        finally
        {
            s_freeCores.Release();
        }
    }

    /// <summary>Starts a worker. It exits when its standard input closes, which happens when this process exits.</summary>
    private static Process StartWorker(Assembly tests)
    {
        ProcessStartInfo start = WorkerProcess.With(ScenarioRunner.Argument, tests.Location);
        start.RedirectStandardInput = true;
        return Process.Start(start)!;
    }
}
