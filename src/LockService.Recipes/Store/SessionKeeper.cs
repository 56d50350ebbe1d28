using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store;

/// <summary>
/// Keeps one ZooKeeper session open: when it ends, opens the next. Code that owns ephemeral nodes or watches holds on to the
/// <see cref="ZooKeeperClient"/> they were made with, and learns from its status that they are gone.
/// </summary>
internal sealed partial class SessionKeeper : IAsyncDisposable
{
    /// <summary>
    /// A gap without answers that lasts longer is an outage: holders could not renew. Shorter ones (a server restarts, the session
    /// moves on) cost a holder less than the overshoot that leases have anyway.
    /// </summary>
    private static readonly TimeSpan s_outage = TimeSpan.FromSeconds(1);

    /// <summary>Pause before a new session after a refused authentication, which only a change of configuration or server can cure.</summary>
    private static readonly TimeSpan s_refusedPause = TimeSpan.FromSeconds(5);

    /// <summary>Pause before another look at the layout after a failure.</summary>
    private static readonly TimeSpan s_checkPause = TimeSpan.FromMilliseconds(250);

    private const int MaxReplyBytes = 1024 * 1024 * 1024;

    private readonly CoordinationOptions _options;
    private readonly TimeProvider _clock;
    private readonly ILoggerFactory _logs;
    private readonly BackgroundLoop _following = new();
    private volatile ZooKeeperClient _current;
    private TaskCompletionSource<ZooKeeperClient> _replaced = NewSignal();
    private long _outageEndedAt;
    private volatile bool _isUsable;

    internal SessionKeeper(CoordinationOptions options, TimeProvider clock, ILoggerFactory logs)
    {
        _options = options;
        _clock = clock;
        _logs = logs;
        _outageEndedAt = clock.GetTimestamp();
        _current = Open();
        _following.RunAlways(s_refusedPause, clock, FollowAsync, reason => Log.Failed(logs.CreateLogger<SessionKeeper>(), reason));
        Layout = CheckLayoutAsync(_following.Stopping);
    }

    /// <summary>The present client, connected or not. Replaced after its session has ended.</summary>
    internal ZooKeeperClient Current => _current;

    /// <summary>
    /// When the last outage ended, as a timestamp of the clock: nothing that was seen before counts as time during which a holder could
    /// have renewed its lease.
    /// </summary>
    internal long OutageEndedAt => Interlocked.Read(ref _outageEndedAt);

    /// <summary>Tells why this version cannot work with what is in the store, or null if it can, as soon as there was a connection.</summary>
    internal Task<StoreLayoutException?> Layout { get; }

    /// <summary>Whether it is known that it can.</summary>
    internal bool IsUsable => _isUsable;

    /// <summary>Waits for a connected client, for ever if this version cannot work with what is in the store.</summary>
    /// <exception cref="OperationCanceledException">It was cancelled first.</exception>
    internal async Task<ZooKeeperClient> ConnectedAsync(CancellationToken cancellation)
    {
        if (!_isUsable && await Layout.WaitAsync(cancellation).ConfigureAwait(false) is not null)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, _clock, cancellation).ConfigureAwait(false);
        }

        return await OpenedAsync(cancellation).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _following.DisposeAsync().ConfigureAwait(false);
        await _current.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<ZooKeeperClient> OpenedAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task<ZooKeeperClient> replaced = Volatile.Read(ref _replaced).Task;
            ZooKeeperClient client = _current;
            try
            {
                await client.WhenConnectedAsync(cancellation).ConfigureAwait(false);
                return client;
            }
            catch (SessionEndedException)
            {
                await replaced.WaitAsync(cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<StoreLayoutException?> CheckLayoutAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                StoreLayoutException? refusal = await StoreLayout
                    .CheckAsync(await OpenedAsync(stop).ConfigureAwait(false), _options.Root, stop)
                    .ConfigureAwait(false);
                _isUsable = refusal is null;
                return refusal;
            }
            catch (ZooKeeperException e)
            {
                Log.Unchecked(_logs.CreateLogger<SessionKeeper>(), e.Message);
                await Task.Delay(s_checkPause, _clock, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        long? disconnectedAt = _clock.GetTimestamp();
        SessionStatus status = _current.Status;
        while (true)
        {
            switch (status.State)
            {
                case SessionState.Connected when disconnectedAt is { } since:
                    if (_clock.GetElapsedTime(since) > s_outage)
                    {
                        Interlocked.Exchange(ref _outageEndedAt, _clock.GetTimestamp());
                    }

                    disconnectedAt = null;
                    break;
                case SessionState.Connecting:
                    disconnectedAt ??= status.Since;
                    break;
                case SessionState.Ended:
                    disconnectedAt ??= status.Since;
                    status = await ReplaceAsync(status, stop).ConfigureAwait(false);
                    continue;
            }

            status = await status.Next.WaitAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task<SessionStatus> ReplaceAsync(SessionStatus ended, CancellationToken stop)
    {
        if (ended.End == SessionEnd.AuthenticationFailed)
        {
            await Task.Delay(s_refusedPause, _clock, stop).ConfigureAwait(false);
        }

        ZooKeeperClient old = _current;
        TaskCompletionSource<ZooKeeperClient> replaced = _replaced;
        // The next signal first: a caller who then sees the old client's end must not wait on a signal that was given already.
        _current = Open();
        Volatile.Write(ref _replaced, NewSignal());
        replaced.SetResult(_current);
        await old.DisposeAsync().ConfigureAwait(false);
        return _current.Status;
    }

    private ZooKeeperClient Open()
    {
        var options = new ZooKeeperOptions
        {
            Servers = _options.ZooKeeper,
            InProcess = _options.InProcess,
            SessionTimeout = _options.SessionTimeout,
            Tls = _options.Tls,
            Credentials = _options.Credentials,
            NewNodeAcl = _options.Credentials.OwnNodes,
            // Whatever many names there are, other programs' included, they must be listed to be removed.
            MaxReplyBytes = MaxReplyBytes,
            Clock = _clock,
        };
        return _options.OpenSession?.Invoke(options) ?? new ZooKeeperClient(options, _logs.CreateLogger<ZooKeeperClient>());
    }

    private static TaskCompletionSource<ZooKeeperClient> NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static partial class Log
    {
        [LoggerMessage(10, LogLevel.Error, "The session to ZooKeeper could not be replaced yet: {Reason}")]
        internal static partial void Failed(ILogger logger, string reason);

        [LoggerMessage(11, LogLevel.Information, "The layout of the store could not be looked at yet: {Reason}")]
        internal static partial void Unchecked(ILogger logger, string reason);
    }
}
