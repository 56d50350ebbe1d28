using System.Globalization;
using System.Text;
using LockService.Benchmarks.Conversations;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Rows;

/// <summary>What a service costs that does nothing but hold locks, and whether other leases end on time beside them.</summary>
internal static class HoldingRow
{
    internal const int Held = 100_000;
    private const int HeldAtOnce = 20_000;
    private const int Connections = 50;
    private const int Leases = 20;
    private const string TargetSeconds = "≤ 0.37 s; ≤ 0.2 s";
    private const string TargetMs = "≤ 250 ms";

    /// <summary>Two sweeps: what the first ones do is still being compiled.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_measured = TimeSpan.FromMinutes(2);

    internal static OwnRow Row { get; } = new("holding", MeasureAsync);

    /// <summary>Acquires all the locks.</summary>
    internal static void Fill(Uri service)
    {
        foreach (
            string[] names in Enumerable
                .Range(0, Held)
                .Select(i => string.Create(CultureInfo.InvariantCulture, $"held-{i}"))
                .Chunk(HeldAtOnce)
        )
        {
            using var load = new HttpLoad([service], [], [.. names.Chunk(HeldAtOnce / Connections).Select(some => new Holdings(some))]);
            load.RunOnce();
        }
    }

    private static async Task MeasureAsync(PeerOptions options, Report report)
    {
        await using Site site = await Site.StartAsync(instances: 1);
        ServiceProcess service = (await site.ServicesAsync())[0];
        Fill(service.Address);
        var late = new List<double>();
        for (int i = 0; i < Leases; i++)
        {
            late.Add(await LatenessAsync(service.Http));
        }

        late.Sort();
        await Task.Delay(s_settling, TimeProvider.System);
        (TimeSpan Service, TimeSpan ZooKeeper) before = CpuTimes(site, service);
        await Task.Delay(s_measured, TimeProvider.System);
        (TimeSpan Service, TimeSpan ZooKeeper) after = CpuTimes(site, service);
        double ours = (after.Service - before.Service) / s_measured * 60;
        double theirs = (after.ZooKeeper - before.ZooKeeper) / s_measured * 60;
        report.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| processor time a minute, {Held:N0} locks held and nothing else | {ours:F2} s | its ZooKeeper | {theirs:F2} s | {ours / theirs:0.##}x | {TargetSeconds} |"
            )
        );
        report.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| how late a lease ends beside {Held:N0} others, median of {Leases} | {late[Leases / 2]:F0} ms | the latest | {late[^1]:F0} ms |  | {TargetMs} |"
            )
        );
    }

    private static (TimeSpan Service, TimeSpan ZooKeeper) CpuTimes(Site site, ServiceProcess service) =>
        (ProcessFigures.CpuTime([service.ProcessId]), ProcessFigures.CpuTime([site.ZooKeeper.ProcessId]));

    /// <summary>Takes a lock for a second, waits for it, and tells how many milliseconds after the end of the lease it was free.</summary>
    private static async Task<double> LatenessAsync(HttpClient service)
    {
        const int ttlMs = 1_000;
        const string name = "late";
        await PostAsync($"/v1/locks/{name}/acquire", $$"""{"ttlMs":{{ttlMs}}}""");
        long granted = TimeProvider.System.GetTimestamp();
        string next = await PostAsync($"/v1/locks/{name}/acquire", """{"waitMs":600000,"ttlMs":600000}""");
        double late = TimeProvider.System.GetElapsedTime(granted).TotalMilliseconds - ttlMs;
        await PostAsync($"/v1/locks/{name}/release", $"{{{next[next.IndexOf("\"leaseId\"", StringComparison.Ordinal)..].Split(',')[0]}}}");
        return late;

        async Task<string> PostAsync(string path, string body)
        {
            using var content = new StringContent(body, Encoding.UTF8, "application/json");
            using HttpResponseMessage answer = await service.PostAsync(new Uri(path, UriKind.Relative), content);
            return await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }
    }
}
