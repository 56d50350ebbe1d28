using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Store.Reads;

/// <summary>What a ZooKeeper server must do before it serves a read. Each value includes the guarantees of the values before it.</summary>
/// <remarks>Recipes pass <see cref="Session"/> or <c>Freshness.Latest</c>, which chooses between the other two (see below).</remarks>
internal enum Freshness
{
    /// <summary>Nothing. The read sees at least what the session has already seen.</summary>
    Session,

    /// <summary>
    /// Catch up with the leader (<c>sync</c>). This is not linearizable: a leader that has lost its quorum keeps responding to
    /// <c>sync</c> until it notices, while a new leader already commits writes (ZOOKEEPER-1675).
    /// </summary>
    Leader,

    /// <summary>Commit a transaction that changes nothing, which a deposed leader cannot do. The read is linearizable.</summary>
    Quorum,
}

/// <summary>Sends the request that gives later reads their <see cref="Freshness"/>.</summary>
internal static class ReadBarrier
{
    extension(Freshness)
    {
        /// <summary>The freshness of a read that must see all earlier writes, unless its request has opted out.</summary>
        internal static Freshness Latest => ReadConsistency.AllowsStale ? Freshness.Leader : Freshness.Quorum;
    }

    /// <summary>Gives the session's later reads the given freshness.</summary>
    /// <remarks>
    /// A server handles a session's requests in order, so a read can be sent right after this call, in the same round trip. Its result
    /// counts only if the returned task succeeds.
    /// </remarks>
    internal static Task CatchUpAsync(this ZooKeeperClient client, Freshness freshness, CancellationToken cancellationToken)
    {
        switch (freshness)
        {
            case Freshness.Quorum:
                // The check stores nothing, so no quota rejects it. Its result does not matter, because ZooKeeper also needs a quorum to
                // commit a failed transaction.
                return client.CommitAsync(new Transaction().Check("/", -1), cancellationToken);
            case Freshness.Leader:
                return client.SyncAsync("/", cancellationToken);
            default:
                return Task.CompletedTask;
        }
    }
}
