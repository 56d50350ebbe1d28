using System.Net;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Sessions;

/// <summary>
/// Admits a session for use only if <see cref="EnsembleGuard"/> finds no server with other data, and the store is still the same. One loop
/// calls <see cref="SuperviseAsync"/>; any thread may read the result.
/// </summary>
/// <param name="servers">The server list, which is updated before each check.</param>
/// <param name="outages">Records an outage when a session loses its admission.</param>
/// <param name="refuse">Receives the reason why a session was not admitted.</param>
/// <param name="onAdmitted">Is called after each check that a session has passed.</param>
internal sealed partial class EnsembleSupervisor(
    CoordinationOptions options,
    SessionSource sessions,
    ServerList servers,
    OutageHistory outages,
    Action<StoreRefusal> refuse,
    Action onAdmitted,
    TimeProvider clock,
    ILogger log
)
{
    private readonly TaskCompletionSource _storeReplaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ZooKeeperClient? _admitted;
    private TaskCompletionSource<ZooKeeperClient> _nextAdmission = NewSignal();

    /// <summary>The id of the store at which the first session was admitted.</summary>
    private StoreId? _storeId;

    /// <summary>The session that may be used, or null.</summary>
    internal ZooKeeperClient? Admitted => _admitted;

    /// <summary>Completes when a session next passes a check.</summary>
    internal Task NextAdmission => Volatile.Read(ref _nextAdmission).Task;

    /// <summary>
    /// Completes when a new session finds another <see cref="StoreId"/>. No session is admitted after that, because the instance's caches
    /// and timers describe znodes of the old store, whose paths and versions the new store uses again (the ABA problem).
    /// </summary>
    internal Task StoreReplaced => _storeReplaced.Task;

    /// <summary>It draws a random name, so it is created on first use. A simulated store never uses it, and its seeds stay unaffected.</summary>
    private EnsembleGuard Guard => field ??= new(options.Root);

    /// <summary>Checks the ensemble once, and returns when the next check is due.</summary>
    internal async Task SuperviseAsync(Task<StoreLayoutException?> layout, CancellationToken stop)
    {
        StoreLayoutException? layoutError = await layout.WaitAsync(stop);
        if (layoutError is not null || StoreReplaced.IsCompleted)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, clock, stop);
        }

        ZooKeeperClient client = await sessions.WaitForConnectionAsync(stop);
        SessionStatus status = client.Status;
        using Watch? configuration = await servers.FollowConfigurationAsync(client, stop);
        bool isOneAddress = servers.Current.Servers.Distinct().ToArray() is [var only] && IPAddress.TryParse(only.Host, out _);
        if (isOneAddress)
        {
            await AdmitAsync(client, stop);
        }
        else
        {
            await CheckEnsembleAsync(client, stop);
        }

        TimeSpan interval = options.EnsembleCheckInterval;
        TimeSpan pause = _admitted == client || interval < StoreRefusal.RetryPause ? interval : StoreRefusal.RetryPause;
        if (status.State == SessionState.Connected)
        {
            using var due = new CancellationTokenSource(pause, clock);
            Task statusChanged = status.Next.WaitAsync(due.Token);
            await Task.WhenAny(statusChanged, configuration?.Changed ?? statusChanged).WaitAsync(stop);
            await due.CancelAsync();
        }
    }

    private async Task CheckEnsembleAsync(ZooKeeperClient client, CancellationToken stop)
    {
        // The check waits for servers that are down. If the session ends meanwhile, its successor must not wait for that.
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task replaced = sessions.NextReplacement;
        Task<StoreRefusal?> check = Guard.CheckAsync(client, abort.Token);
        if (await Task.WhenAny(check, replaced) != check)
        {
            await abort.CancelAsync();
            await ((Task)check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        try
        {
            if (await check is { } conflict)
            {
                refuse(conflict);
                _admitted = null;
                outages.Begin(clock.GetTimestamp());
            }
            else
            {
                await AdmitAsync(client, stop);
            }
        }
        catch (RequestRejectedException e) when (StoreRefusal.Of(e.Code, options.Root) is { } refusal)
        {
            // This is no evidence of a conflict, so a session that was admitted stays in use.
            refuse(refusal);
        }
    }

    private async Task AdmitAsync(ZooKeeperClient client, CancellationToken stop)
    {
        if (_admitted != client)
        {
            StoreId found = await StoreId.ReadAsync(client, options.Root, stop);
            _storeId ??= found;
            if (found != _storeId)
            {
                refuse(StoreRefusal.Replaced);
                _storeReplaced.SetResult();
                return;
            }

            if (_admitted is not null)
            {
                Log.Replaced(log, client.SessionId);
            }
        }

        _admitted = client;
        onAdmitted();
        Interlocked.Exchange(ref _nextAdmission, NewSignal()).SetResult(client);
    }

    private static TaskCompletionSource<ZooKeeperClient> NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static partial class Log
    {
        [LoggerMessage(19, LogLevel.Information, "Connected to ZooKeeper with the new session 0x{SessionId:x}")]
        internal static partial void Replaced(ILogger logger, long sessionId);
    }
}
