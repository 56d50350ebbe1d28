using System.Diagnostics;

namespace LockService.Simulation.Runs;

/// <summary>Starts this program with a single thread-pool thread, which <see cref="Machines.Scheduler"/> needs to be deterministic.</summary>
internal static class WorkerProcess
{
    /// <summary>Returns the start settings for a worker, with its standard output redirected.</summary>
    internal static ProcessStartInfo With(params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(WorkerProcess).Assembly.Location, .. arguments])
        {
            RedirectStandardOutput = true,
        };
        // With one processor, the runtime starts only one thread-pool thread.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "1";
        // Set the garbage collector's generation 0 to 64 MiB (the value is hexadecimal). Nearly all objects become garbage when their
        // simulated run ends, so with a large generation 0 few of them survive a collection, which makes collections cheap.
        start.Environment["DOTNET_GCgen0size"] = "4000000";
        // Reduce JIT overhead. A run lasts only a minute or two, so JIT compilation is a large part of it.
        start.Environment["DOTNET_TieredPGO"] = "0";
        start.Environment["DOTNET_TC_CallCountingDelayMs"] = "0";
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0";
        return start;
    }
}
