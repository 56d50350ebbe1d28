using System.Globalization;
using System.Text;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store;

/// <summary>
/// A time that all instances share and that no wall clock has a part in: how long the service has run. It never goes faster than real
/// time, and stands still while no instance can write it.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/clock   persistent; data = milliseconds as decimal text</code>
/// 1. The elected instance writes its time more than once a second, on condition of the version that it read. If it does not, others do.
/// 2. Every instance watches the node. A value was written before it was read, so that each reading gives a time that the clock has
/// reached for certain. Between readings the instance goes on from the highest of them, on its own monotonic clock.
/// 3. The time of an instance stands still once it is <see cref="MostApart"/> ahead of what is written, or was not read for so long. So whoever was cut off does not come back with
/// a later time than others have, and whoever comes first after an outage is not behind. Callers who need the time wait meanwhile.
/// 4. Before any caller has needed the time there is no such node, and nothing is written.
/// <para>Between instances that are connected times differ by what a notification takes.</para>
/// </remarks>
internal sealed class SharedClock(SessionKeeper sessions, CoordinationOptions options, TimeProvider clock, ILogger<SharedClock> logger)
    : IAsyncDisposable
{
    /// <summary>From one writing to the next: half of <see cref="MostApart"/>, so that the time goes on where requests take a third of a second.</summary>
    private static readonly TimeSpan s_tick = TimeSpan.FromSeconds(0.75);

    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(250);

    /// <summary>How far what is written may be behind before an instance writes that is not elected: more than a tick and two notifications, or all would write.</summary>
    private static readonly TimeSpan s_succession = TimeSpan.FromSeconds(1);

    /// <summary>By how much the times of two instances may differ after faults.</summary>
    internal static readonly TimeSpan MostApart = TimeSpan.FromSeconds(1.5);

    /// <summary>By how much the clock of this instance may seem to run ahead of other instances' from one reading to the next.</summary>
    private const long DriftMs = 1;

    private readonly string _path = $"{options.Root}/clock";
    private readonly BackgroundLoop _loop = new();
    private readonly TaskCompletionSource _wanted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _nextReading = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Reading? _reading;

    /// <summary>Milliseconds; 0, at which nothing has come to its end, until it was read once.</summary>
    internal long Now => Volatile.Read(ref _reading) is { } reading ? Math.Min(LocalMs(), reading.Until) + reading.OffsetMs : 0;

    /// <summary>The wall clock of ZooKeeper's leader, milliseconds since 1970, for people to read. That of this machine until the first reading.</summary>
    internal long WallMs =>
        Volatile.Read(ref _reading) is { } reading ? LocalMs() + reading.WallOffsetMs : clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Whether the time is known: it was read, and goes on.</summary>
    internal bool IsKnown => Volatile.Read(ref _reading) is { } reading && LocalMs() < reading.Until;

    /// <summary>Waits until the time is known, and lets it begin if it has not yet.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell it within the deadline of a call.</exception>
    internal async Task KnownAsync(CancellationToken cancellation)
    {
        _wanted.TrySetResult();
        var deadline = Deadline.After(options.StoreDeadline, clock);
        try
        {
            while (true)
            {
                Task next = Volatile.Read(ref _nextReading).Task;
                if (IsKnown)
                {
                    return;
                }

                await next.WaitAsync(deadline.Remaining(clock), clock, cancellation).ConfigureAwait(false);
            }
        }
        catch (TimeoutException e)
        {
            throw new StoreUnavailableException("ZooKeeper could not be asked for the time.", e);
        }
    }

    /// <summary>Follows the time from now on, and keeps it whenever this instance is elected.</summary>
    internal void Start(Func<bool> elected) =>
        _loop.RunAlways(
            s_retryPause,
            clock,
            stop => FollowAsync(elected, stop),
            reason => BackgroundFailure.Tell(logger, LogLevel.Information, "The shared time could not be followed", reason)
        );

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task FollowAsync(Func<bool> elected, CancellationToken stop)
    {
        ZooKeeperClient client = await sessions.ConnectedAsync(stop).ConfigureAwait(false);
        if (!_wanted.Task.IsCompleted)
        {
            await WaitForBeginningAsync(client, stop).ConfigureAwait(false);
            return;
        }

        if (!IsKnown)
        {
            // The server may be behind, and this instance has no time of its own yet that would be ahead of what it reads.
            await client.SyncAsync(_path, stop).ConfigureAwait(false);
        }

        long asked = LocalMs();
        Watched<NodeData>? read = await client.WatchDataAsync(_path, stop).ConfigureAwait(false);
        if (read is null)
        {
            await NodeTree.EnsureAsync(client, _path, "0"u8.ToArray(), stop).ConfigureAwait(false);
            return;
        }

        using Watch watch = read.Watch;
        long written = TakeIn(read.Value, asked);
        TimeSpan wait = (elected() ? s_tick : s_succession) - TimeSpan.FromMilliseconds(Now - written);
        if (wait > TimeSpan.Zero)
        {
            await ((Task)watch.Changed).WaitAsync(wait, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }

        if (!watch.Changed.IsCompleted)
        {
            byte[] now = Encoding.ASCII.GetBytes(Now.ToString(CultureInfo.InvariantCulture));
            await WriteAsync(client, now, read.Value.Stat.Version, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Writes the time past the commit lanes: whether it was written need not be known, since the node is read next in any case.</summary>
    private async Task WriteAsync(ZooKeeperClient client, byte[] now, int version, CancellationToken stop)
    {
        try
        {
            await client.SetDataAsync(_path, now, version, stop).ConfigureAwait(false);
        }
        catch (RequestRefusedException e) when (e.Code == ErrorCode.BadVersion)
        {
            // Another instance keeps the time, too.
        }
    }

    /// <summary>Waits until a caller needs the time, here or at another instance, or until that has to be looked at again.</summary>
    private async Task WaitForBeginningAsync(ZooKeeperClient client, CancellationToken stop)
    {
        Watched<Stat?> begun = await client.WatchExistsAsync(_path, stop).ConfigureAwait(false);
        using Watch watch = begun.Watch;
        if (begun.Value is not null)
        {
            _wanted.TrySetResult();
        }

        await Task.WhenAny(watch.Changed, _wanted.Task).WaitAsync(stop).ConfigureAwait(false);
    }

    /// <param name="node">The node.</param>
    /// <param name="asked">When it was asked for, by this instance's clock: since then others may have written a later time.</param>
    /// <returns>What is written.</returns>
    private long TakeIn(NodeData node, long asked)
    {
        long written = long.Parse(node.Data.Span, NumberStyles.None, CultureInfo.InvariantCulture);
        long now = Math.Max(written, Now - DriftMs);
        long local = LocalMs();
        long until = Math.Min(asked, local + written - now) + (long)MostApart.TotalMilliseconds;
        Volatile.Write(ref _reading, new Reading(now - local, Math.Max(local, until), node.Stat.ModifiedAt - local));
        Interlocked.Exchange(ref _nextReading, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        return written;
    }

    private long LocalMs() => (long)clock.GetElapsedTime(0, clock.GetTimestamp()).TotalMilliseconds;

    /// <param name="OffsetMs">What is to be added to this instance's clock.</param>
    /// <param name="Until">When the time stands still unless it is read again, by this instance's clock.</param>
    /// <param name="WallOffsetMs">The same as the first, for the wall clock of ZooKeeper's leader.</param>
    private sealed record Reading(long OffsetMs, long Until, long WallOffsetMs);
}
