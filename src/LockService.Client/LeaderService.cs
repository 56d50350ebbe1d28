using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace LockService.Client;

/// <summary>
/// A <see cref="BackgroundService"/> whose work runs in only one process at a time: the leader of an election. The other processes stand
/// by. Derive from it, override <see cref="ExecuteAsLeaderAsync"/>, and register the class with <c>AddHostedService</c>.
/// </summary>
/// <remarks>An outage of LockService never stops the host: the work is cancelled, and starts again when this process is re-elected.</remarks>
/// <param name="elections">The client's elections, from dependency injection.</param>
/// <param name="election">The election's name, the same in all processes.</param>
/// <param name="options">The candidate's name and the TTL. <see cref="LeaseOptions.Wait"/> is ignored: the wait is unlimited.</param>
public abstract partial class LeaderService(ElectionClient elections, string election, CampaignOptions? options = null) : BackgroundService
{
    private static readonly TimeSpan s_restartDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Does the leader's work, once per term. If it returns while still the leader, the service resigns and ends. If it throws, the service
    /// resigns and the exception reaches the host, except for a transient <see cref="LockServiceException"/>, which starts a new campaign.
    /// </summary>
    /// <param name="leadership">The leadership. Send its <see cref="LeadershipHandle.Term"/> with your writes as a fencing token.</param>
    /// <param name="cancellationToken">Cancelled when leadership is lost or the host stops. Return promptly.</param>
    protected abstract Task ExecuteAsLeaderAsync(LeadershipHandle leadership, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await elections.RunWhileLeaderAsync(election, ExecuteAsLeaderAsync, options, stoppingToken).ConfigureAwait(false);
                return;
            }
            catch (LockServiceException e) when (e.IsTransient)
            {
                // With a TTL longer than the retry timeout, the work's own calls fail during an outage before leadership is lost.
                Log.Interrupted(elections.Logger, e, election);
                await Task.Delay(s_restartDelay, TimeProvider.System, stoppingToken).ConfigureAwait(false);
            }
        }
    }

    private static partial class Log
    {
        [LoggerMessage(1, LogLevel.Warning, "The work of the leader of {Election} failed with a transient error. Campaigning again.")]
        internal static partial void Interrupted(ILogger logger, Exception exception, string election);
    }
}
