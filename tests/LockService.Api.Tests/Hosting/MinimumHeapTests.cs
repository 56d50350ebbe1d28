using LockService.Api.Hosting;
using LockService.EmbeddedStore;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.Hosting;

/// <summary>Tests that <see cref="MinimumHeap"/> refuses a heap in which a full embedded store cannot be drained, and no other.</summary>
public sealed class MinimumHeapTests
{
    private const string HeapOf48MiB = "DOTNET_GCHeapHardLimit=3000000";
    private const string Error = "The process's heap limit is 48 MiB, but the embedded store needs at least 96 MiB";

    private static bool IsNative => ServiceProcess.IsNative(ServiceProcess.Executable);

    /// <summary>The native executable has this allocation budget by itself.</summary>
    private static string[] NativeBudget => IsNative ? [] : ["DOTNET_GCgen0size=2000000"];

    [Theory]
    [InlineData(32, 10, true)]
    [InlineData(48, 16, true)]
    [InlineData(48, 100, true)]
    [InlineData(52, 17, true)]
    [InlineData(95, 31, true)]
    [InlineData(48, 15, false)]
    [InlineData(32, 4, false)]
    [InlineData(96, 32, false)]
    [InlineData(256, 384, false)]
    [InlineData(3_072, 1_024, false)]
    public void Heap_below_96_MiB_is_refused_unless_the_store_is_smaller_than_its_default(long heapMiB, long storeMiB, bool isRefused)
    {
        var store = new EmbeddedStoreOptions { Directory = "data", MaxBytes = storeMiB << 20 };

        Assert.Equal(isRefused, MinimumHeap.FindError(store, heapMiB << 20, allocationBudget: 32 << 20) is not null);
    }

    [Theory]
    [InlineData(null, 32)]
    [InlineData("data", 0)]
    [InlineData("data", 4)]
    public void Memory_store_and_smaller_allocation_budgets_may_use_a_small_heap(string? directory, long budgetMiB)
    {
        var store = new EmbeddedStoreOptions { Directory = directory, MaxBytes = 16 << 20 };

        Assert.Null(MinimumHeap.FindError(store, 48 << 20, budgetMiB << 20));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Start_with_48_MiB_fails_with_the_cure_before_the_data_directory_is_created()
    {
        string data = Path.Combine(Path.GetTempPath(), $"lockservice-{Guid.NewGuid():n}");

        string line = Assert.Single(await FailedStart.FailAsync([HeapOf48MiB, .. NativeBudget, $"--LockService:DataDirectory={data}"]));

        Assert.StartsWith($"lockservice: {Error}", line, StringComparison.Ordinal);
        Assert.Contains("memory limit to at least 128 MiB", line, StringComparison.Ordinal);
        Assert.Contains("DOTNET_GCHeapHardLimit, raise it to at least 6000000", line, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Start_with_the_heap_limit_from_the_cure_succeeds()
    {
        await using StandaloneService service = await StandaloneService.StartAsync(["DOTNET_GCHeapHardLimit=6000000", .. NativeBudget], []);

        (await service.Caller.PostAsync("/v1/counters/c/increment")).Expect(200);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Check_with_48_MiB_reports_the_error_only_for_the_native_executable()
    {
        string data = Path.Combine(Path.GetTempPath(), $"lockservice-{Guid.NewGuid():n}");

        ServiceCommand check = await ServiceCommand.RunAsync([HeapOf48MiB], ["check", $"--LockService:DataDirectory={data}"]);

        Assert.Equal((IsNative ? 1 : 0, IsNative), (check.ExitCode, check.Output.Contains(Error, StringComparison.Ordinal)));
    }
}
