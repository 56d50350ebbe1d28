using LockService.Recipes.Store;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes;

/// <summary>
/// Times all schedules. Each is followed by itself, so that none is late because of another one. All instances do it: the elected one is the first to enqueue, and
/// the others are there at once when it is not.
/// </summary>
internal sealed class Scheduler(Schedules schedules, RecipeServices services) : IAsyncDisposable
{
    /// <summary>How long the others leave a time to the elected instance.</summary>
    private static readonly TimeSpan s_succession = TimeSpan.FromSeconds(1);

    /// <summary>How long a wait may be before the clock is looked at again, which can be set.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = services.Logs.CreateLogger<Scheduler>();
    private readonly BackgroundLoop _loop = new();
    private readonly Dictionary<string, BackgroundLoop> _followed = [];

    /// <summary>Begins.</summary>
    /// <param name="elected">Whether this instance is the elected one.</param>
    internal void Start(Func<bool> elected) =>
        _loop.RunAlways(
            s_retryPause,
            services.Clock,
            stop => FollowAllAsync(elected, stop),
            reason => BackgroundFailure.Tell(_logger, LogLevel.Information, "The schedules could not be listed", reason)
        );

    public async ValueTask DisposeAsync()
    {
        await _loop.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(_followed.Values.Select(one => one.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    /// <summary>Follows each schedule that has a node, and no other, until there are others.</summary>
    private async Task FollowAllAsync(Func<bool> elected, CancellationToken stop)
    {
        ZooKeeperClient client = await services.Sessions.ConnectedAsync(stop).ConfigureAwait(false);
        if (await client.WatchChildrenAsync(schedules.Path, stop).ConfigureAwait(false) is not { } listed)
        {
            Watched<Stat?> begun = await client.WatchExistsAsync(schedules.Path, stop).ConfigureAwait(false);
            using Watch first = begun.Watch;
            _ = begun.Value is null ? await first.Changed.WaitAsync(stop).ConfigureAwait(false) : default;
            return;
        }

        using Watch watch = listed.Watch;
        foreach (string name in _followed.Keys.Except(listed.Value.Names).ToArray())
        {
            _followed.Remove(name, out BackgroundLoop? gone);
            await gone!.DisposeAsync().ConfigureAwait(false);
        }

        foreach (string name in listed.Value.Names.Where(name => !_followed.ContainsKey(name)))
        {
            var loop = new BackgroundLoop();
            _followed.Add(name, loop);
            string failure = $"The schedule '{name}' could not be followed, or its message not enqueued";
            loop.RunAlways(
                s_retryPause,
                services.Clock,
                end => FollowAsync(name, elected, end),
                reason => BackgroundFailure.Tell(_logger, LogLevel.Information, failure, reason)
            );
        }

        await watch.Changed.WaitAsync(stop).ConfigureAwait(false);
    }

    /// <summary>Waits for the next time of a schedule, and enqueues its message; or waits until the schedule is another one.</summary>
    private async Task FollowAsync(string name, Func<bool> elected, CancellationToken stop)
    {
        ZooKeeperClient client = await services.Sessions.ConnectedAsync(stop).ConfigureAwait(false);
        if (await client.WatchDataAsync($"{schedules.Path}/{name}", stop).ConfigureAwait(false) is not { } read)
        {
            // It is about to be followed no more.
            await Task.Delay(s_retryPause, services.Clock, stop).ConfigureAwait(false);
            return;
        }

        using Watch watch = read.Watch;
        if (Schedule.Kind.TryParse(read.Value) is not { Content: { } schedule } seen)
        {
            await watch.Changed.WaitAsync(stop).ConfigureAwait(false);
            return;
        }

        DateTimeOffset due = schedule.NextAt(seen.ModifiedAtMs);
        while (!watch.Changed.IsCompleted)
        {
            // Whoever has not heard the time lately may be ahead of it.
            await services.Time.KnownAsync(stop).ConfigureAwait(false);
            var now = DateTimeOffset.FromUnixTimeMilliseconds(services.Time.WallMs);
            TimeSpan wait = due - now + (elected() ? TimeSpan.Zero : s_succession);
            if (wait <= TimeSpan.Zero && await schedules.EnqueueAsync(ResourceName.OfNode(name), seen, due, now).ConfigureAwait(false))
            {
                return;
            }

            // If it is due all the same, another instance was faster, which is about to be heard; or the queue is full.
            TimeSpan pause =
                wait <= TimeSpan.Zero ? s_retryPause
                : wait < s_longestWait ? wait
                : s_longestWait;
            await ((Task)watch.Changed).WaitAsync(pause, services.Clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }
    }
}
