using System.Globalization;
using LockService.Verification.Tests.Faults.Clusters;

namespace LockService.Verification.Tests.Faults.Reports;

/// <summary>The resource usage of an instance's process, from <c>/proc</c>.</summary>
/// <param name="ResidentKiB">Resident memory, in KiB.</param>
/// <param name="Handles">The number of open file descriptors, including sockets.</param>
/// <param name="Threads">The number of threads.</param>
internal readonly record struct Footprint(long ResidentKiB, int Handles, int Threads)
{
    internal static Footprint Of(Instance instance)
    {
        string process = string.Create(CultureInfo.InvariantCulture, $"/proc/{instance.Process!.ProcessId}");
        string[] status = File.ReadAllLines($"{process}/status");
        return new Footprint(Number(status, "VmRSS:"), Directory.GetFiles($"{process}/fd").Length, (int)Number(status, "Threads:"));
    }

    public override string ToString() => $"{ResidentKiB / 1024} MiB, {Handles} handles, {Threads} threads";

    private static long Number(string[] status, string name) =>
        long.Parse(
            status
                .First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..]
                .Replace("kB", "", StringComparison.Ordinal),
            CultureInfo.InvariantCulture
        );
}
