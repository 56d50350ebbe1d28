using System.Diagnostics;

namespace LockService.Simulation.Runs;

/// <summary>A process of this program that has one thread for all that happens in virtual time.</summary>
internal static class WorkerProcess
{
    /// <summary>How to start it. What it prints can be read.</summary>
    internal static ProcessStartInfo With(params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(WorkerProcess).Assembly.Location, .. arguments])
        {
            RedirectStandardOutput = true,
        };
        // One thread is all that may run histories; the runtime makes no more where it sees one processor.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "1";
        // Histories leave nothing behind: few collections of much garbage cost least. 64 MiB, in hexadecimal.
        start.Environment["DOTNET_GCgen0size"] = "4000000";
        // For a run of a minute or two, what the compiler does is a large part.
        start.Environment["DOTNET_TieredPGO"] = "0";
        start.Environment["DOTNET_TC_CallCountingDelayMs"] = "0";
        start.Environment["DOTNET_EnableWriteXorExecute"] = "0";
        return start;
    }
}
