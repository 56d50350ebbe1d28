using System.Runtime.CompilerServices;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>
/// Reads that belong to one moment travel together: while a round is under way on a session, further reads collect, and the next round
/// takes them all in one request, behind one sync if any of them must be up to date.
/// </summary>
/// <remarks>
/// An idle session is read at once. A round is no snapshot: each read is one by itself. Lost connection: all callers of the round are told,
/// and ask again or not. The read of a caller who leaves stays in its round, which does no harm.
/// <para>ZooKeeper has each answer in its memory, several times over, until it has left. So what several callers of a round ask for is read once, and bodies of
/// messages are read a few at a time, however many callers want some.</para>
/// </remarks>
/// <param name="bodiesAtOnce">Bodies of messages that a round reads at most; each may have 256 KiB.</param>
internal sealed class SharedReads(int bodiesAtOnce = 20)
{
    /// <summary>What a round reads at most: 128 directories, so that its answer does not delay callers who wait for another one.</summary>
    private const int MaxParts = 256;

    private static readonly Action<ReadBatch, string> s_addListing = DirectoryListing.AddTo;
    private static readonly Action<ReadBatch, string> s_addChildren = static (batch, path) => batch.GetChildren(path);
    private static readonly Action<ReadBatch, string> s_addData = static (batch, path) => batch.GetData(path);

    private readonly ConditionalWeakTable<ZooKeeperClient, Line> _lines = [];
    private readonly ConditionalWeakTable<ZooKeeperClient, Line> _bodyLines = [];

    /// <summary>Lists a directory; null if there is none. The latest answer has every change that was acknowledged to any caller before the call.</summary>
    /// <exception cref="RequestRefusedException">The server refused to read it.</exception>
    internal async Task<DirectoryListing?> ListAsync(ZooKeeperClient client, string path, bool latest, CancellationToken cancellation) =>
        (await ListAsync(client, [path], latest, cancellation).ConfigureAwait(false))[0];

    /// <summary>Lists several directories, each by itself: they are no snapshot together.</summary>
    internal Task<DirectoryListing?[]> ListAsync(
        ZooKeeperClient client,
        IReadOnlyList<string> paths,
        bool latest,
        CancellationToken cancellation
    ) => ReadAsync(LineOf(client), paths, latest, DirectoryListing.Parts, s_addListing, DirectoryListing.From, cancellation);

    /// <summary>The names of a node's children; none if there is no such node. Sees every change that was acknowledged before.</summary>
    /// <exception cref="RequestRefusedException">The server refused to read it.</exception>
    internal async Task<IReadOnlyList<string>> GetNamesAsync(ZooKeeperClient client, string path, CancellationToken cancellation) =>
        (
            await ReadAsync(LineOf(client), [path], true, 1, s_addChildren, static (result, index) => result.Children(index), cancellation)
                .ConfigureAwait(false)
        )[0]
        ?? [];

    /// <summary>Reads the data of nodes; null for each that does not exist.</summary>
    /// <exception cref="RequestRefusedException">The server refused to read one of them.</exception>
    internal Task<NodeData?[]> GetDataAsync(
        ZooKeeperClient client,
        IReadOnlyList<string> paths,
        bool latest,
        CancellationToken cancellation
    ) => ReadAsync(LineOf(client), paths, latest, 1, s_addData, static (result, index) => result.Data(index), cancellation);

    /// <summary>The same for data that may be large.</summary>
    /// <exception cref="RequestRefusedException">The server refused to read one of them.</exception>
    internal async Task<NodeData?[]> GetBodiesAsync(ZooKeeperClient client, IEnumerable<string> paths, CancellationToken cancellation)
    {
        Line line = _bodyLines.GetValue(client, of => new Line(of, bodiesAtOnce));
        NodeData?[][] read = await Task.WhenAll(
                paths
                    .Chunk(bodiesAtOnce)
                    .Select(some => ReadAsync(line, some, false, 1, s_addData, static (result, index) => result.Data(index), cancellation))
            )
            .ConfigureAwait(false);
        return [.. read.SelectMany(some => some)];
    }

    private Line LineOf(ZooKeeperClient client) => _lines.GetValue(client, static of => new Line(of, MaxParts));

    private static async Task<T[]> ReadAsync<T>(
        Line line,
        IReadOnlyList<string> paths,
        bool latest,
        int partsEach,
        Action<ReadBatch, string> addTo,
        Func<ReadBatchResult, int, T> takeFrom,
        CancellationToken cancellation
    )
    {
        if (paths.Count == 0)
        {
            return [];
        }

        cancellation.ThrowIfCancellationRequested();
        var request = new Request(paths, partsEach, latest, addTo);
        line.Add(request);
        ReadBatchResult result = await request.AnswerAsync(cancellation).ConfigureAwait(false);
        return [.. paths.Select((_, i) => takeFrom(result, request.Index + (partsEach * i)))];
    }

    /// <summary>The reads of one session.</summary>
    private sealed class Line(ZooKeeperClient client, int maxParts) : BatchingQueue<Request>(capacity: long.MaxValue)
    {
        protected override int Fitting(Queue<Request> waiting)
        {
            int count = 0;
            int parts = 0;
            foreach (Request request in waiting)
            {
                parts += request.Parts;
                if (count > 0 && parts > maxParts)
                {
                    break;
                }

                count++;
            }

            return count;
        }

        protected override async Task ServeAsync()
        {
            var batch = new ReadBatch();
            var places = new Dictionary<(Action<ReadBatch, string>, string), int>();
            foreach (Request request in Round)
            {
                request.AddTo(batch, places);
            }

            // The server answers a session in order: what is read behind a sync is at least as new, in the same round trip.
            Task sync = Round.Exists(request => request.Latest) ? client.SyncAsync("/") : Task.CompletedTask;
            Task<ReadBatchResult> read = client.ReadAsync(batch);
            // Both, so that no failure of the second stays unobserved when the first has failed.
            await Task.WhenAll(sync, read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await sync.ConfigureAwait(false);
            ReadBatchResult result = await read.ConfigureAwait(false);
            Round.ForEach(request => request.TrySetResult(result));
        }

        protected override void Fail(Exception failure) => Round.ForEach(request => request.TrySetException(failure));
    }

    private sealed class Request(IReadOnlyList<string> paths, int partsEach, bool latest, Action<ReadBatch, string> addTo)
        : SharedCall<ReadBatchResult>
    {
        internal int Parts => partsEach * paths.Count;

        internal bool Latest => latest;

        /// <summary>Where its results begin in the round's.</summary>
        internal int Index { get; private set; }

        /// <param name="batch">The round's.</param>
        /// <param name="places">Where the results of reads begin that earlier requests of the round have added, if they are of one path.</param>
        internal void AddTo(ReadBatch batch, Dictionary<(Action<ReadBatch, string>, string), int> places)
        {
            Index = batch.Count;
            if (paths.Count == 1 && !places.TryAdd((addTo, paths[0]), Index))
            {
                Index = places[(addTo, paths[0])];
                return;
            }

            foreach (string path in paths)
            {
                addTo(batch, path);
            }
        }
    }
}
