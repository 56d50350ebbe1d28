using LockService.Store.Commit;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Store;

/// <summary>How recipes read, list, watch and write znodes. <c>Recipes/BannedSymbols.txt</c> bans the classes behind it. Thread-safe.</summary>
/// <remarks>
/// <list type="bullet">
/// <item>For one read of one or more znodes, call <c>GetDataAsync</c>, <c>ListAsync</c> or <c>ExistsAsync</c>, which are fair to clients.</item>
/// <item>For several reads in order, and for watches, call <c>InSessionAsync</c>, and await each read before the next.</item>
/// <item>To change a document, use its repository or a transaction. For any other write, call <c>CommitAsync</c>.</item>
/// </list>
/// <para>
/// A read names its <see cref="Freshness"/>. A request's first read is <c>Freshness.Latest</c>, and its later reads are
/// <see cref="Freshness.Session"/>. The first read may be <c>Session</c> too if a write checks the version that it returns, but a request
/// that then writes nothing must read again with <c>Latest</c> before it responds.
/// </para>
/// <para>
/// Transient failures are retried until the deadline, which by default starts with the call. A call then throws
/// <see cref="StoreUnavailableException"/>, as it does if ZooKeeper rejects the request.
/// </para>
/// </remarks>
internal sealed class ZnodeStore(StoreClient client, BatchedReads reads, CommitPipelines pipelines, SessionManager sessions)
{
    /// <inheritdoc cref="SessionManager.LargeReplyTimeout"/>
    internal static TimeSpan LargeReplyTimeout => SessionManager.LargeReplyTimeout;

    /// <summary>Whether the instance is connected to a store that accepts writes.</summary>
    internal bool IsReady => sessions.IsReady;

    internal OutageHistory Outages => sessions.Outages;

    /// <inheritdoc cref="CommitPipelines.Timeline"/>
    internal ZxidTimeline Timeline => pipelines.Timeline;

    /// <inheritdoc cref="BatchedReads.MaxReplyBytes"/>
    internal int MaxReplyBytes => reads.MaxReplyBytes;

    /// <summary>The current session, which may be disconnected. Its calls are not retried.</summary>
    internal StoreSession Session => new(sessions.Current, reads);

    /// <inheritdoc cref="CommitPipelines.NewDeadline"/>
    internal Deadline NewDeadline() => pipelines.NewDeadline();

    /// <inheritdoc cref="StoreSession.GetDataAsync"/>
    internal Task<NodeData?[]> GetDataAsync(IReadOnlyList<string> paths, Freshness freshness, CancellationToken cancellationToken) =>
        GetDataAsync(paths, freshness, NewDeadline(), cancellationToken);

    internal Task<NodeData?[]> GetDataAsync(
        IReadOnlyList<string> paths,
        Freshness freshness,
        Deadline deadline,
        CancellationToken cancellationToken = default
    ) => InSessionAsync((session, token) => session.GetDataAsync(paths, freshness, token), deadline, cancellationToken);

    /// <inheritdoc cref="StoreSession.ExistsAsync"/>
    internal Task<Stat?> ExistsAsync(string path, Freshness freshness) =>
        InSessionAsync((session, token) => session.ExistsAsync(path, freshness, token));

    /// <inheritdoc cref="StoreSession.ListAsync(string, Freshness, CancellationToken)"/>
    internal Task<DirectoryListing?> ListAsync(string path, Freshness freshness, Deadline deadline) =>
        InSessionAsync((session, token) => session.ListAsync(path, freshness, token), deadline);

    /// <summary>Lists a directory of any size for a sweep, with <see cref="Freshness.Session"/>. The result is empty if it is missing.</summary>
    internal Task<IReadOnlyList<string>> ScanNamesAsync(string path, CancellationToken cancellationToken) =>
        client.GetNamesAsync(path, cancellationToken);

    /// <summary>Runs several calls on one session. After a transient failure, all of them are repeated, possibly on a new session.</summary>
    internal Task<T> InSessionAsync<T>(
        Func<StoreSession, CancellationToken, Task<T>> calls,
        CancellationToken cancellationToken = default
    ) => InSessionAsync(calls, NewDeadline(), cancellationToken);

    internal Task<T> InSessionAsync<T>(
        Func<StoreSession, CancellationToken, Task<T>> calls,
        Deadline deadline,
        CancellationToken cancellationToken = default
    ) => client.RunWithRetriesAsync((current, token) => calls(new(current, reads), token), deadline, cancellationToken);

    /// <summary>Waits without a deadline for a usable session, for a background loop that handles failures itself.</summary>
    internal async Task<StoreSession> WaitForSessionAsync(CancellationToken cancellationToken) =>
        new(await sessions.WaitForClientAsync(cancellationToken), reads);

    /// <inheritdoc cref="CommitPipelines.CommitAsync(AtomicWrite, Deadline, CancellationToken)"/>
    internal Task<CommitResult> CommitAsync(AtomicWrite write, Deadline deadline, CancellationToken cancellationToken = default) =>
        pipelines.CommitAsync(write, deadline, cancellationToken);

    internal Task<CommitResult> CommitAsync(AtomicWrite write, CancellationToken cancellationToken = default) =>
        pipelines.CommitAsync(write, cancellationToken);

    /// <summary>Creates an empty znode and its ancestors, unless it exists. Call this after a write has failed on a missing parent.</summary>
    internal Task EnsureDirectoryAsync(string path, Deadline deadline, CreateMode mode = CreateMode.Persistent) =>
        client.RunWithRetriesAsync((current, token) => ZnodeCreator.EnsureAsync(current, path, default, token, mode), deadline);

