using LockService.Recipes.Testing;
using LockService.Store.Commit;
using LockService.Testing;
using LockService.ZooKeeper;

namespace LockService.Store.Tests.Commit;

/// <summary>Builds writes, and sends them to the commit pipelines of an instance.</summary>
internal static class TestWrites
{
    internal static readonly Deadline s_unlimited = new(long.MaxValue);

    /// <summary>Makes further small writes wait for the batch in flight until they fill another, as they do under heavy load.</summary>
    internal static void SimulateHeavyLoad(this CommitPipelines pipelines) => pipelines.Common.Waiting.HeavyLoad = 0;

    /// <summary>Returns a write whose reply is held back until the proxy resumes. Further writes wait behind it.</summary>
    internal static async Task<Task<CommitResult>> StallAsync(TestInstance instance)
    {
        instance.Pipelines.SimulateHeavyLoad();
        await instance.CommitAsync(Creation("/warm"));
        instance.Proxy.Stall(ProxyDirections.ToClient);
        Task<CommitResult> first = CommitAsync(instance, Creation("/first"));
        await Eventually.TrueAsync("the first batch is at the server", async () => await instance.Direct.ExistsAsync("/first") is not null);
        return first;
    }

    internal static Task<CommitResult> CommitAsync(TestInstance instance, AtomicWrite write) =>
        instance.Pipelines.CommitAsync(write, s_unlimited, CancellationToken.None);

    internal static AtomicWrite Creation(string path, string? resource = null) =>
        new AtomicWrite(resource ?? path).Create(path, default, CreateMode.Persistent);

    internal static int Multis(TestInstance instance) => instance.Proxy.Requests.Count(request => request.Kind == RequestKind.Multi);
}
