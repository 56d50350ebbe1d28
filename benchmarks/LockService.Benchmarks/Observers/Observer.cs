using System.Diagnostics;
using System.Text.Json;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Observers;

/// <summary>
/// Lease holders and a health probe in a process of their own. Inside an overloaded load generator they could be late for reasons that are
/// not the server's.
/// </summary>
/// <remarks>
/// The child is this program with <see cref="Command"/>. It prints a line when all leases are granted, and runs until its standard input
/// closes. It then prints its <see cref="Observations"/> as JSON.
/// </remarks>
internal sealed class Observer(Process child) : IDisposable
{
    internal const string Command = "observe";

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(250);

    /// <summary>Starts the child, and waits until its holders have their leases.</summary>
    internal static async Task<Observer> StartAsync(ObserverPlan plan)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "LockService.Benchmarks");
        var start = new ProcessStartInfo(program, [Command, JsonSerializer.Serialize(plan)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        Process child = Process.Start(start)!;
        await Eventually.CompletesAsync("the holders have their leases", child.StandardOutput.ReadLineAsync(), TimeSpan.FromMinutes(1));
        return new Observer(child);
    }

    /// <summary>The main method of the child.</summary>
    internal static async Task RunAsync(string planJson)
    {
        ObserverPlan plan = JsonSerializer.Deserialize<ObserverPlan>(planJson)!;
        Task stop = Task.Run(Console.In.ReadToEnd);
        Holder[] holders =
        [
            .. Enumerable.Range(0, plan.Holders).Select(i => plan.IsEtcd ? Holder.OfEtcd() : Holder.OfService($"held-{i}")),
        ];
        using var crowd = new Crowd(plan.Servers);
        crowd.Add(holders);
        await RunUntilAsync(crowd, () => stop.IsCompleted || holders.All(holder => holder.IsGranted));
        Console.WriteLine("granted");

        Task<List<bool>[]> probing = Task.WhenAll(plan.Servers.Select(server => plan.Probe.RunAsync(server, stop)));
        await RunUntilAsync(crowd, () => probing.IsCompleted);
        List<bool>[] probes = await probing;
        var observations = new Observations(
            LostLeases: holders.Count(holder => holder.HasLostLease),
            SlowestRenewal: holders.Max(holder => holder.SlowestRenewal),
            Probes: probes.Sum(results => results.Count),
            FailedProbes: probes.Sum(results => results.Count(succeeded => !succeeded)),
            ThresholdsReached: probes.Sum(plan.Probe.CountThresholds)
        );
        Console.WriteLine(JsonSerializer.Serialize(observations));
    }

    /// <summary>Ends the observation. The load continues until the probes in flight have their results.</summary>
    internal async Task<Observations> StopAsync(Crowd load)
    {
        child.StandardInput.Close();
        Task<string> output = child.StandardOutput.ReadToEndAsync();
        await RunUntilAsync(load, () => output.IsCompleted);
        return JsonSerializer.Deserialize<Observations>(await output)!;
    }

    public void Dispose()
    {
        child.Kill();
        child.Dispose();
    }

    private static async Task RunUntilAsync(Crowd crowd, Func<bool> isDone)
    {
        while (!isDone())
        {
            await crowd.RunAsync(s_step);
        }
    }
}

/// <summary>The work of an <see cref="Observer"/>.</summary>
/// <param name="Servers">The servers. The holders are spread over them, and each is probed.</param>
/// <param name="IsEtcd">Whether the servers are etcd members instead of instances of the service.</param>
/// <param name="Holders">The number of holders.</param>
/// <param name="Probe">The health probe.</param>
internal sealed record ObserverPlan(IReadOnlyList<Uri> Servers, bool IsEtcd, int Holders, Probe Probe);

/// <summary>The result of an <see cref="Observer"/>.</summary>
/// <param name="LostLeases">The number of holders that lost their lease.</param>
/// <param name="SlowestRenewal">The longest time that a renewal took, including its retries.</param>
/// <param name="Probes">The number of probe requests.</param>
/// <param name="FailedProbes">The number of probe requests that failed or timed out.</param>
/// <param name="ThresholdsReached">How often Kubernetes would have acted on the failures. For a liveness probe, it kills the container.</param>
internal sealed record Observations(int LostLeases, TimeSpan SlowestRenewal, int Probes, int FailedProbes, int ThresholdsReached);