    /// <summary>
    /// Creates a znode, or replaces the version that was <paramref name="read"/>, bypassing the commit pipelines and the quotas. It is only
    /// for the service's own bounded bookkeeping, which must be saved in a full store. It is sent once, and throws ZooKeeper's errors.
    /// </summary>
    internal async Task SaveUnmeteredAsync(string path, byte[] data, NodeData? read, CancellationToken cancellationToken)
    {
        ZooKeeperClient current = await sessions.WaitForClientAsync(cancellationToken);
        if (read is null)
        {
            await current.CreateAsync(path, data, cancellationToken: cancellationToken);
            return;
        }

        await current.SetDataAsync(path, data, read.Stat.Version, cancellationToken);
    }
}

/// <summary>One ZooKeeper session. A read sees at least what the session's completed reads saw. Equal values are the same session.</summary>
internal readonly record struct StoreSession(ZooKeeperClient Client, BatchedReads Reads)
{
    /// <summary>
    /// Use direct reads only to send several in order within one round trip, or for a timer or sweep that must not wait behind clients' reads.
    /// </summary>
    internal DirectReads Direct => new(Client);

    /// <summary>Lets a recipe pass the session to the store's own classes, such as <see cref="AtomicWrite.Session"/>.</summary>
    public static implicit operator ZooKeeperClient(StoreSession session) => session.Client;

    /// <summary>Reads several znodes in one request; null for each that does not exist.</summary>
    /// <remarks>If the znodes can be large, read them on a session, and pass the size that one can have as <c>bytesEach</c>.</remarks>
    internal Task<NodeData?[]> GetDataAsync(
        IReadOnlyList<string> paths,
        Freshness freshness,
        CancellationToken cancellationToken,
        int bytesEach = 0
    ) => Reads.GetDataAsync(Client, paths, freshness, cancellationToken, bytesEach);

    /// <summary>Reads a znode's stat without its data; null if it does not exist.</summary>
    internal Task<Stat?> ExistsAsync(string path, Freshness freshness, CancellationToken cancellationToken) =>
        Reads.ExistsAsync(Client, path, freshness, cancellationToken);

    /// <summary>Lists a directory; null if it does not exist.</summary>
    internal Task<DirectoryListing?> ListAsync(string path, Freshness freshness, CancellationToken cancellationToken) =>
        Reads.ListAsync(Client, path, freshness, cancellationToken);

    /// <summary>Lists several directories in one request. The listings are not guaranteed to form one snapshot.</summary>
    internal Task<DirectoryListing?[]> ListAsync(IReadOnlyList<string> paths, Freshness freshness, CancellationToken cancellationToken) =>
        Reads.ListAsync(Client, paths, freshness, cancellationToken);

    /// <summary>Lists a directory without reading its znode. The result is empty if it does not exist.</summary>
    internal Task<IReadOnlyList<string>> GetNamesAsync(string path, Freshness freshness, CancellationToken cancellationToken) =>
        Reads.GetNamesAsync(Client, path, freshness, cancellationToken);

    /// <summary>Starts to collect reads that may need several requests.</summary>
    internal ReadPlan NewPlan() => new(Reads, Client);

    /// <summary>Reads a znode's stat, and watches once for its creation, change or deletion.</summary>
    internal Task<Watched<Stat?>> WatchExistsAsync(string path, CancellationToken cancellationToken) =>
        Client.WatchExistsAsync(path, cancellationToken);

    /// <summary>Reads a znode, and watches once for its change or deletion; null if it does not exist.</summary>
    internal Task<Watched<NodeData>?> WatchDataAsync(string path, CancellationToken cancellationToken) =>
        Client.WatchDataAsync(path, cancellationToken);

    /// <summary>Watches a znode and all its descendants, until the watch is disposed.</summary>
    internal Task<PersistentWatch> WatchTreeAsync(string path, CancellationToken cancellationToken, int bufferSize = 1_000) =>
        Client.AddWatchAsync(path, bufferSize, cancellationToken);
}

/// <summary>Reads that are sent at once, and are served in the order of the calls. They are not batched, and count for no client's share.</summary>
internal readonly struct DirectReads(ZooKeeperClient client)
{
    internal Task<NodeData?> GetDataAsync(string path, Freshness freshness, CancellationToken cancellationToken) =>
        AfterAsync(CatchUpAsync(freshness, cancellationToken), client.GetDataAsync(path, cancellationToken));

    internal Task<Stat?> ExistsAsync(string path, Freshness freshness, CancellationToken cancellationToken) =>
        AfterAsync(CatchUpAsync(freshness, cancellationToken), client.ExistsAsync(path, cancellationToken));

    internal Task<ReadBatchResult> ReadAsync(ReadBatch batch, Freshness freshness, CancellationToken cancellationToken) =>
        AfterAsync(CatchUpAsync(freshness, cancellationToken), client.ReadAsync(batch, cancellationToken));

    /// <inheritdoc cref="ReadBarrier.CatchUpAsync"/>
    internal Task CatchUpAsync(Freshness freshness, CancellationToken cancellationToken) =>
        client.CatchUpAsync(freshness, cancellationToken);

    private static Task<T> AfterAsync<T>(Task barrier, Task<T> read)
    {
        return barrier.IsCompletedSuccessfully ? read : AwaitBothAsync();

        async Task<T> AwaitBothAsync()
        {
            await Task.WhenAll(barrier, read);
            return await read;
        }
    }
}
