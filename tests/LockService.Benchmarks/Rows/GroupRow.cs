using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;
using LockService.Benchmarks.Load;
using LockService.Testing;

namespace LockService.Benchmarks.Rows;

/// <summary>What a group costs whose members only stay: all leases are renewed each second, by one request.</summary>
internal static class GroupRow
{
    private const int Members = 100;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    /// <summary>What the first requests do is still being compiled.</summary>
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_measured = TimeSpan.FromMinutes(1);

    internal static OwnRow Row { get; } = new("group", MeasureAsync);

    private static async Task MeasureAsync(PeerOptions options, Report report)
    {
        await using Site site = await Site.StartAsync(instances: 1);
        ServiceProcess service = (await site.ServicesAsync())[0];
        string[] leases = new string[Members];
        for (int i = 0; i < Members; i++)
        {
            // One after the other: the service is cold, and all at once would have to wait for the compiler.
            JsonElement joined = await PostAsync(
                service.Http,
                "/v1/groups/workers/join",
                new { member = string.Create(CultureInfo.InvariantCulture, $"worker-{i}") }
            );
            leases[i] = joined.GetProperty("leaseId").GetString()!;
        }

        await RenewAsync(service.Http, leases, s_settling);
        (TimeSpan Service, TimeSpan ZooKeeper) before = CpuTimes(site, service);
        await RenewAsync(service.Http, leases, s_measured);
        (TimeSpan Service, TimeSpan ZooKeeper) after = CpuTimes(site, service);
        double ours = (after.Service - before.Service) / s_measured * 60;
        double theirs = (after.ZooKeeper - before.ZooKeeper) / s_measured * 60;
        report.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"| processor time a minute, a group of {Members} members that renew each second by one request | {ours:F2} s | its ZooKeeper | {theirs:F2} s | {ours / theirs:0.##}x |  |"
            )
        );
    }

    private static async Task RenewAsync(HttpClient service, string[] leaseIds, TimeSpan time)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(start) < time)
        {
            Task pause = Task.Delay(s_interval, TimeProvider.System);
            JsonElement renewed = await PostAsync(service, "/v1/leases/renew", new { leaseIds });
            if (renewed.GetProperty("renewed").GetArrayLength() < leaseIds.Length)
            {
                throw new InvalidOperationException($"Members were lost: {renewed.GetProperty("lost")}");
            }

            await pause;
        }
    }

    private static async Task<JsonElement> PostAsync(HttpClient service, string path, object body)
    {
        using HttpResponseMessage answer = await service.PostAsJsonAsync(new Uri(path, UriKind.Relative), body);
        return await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
    }

    private static (TimeSpan Service, TimeSpan ZooKeeper) CpuTimes(Site site, ServiceProcess service) =>
        (ProcessFigures.CpuTime([service.ProcessId]), ProcessFigures.CpuTime([site.ZooKeeper.ProcessId]));
}
