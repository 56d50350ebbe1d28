using LockService.Benchmarks.Load;
using LockService.Benchmarks.Servers;
using LockService.Testing;

namespace LockService.Benchmarks.Crowds;

/// <summary>A newly started system with three replicas, against which a <see cref="Crowd"/> runs.</summary>
internal abstract class Cluster : IAsyncDisposable
{
    /// <summary>The addresses to which clients connect.</summary>
    internal abstract IReadOnlyList<Uri> Addresses { get; }

    /// <summary>Starts the systems that <c>--systems</c> names, one at a time, and stops each before it starts the next.</summary>
    internal static async IAsyncEnumerable<(string Name, Cluster Cluster)> EachAsync(BenchmarkOptions options)
    {
        if (options.Systems.Contains("service"))
        {
            await using Cluster service = await ServiceCluster.StartAsync(ServiceProcess.Executable);
            yield return ("LockService", service);
        }

        if (options.Against is { } executable)
        {
            await using Cluster other = await ServiceCluster.StartAsync(executable);
            yield return ("Other version", other);
        }

        if (options.Systems.Contains("etcd"))
        {
            await using Cluster etcd = await EtcdGateway.StartAsync();
            yield return ($"etcd {EtcdCluster.Version}", etcd);
        }
    }

    /// <summary>Creates clients that each acquire and release a lock without a pause, and wait for the lock if it is held.</summary>
    /// <param name="clients">The number of clients.</param>
    /// <param name="nameOf">Returns the name of a client's lock.</param>
    internal abstract Task<Conversation[]> LockCyclesAsync(int clients, Func<int, string> nameOf);

    /// <summary>Takes a lease of <see cref="Holder.Ttl"/>, and returns the client that renews it.</summary>
    internal abstract Task<Holder> HoldAsync(string name);

    /// <summary>The disk space that one server's data takes, or null if it is not measured.</summary>
    internal virtual long? DiskBytes() => null;

    public abstract ValueTask DisposeAsync();
}
