using System.Globalization;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>The runtime ignores a setting that it does not know, so only the number of collections shows that ours is in effect.</summary>
[Trait("Category", "Integration")]
public sealed class GarbageCollectionTests
{
    private const double MiB = 1 << 20;

    [Fact]
    public async Task Native_executable_allocates_at_least_16_MiB_between_collections()
    {
        Assert.SkipUnless(ServiceProcess.IsNative(ServiceProcess.Executable), "Only the native executable has the setting.");
        await using StandaloneService service = await StandaloneService.StartAsync();
        (double Bytes, double Collections) start = await ReadAsync(service);
        (double Bytes, double Collections) now = start;

        while (now.Bytes - start.Bytes < 128 * MiB)
        {
            await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => IncrementAsync(service, times: 100)));
            now = await ReadAsync(service);
        }

        Assert.InRange(now.Collections - start.Collections, 1, (now.Bytes - start.Bytes) / (16 * MiB));
    }

    private static async Task IncrementAsync(StandaloneService service, int times)
    {
        for (int i = 0; i < times; i++)
        {
            (await service.Caller.PostAsync("/v1/counters/c/increment")).Expect(200);
        }
    }

    private static async Task<(double Bytes, double Collections)> ReadAsync(StandaloneService service)
    {
        string[] lines = (await service.Caller.GetAsync("/metrics")).Expect(200).Body.Split('\n');
        return (Sum("dotnet_gc_heap_total_allocated_bytes_total"), Sum("dotnet_gc_collections_total"));

        double Sum(string metric)
        {
            string[] samples = Array.FindAll(lines, line => line.StartsWith($"{metric}{{", StringComparison.Ordinal));
            Assert.NotEmpty(samples);
            return samples.Sum(sample => double.Parse(sample.Split("} ")[1], CultureInfo.InvariantCulture));
        }
    }
}
