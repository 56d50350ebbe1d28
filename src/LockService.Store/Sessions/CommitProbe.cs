using LockService.ZooKeeper;

namespace LockService.Store.Sessions;

/// <summary>
/// Tests whether writes commit in time, and leaves a slow server for a faster one. An open connection proves little: between a request's
/// deadline and the connection's timeout lies a range of slowness in which every request fails and nothing fails over.
/// </summary>
/// <remarks>
/// A surge of requests must not make every instance unready. So the probe bypasses the commit pipelines, and counts as late only if its task
/// is still incomplete at the deadline. The ZooKeeper client sends and completes requests on threads of its own, so a starved thread pool
/// delays the verdict but not the probe. One loop calls <see cref="RunAsync"/>; any thread may read the properties.
/// </remarks>
/// <param name="storeDeadline">The deadline of a request.</param>
/// <param name="changed">Called after <see cref="IsLate"/> has changed, with the timestamp at which the deciding probe was sent.</param>
internal sealed class CommitProbe(TimeSpan storeDeadline, Action<long> changed, TimeProvider clock)
{
    /// <summary>The pause between probes.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(500);

    private volatile bool _isLate;
    private volatile bool _isSlow;

    /// <summary>The time in which a probe must commit. Never so short that the instance becomes unready before it could move.</summary>
    internal TimeSpan Deadline { get; } = storeDeadline > 2 * s_interval ? storeDeadline : 2 * s_interval;

    /// <summary>True from when a probe misses its deadline until a later probe commits in time.</summary>
    internal bool IsLate => _isLate;

    /// <summary>Whether the latest probe took longer than <see cref="SlowServerFailover.Limit"/>.</summary>
    internal bool IsSlow => _isSlow;

    /// <summary>Sends one probe, and returns when the next is due.</summary>
    /// <exception cref="ZooKeeperException">The connection was lost, or the session has moved.</exception>
    internal async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        long sentAt = clock.GetTimestamp();
        Task commit = client.ProbeCommitAsync(stop);
        await Task.WhenAll(commit, UpdateReadinessAsync(commit, sentAt), client.LeaveIfSlowAsync(commit, stop));
        await Task.Delay(_isLate ? TimeSpan.Zero : s_interval, clock, stop);
    }

    private async Task UpdateReadinessAsync(Task commit, long sentAt)
    {
        await commit.WaitAsync(SlowServerFailover.Limit, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isSlow = !commit.IsCompleted;
        await commit.WaitAsync(Deadline - SlowServerFailover.Limit, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool hasChanged = _isLate ? commit.IsCompletedSuccessfully : !commit.IsCompleted;
        if (hasChanged)
        {
            _isLate = !_isLate;
            changed(sentAt);
        }
    }
}
