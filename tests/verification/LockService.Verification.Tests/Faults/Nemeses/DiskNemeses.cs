using System.Diagnostics;
using LockService.Testing;

namespace LockService.Verification.Tests.Faults.Nemeses;

/// <summary>Faults that make the ZooKeeper servers' disks full or slow.</summary>
internal static class DiskNemeses
{
    /// <summary>Makes all file writes of one server fail.</summary>
    internal static INemesis FullOnOne { get; } =
        new Nemesis("disk full on one server", NemesisTarget.Servers, (cluster, random, endEarly) =>
            FillAsync([Nemesis.OneOf(random, cluster.ZooKeeper.Servers)], Nemesis.Between(random, 1, 4), endEarly)
        );

    /// <summary>Makes all file writes of two servers fail, so that nothing can be committed.</summary>
    internal static INemesis FullOnQuorum { get; } =
        new Nemesis("disk full on two servers", NemesisTarget.Servers, (cluster, random, endEarly) =>
            FillAsync(Nemesis.Shuffled(random, cluster.ZooKeeper.Servers)[..2], Nemesis.Between(random, 1, 4), endEarly)
        )
        {
            EndsService = true,
        };

    /// <summary>Delays every fsync of one server by up to 2 s.</summary>
    internal static INemesis SlowOnOne { get; } =
        new Nemesis("slow fsync on one server", NemesisTarget.Servers, (cluster, random, endEarly) =>
            SlowAsync(
                [Nemesis.OneOf(random, cluster.ZooKeeper.Servers)],
                Nemesis.Between(random, 0.1, 2),
                Nemesis.Between(random, 3, 7),
                endEarly
            )
        );

    /// <summary>Delays every fsync of all servers by up to 2 s.</summary>
    internal static INemesis SlowOnAll { get; } =
        new Nemesis("slow fsync on all servers", NemesisTarget.Servers, (cluster, random, endEarly) =>
            SlowAsync(cluster.ZooKeeper.Servers, Nemesis.Between(random, 0.1, 2), Nemesis.Between(random, 3, 7), endEarly)
        );

    /// <summary>
    /// Simulates a full disk by setting the servers' file size limit to zero. Every write then fails completely, never partially. The fault
    /// ends by restarting the servers, not by lifting the limit, because a leader that resumes logging after a failed write can leave a gap
    /// in its transaction log.
    /// </summary>
    private static async Task FillAsync(IReadOnlyList<ZooKeeperServer> servers, TimeSpan time, CancellationToken endEarly)
    {
        try
        {
            await Task.WhenAll(servers.Select(server => RunAsync("prlimit", $"--pid={server.ProcessId}", "--fsize=0:")));
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            await Task.WhenAll(
                servers.Select(async server =>
                {
                    await server.StopAsync();
                    await server.BringBackAsync();
                })
            );
        }
    }

    private static async Task SlowAsync(IReadOnlyList<ZooKeeperServer> servers, TimeSpan delay, TimeSpan time, CancellationToken endEarly)
    {
        Process[] tracers = [.. servers.Where(server => server.IsRunning && !server.HasEnded).Select(server => Trace(server, delay))];
        try
        {
            await Nemesis.HoldFaultAsync(time, endEarly);
        }
        finally
        {
            foreach (Process tracer in tracers)
            {
                // Killing strace is safe: the kernel detaches it from the ZooKeeper server, which continues at normal speed.
                tracer.Kill();
                await tracer.WaitForExitAsync(CancellationToken.None);
                tracer.Dispose();
            }
        }
    }

    private static Process Trace(ZooKeeperServer server, TimeSpan delay) =>
        Process.Start(
            "strace",
            [
                "-f",
                "-qq",
                "-o",
                "/dev/null",
                "-p",
                $"{server.ProcessId}",
                "-e",
                "trace=fsync,fdatasync",
                "-e",
                $"inject=fsync,fdatasync:delay_enter={(long)delay.TotalMicroseconds}",
            ]
        );

    private static async Task RunAsync(string tool, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(tool, arguments) { RedirectStandardError = true })!;
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{tool} {string.Join(' ', arguments)}: {errors}");
        }
    }
}
