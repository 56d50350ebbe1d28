namespace LockService.Benchmarks.Startup;

/// <summary>A cgroup with a CPU quota, which is how Kubernetes enforces a CPU limit. Creating one needs root.</summary>
internal sealed class CpuQuota : IDisposable
{
    private const string Root = "/sys/fs/cgroup";

    /// <summary>The default of the kernel and of Kubernetes.</summary>
    private const int PeriodMicroseconds = 100_000;

    private readonly string _directory;

    /// <param name="cpus">The limit, such as 0.25 for a quarter of a CPU.</param>
    internal CpuQuota(double cpus)
    {
        bool isVersion2 = File.Exists($"{Root}/cgroup.controllers");
        _directory = $"{(isVersion2 ? Root : $"{Root}/cpu")}/lockservice-benchmark-{Environment.ProcessId}";
        Directory.CreateDirectory(_directory);
        File.WriteAllText($"{_directory}/{(isVersion2 ? "cpu.max" : "cpu.cfs_quota_us")}", $"{cpus * PeriodMicroseconds:0}");
    }

    /// <summary>A command that enters the cgroup before it executes its arguments, so that the runtime sees the limit when it starts.</summary>
    internal string[] Wrapper => ["sh", "-c", """echo $$ > "$0" && exec "$@" """, $"{_directory}/cgroup.procs"];

    /// <summary>Deletes the cgroup. Its processes must have exited.</summary>
    public void Dispose() => Directory.Delete(_directory);
}
