using System.Net;
using LockService.ZooKeeper.Protocol;

namespace LockService.ZooKeeper;

/// <summary>Detects a server that is slow or frozen while its connection stays open, and moves the session to a faster server.</summary>
public static class SlowServerFailover
{
    /// <summary>
    /// The one threshold for "slow". A session leaves a server at which a commit takes longer than this, if another server is fast. Code
    /// that depends on the speed of commits must therefore work up to this limit. A contended write takes up to eight round trips, which
    /// must fit into its deadline.
    /// </summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMilliseconds(250);

    /// <summary>The pause before another attempt at a server that rejects sessions, as it does during a leader election.</summary>
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(150);

    /// <summary>How long to wait for DNS before the last known addresses are used.</summary>
    private static readonly TimeSpan s_lookupLimit = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Commits a transaction that changes nothing. Unlike a ping or a <c>sync</c>, it takes the whole path of a write: to the leader, to
    /// the disks of a quorum, and back. It needs no permission and no quota.
    /// </summary>
    public static Task ProbeCommitAsync(this ZooKeeperClient client, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var check = new MultiMessage(new Chroot(""), new Transaction().Check("/zookeeper", -1).PartsWith(Acl.Open));
        return client.Send<MultiMessage, TransactionResult>(check, null, cancellationToken);
    }

    /// <summary>
    /// Waits for a commit, and moves the session if that exceeds the <see cref="Limit"/> while another server is fast. As with any lost
    /// connection, the requests in flight then have an unknown outcome, and ephemeral znodes and watches are kept.
    /// </summary>
    /// <remarks>
    /// A timeout cannot tell a slow server from a slow ensemble, a starved process or the session's own backlog. In those cases a move only
    /// adds load, and the client would hop in circles. So after half the limit, this method compares: it opens a short session at every
    /// address, and commits a transaction there. If the ensemble or the process is slow, the late request finishes first, because of its head start. If
    /// the session has a backlog, the short session at the connected server is as fast as the others.
    /// </remarks>
    /// <param name="client">The session.</param>
    /// <param name="commit">A request that the session has just sent. Its failure is not rethrown.</param>
    /// <param name="cancellationToken">Cancels the comparison.</param>
    public static async Task LeaveIfSlowAsync(this ZooKeeperClient client, Task commit, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(commit);
        while (true)
        {
            await commit
                .WaitAsync(Limit / 2, client.Options.Clock, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (commit.IsCompleted || cancellationToken.IsCancellationRequested)
            {
                return;
            }

            await CompareAsync(client, commit, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task CompareAsync(ZooKeeperClient client, Task late, CancellationToken cancellationToken)
    {
        SessionStatus connection = client.Status;
        ServerAddress[] all = await ServerProbes.ResolveAsync(client, s_lookupLimit, cancellationToken).ConfigureAwait(false);
        ServerAddress[] others = [.. all.Where(address => !address.EndPoint.Equals(connection.Server))];
        if (others.Length == 0 || connection is not { Server: IPEndPoint own, Host: { } host })
        {
            return;
        }

        TimeProvider clock = client.Options.Clock;
        long start = clock.GetTimestamp();
        long aliveUntil = client.AliveUntil;
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task control = TimeCommitAsync(client, new ServerAddress(host, own), race.Token);
        Task<TimeSpan>[] rivals = Array.ConvertAll(others, server => TimeCommitAsync(client, server, race.Token));
        try
        {
            int winner = Array.IndexOf<Task>(rivals, await Task.WhenAny([late, .. rivals]).ConfigureAwait(false));
            if (winner < 0)
            {
                return;
            }

            // Allow the connected server twice the winner's time, plus the second half of the limit.
            TimeSpan left = (2 * await rivals[winner].ConfigureAwait(false)) + (Limit / 2) - clock.GetElapsedTime(start);
            if (left > TimeSpan.Zero)
            {
                await Task.WhenAny(late, Task.Delay(left, clock, race.Token)).ConfigureAwait(false);
            }

            // A session that works through a backlog keeps getting replies. A connection that a firewall has dropped gets none.
            bool hasBacklog = control.IsCompleted && client.AliveUntil != aliveUntil;
            cancellationToken.ThrowIfCancellationRequested();
            if (!late.IsCompleted && !hasBacklog)
            {
                client.Move(connection, others[winner]);
            }
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll([control, .. rivals]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Tries to commit in a new session at one address until that succeeds.</summary>
    /// <returns>The duration of the successful attempt.</returns>
    private static async Task<TimeSpan> TimeCommitAsync(ZooKeeperClient client, ServerAddress server, CancellationToken cancellationToken)
    {
        TimeProvider clock = client.Options.Clock;
        while (true)
        {
            long start = clock.GetTimestamp();
            if (await ServerProbes.AskAsync(client, server, CommitAsync, cancellationToken).ConfigureAwait(false) is not null)
            {
                return clock.GetElapsedTime(start);
            }

            await Task.Delay(s_retryPause, clock, cancellationToken).ConfigureAwait(false);
        }

        static async Task<bool> CommitAsync(ZooKeeperClient probe, CancellationToken token)
        {
            await probe.ProbeCommitAsync(token).ConfigureAwait(false);
            return true;
        }
    }
}
