using System.Collections.Concurrent;

namespace LockService.Store.Commit;

/// <summary>
/// Tracks the resources whose writes keep conflicting, usually with another instance. A conflict delays all writes in its batch, so
/// <see cref="CommitPipelines"/> isolates these resources for a while. Thread-safe.
/// </summary>
internal sealed class ContendedResources(TimeProvider clock)
{
    /// <summary>
    /// The number of conflicts that makes a resource contended. One or two are normal, for example when a cached state is stale.
    /// </summary>
    private const int Threshold = 3;

    /// <summary>The maximum number of tracked resources. Further ones stay in the common pipelines.</summary>
    private const int MaxResources = 1_000;

    /// <summary>A resource's count is forgotten after this time without a conflict.</summary>
    private static readonly TimeSpan s_conflictWindow = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Collisions> _seen = new();

    /// <summary>Whether the resource is currently contended.</summary>
    internal bool Contains(string resource) =>
        _seen.TryGetValue(resource, out Collisions? seen) && seen.Count >= Threshold && IsRecent(seen);

    /// <summary>Whether a write to the resource has conflicted recently, even if only once.</summary>
    internal bool HadConflict(string resource) => _seen.TryGetValue(resource, out Collisions? seen) && IsRecent(seen);

    /// <summary>Counts a conflict of a write to the resource.</summary>
    internal void RecordConflict(string resource)
    {
        if (_seen.Count >= MaxResources)
        {
            foreach (KeyValuePair<string, Collisions> old in _seen.Where(entry => !IsRecent(entry.Value)))
            {
                _seen.TryRemove(old);
            }
        }

        if (_seen.Count < MaxResources || _seen.ContainsKey(resource))
        {
            long now = clock.GetTimestamp();
            _seen.AddOrUpdate(
                resource,
                _ => new Collisions(1, now),
                (_, seen) => new Collisions(IsRecent(seen) ? Math.Min(seen.Count + 1, Threshold) : 1, now)
            );
        }
    }

    private bool IsRecent(Collisions seen) => clock.GetElapsedTime(seen.LastAt) < s_conflictWindow;

    private sealed record Collisions(int Count, long LastAt);
}
