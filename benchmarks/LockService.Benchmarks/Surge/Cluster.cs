using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;

namespace LockService.Benchmarks.Surge;

/// <summary>A newly started system with three replicas, against which a <see cref="Crowd"/> runs.</summary>
internal abstract class Cluster : IAsyncDisposable
{
    /// <summary>The addresses to which clients connect.</summary>
    internal abstract IReadOnlyList<Uri> Addresses { get; }

    /// <summary>The names, versions and settings of the servers, for the report.</summary>
    internal abstract Task<string> DescribeAsync();

    /// <summary>Creates clients that each acquire and release a lock of their own without a pause.</summary>
    internal abstract Task<Conversation[]> LockCyclesAsync(int clients);

    /// <summary>Starts lease holders and a readiness probe.</summary>
    internal abstract Task<Observer> ObserveAsync(int holders);

    /// <summary>Returns the number that each leader election increments: ZooKeeper's epoch, or etcd's Raft term.</summary>
    internal abstract Task<long> EpochAsync();

    public abstract ValueTask DisposeAsync();
}
