using System.Security.Cryptography;
using System.Text;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.Recipes.Store.Idempotency;
using LockService.ZooKeeper;

namespace LockService.Recipes;

/// <summary>
/// What became of generations: each is written down in the transaction that ends it, under a name that all who wait for it know from their arrival on. So
/// whoever looks late finds their own generation, and not the next one.
/// </summary>
/// <remarks>
/// <code>&lt;root&gt;/idempotency/&lt;shard&gt;/&lt;life&gt;-&lt;turn&gt;   the generation; kept for as long as the records of requests</code>
/// All callers of this instance who wait for one generation share a watch.
/// </remarks>
internal sealed class Endings(RecipeServices services)
{
    /// <summary>Missed events are not expected; this bounds what one would cost.</summary>
    private static readonly TimeSpan s_lookAgain = TimeSpan.FromSeconds(30);

    /// <summary>After an attempt to watch that was refused.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    private readonly string _records = IdempotentRequests.PathOf(services.Options.Root);
    private readonly Lock _gate = new();
    private readonly Dictionary<(ZooKeeperClient Client, string Path), Watching> _watched = [];

    /// <summary>To be called before a generation of the barrier can end.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal Task PrepareAsync(string barrier, Deadline deadline) => services.Keyed.EnsureShardAsync(ShardOf(barrier), deadline);

    /// <summary>Adds the end of a generation to the unit that begins the next one.</summary>
    /// <param name="unit">The unit.</param>
    /// <param name="barrier">The barrier.</param>
    /// <param name="ended">All who are let through, or sent away.</param>
    /// <param name="last">The caller who brings that about, and has a record of its own; null if there is none.</param>
    internal void AddTo(AtomicWrite unit, string barrier, BarrierDocument ended, string? last = null)
    {
        BarrierDocument told = ended with
        {
            Attendants =
            [
                .. ended.Attendants.Select(one => one with { Callers = [.. one.Callers.Select(caller => new Participant(caller.Id, ""))] }),
            ],
        };
        unit.Create(PathOf(barrier, ended.Id), told.ToBytes(), CreateMode.Persistent);
        if (!ended.IsBroken)
        {
            byte[] outcome = new BarrierStep(ended.Id).ToBytes();
            foreach (
                Participant caller in ended
                    .Callers.Where(caller => caller.Record is not null && caller.Id != last)
                    .DistinctBy(caller => caller.Record)
            )
            {
                unit.Create($"{_records}/{caller.Record}", (byte[])[.. caller.Fingerprint!, .. outcome], CreateMode.Persistent);
            }
        }
    }

    /// <summary>Reads what became of a generation. Sees every change acknowledged before the call.</summary>
    /// <returns>Null if it has not ended, or is forgotten.</returns>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    internal Task<GenerationEnd?> FindAsync(string barrier, string id, Deadline deadline) =>
        services.Store.ReadAsync(
            async (client, token) =>
                GenerationEnd.Of(
                    (await services.Reads.GetDataAsync(client, [PathOf(barrier, id)], latest: true, token).ConfigureAwait(false))[0]
                ),
            deadline
        );

    /// <summary>Reads several generations in a row, from a session that has heard of their ends.</summary>
    internal async Task<GenerationEnd?[]> FindAsync(
        ZooKeeperClient client,
        string barrier,
        IEnumerable<string> ids,
        CancellationToken cancellation
    ) =>
        [
            .. (
                await services
                    .Reads.GetDataAsync(client, [.. ids.Select(id => PathOf(barrier, id))], latest: false, cancellation)
                    .ConfigureAwait(false)
            ).Select(GenerationEnd.Of),
        ];

    /// <summary>Waits until a generation has ended.</summary>
    /// <returns>Null if the session ended first.</returns>
    /// <exception cref="OperationCanceledException">The caller has stopped waiting.</exception>
    internal async Task<GenerationEnd?> WhenEndedAsync(ZooKeeperClient client, string barrier, string id, CancellationToken cancellation)
    {
        (ZooKeeperClient, string Path) key = (client, PathOf(barrier, id));
        Watching? watching;
        bool isFirst = false;
        lock (_gate)
        {
            if (!_watched.TryGetValue(key, out watching))
            {
                isFirst = true;
                _watched.Add(key, watching = new Watching());
            }

            watching.Callers++;
        }

        if (isFirst)
        {
            _ = FollowAsync(client, key.Path, watching);
        }

        try
        {
            return await watching.Ended.Task.WaitAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            Leave(key, watching);
        }
    }

    private void Leave((ZooKeeperClient, string) key, Watching watching)
    {
        lock (_gate)
        {
            if (--watching.Callers > 0)
            {
                return;
            }

            _watched.Remove(key);
        }

        watching.Left.SetResult();
    }

    private async Task FollowAsync(ZooKeeperClient client, string path, Watching watching)
    {
        while (!watching.Left.Task.IsCompleted && !watching.Ended.Task.IsCompleted)
        {
            try
            {
                Watched<Stat?> seen = await client.WatchExistsAsync(path).ConfigureAwait(false);
                if (seen.Value is null)
                {
                    Task change = Task.WhenAny(seen.Watch.Changed, watching.Left.Task);
                    await change.WaitAsync(s_lookAgain, services.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }

                if (
                    (seen.Value is not null || seen.Watch.Changed.IsCompleted)
                    && GenerationEnd.Of(await client.GetDataAsync(path).ConfigureAwait(false)) is { } ending
                )
                {
                    watching.Ended.TrySetResult(ending);
                }

                await seen.Watch.RemoveAsync().ConfigureAwait(false);
            }
            catch (SessionEndedException)
            {
                watching.Ended.TrySetResult(null);
            }
            catch (ZooKeeperException)
            {
                // The client is reconnecting, or the server is busy.
                await Task.Delay(s_pause, services.Clock).ConfigureAwait(false);
            }
        }
    }

    private string PathOf(string barrier, string id) => $"{ShardOf(barrier)}/{id}";

    /// <summary>One for each barrier, so that it has to be made only once.</summary>
    private string ShardOf(string barrier) =>
        $"{_records}/{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(barrier)))[..3]}";

    /// <summary>Callers who wait for one generation.</summary>
    private sealed class Watching
    {
        internal int Callers { get; set; }

        internal TaskCompletionSource<GenerationEnd?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Completes when the last caller has left.</summary>
        internal TaskCompletionSource Left { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>What became of a generation.</summary>
/// <param name="BarrierDocument">Who was let through, or sent away.</param>
/// <param name="Zxid">The transaction; higher with every generation of a barrier, whatever was forgotten between them.</param>
internal sealed record GenerationEnd(BarrierDocument BarrierDocument, long Zxid)
{
    internal static GenerationEnd? Of(NodeData? node) =>
        node is not null && BarrierDocument.Parse(node.Data) is { } document ? new GenerationEnd(document, node.Stat.CreatedZxid) : null;
}
