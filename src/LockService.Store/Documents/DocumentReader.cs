using System.Runtime.CompilerServices;
using LockService.Store.Instances;
using LockService.Store.Pages;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.ZooKeeper;

namespace LockService.Store.Documents;

/// <summary>Locates, reads and lists the documents of any kind. Stateless.</summary>
internal sealed class DocumentReader(
    StoreReader store,
    BatchedReads reads,
    PageReader pages,
    DirectoryIndexes indexes,
    UnreadableLog unreadable,
    SharedClock sharedClock,
    CoordinationOptions options
)
{
    /// <summary>
    /// How often <see cref="ListSnapshotAsync"/> takes a snapshot before it gives up, if new documents keep changing right after they
    /// are created.
    /// </summary>
    private const int MaxListAttempts = 20;

    /// <summary>The number of documents that a sweep reads in one request.</summary>
    private const int SweptAtOnce = 500;

    /// <summary>The parent znode of all documents of a kind.</summary>
    internal string PathOf<T, TOutcome>(DocumentKind<T, TOutcome> kind) => $"{options.Root}/{kind.Name}";

    internal string PathOf<T, TOutcome>(DocumentKind<T, TOutcome> kind, string name) => $"{PathOf(kind)}/{ResourceName.ToNode(name)}";

    /// <summary>Creates the kind's directory if it is missing. Safe to retry.</summary>
    internal Task EnsureDirectoryAsync<T, TOutcome>(DocumentKind<T, TOutcome> kind, Deadline deadline) =>
        store.ReadAsync((client, token) => NodeTree.EnsureAsync(client, PathOf(kind), kind.DirectoryData, token), deadline);

    /// <summary>Reads the znodes that a change depends on (<see cref="IDocumentPolicy{T}.NodesOf"/>), as one snapshot.</summary>
    internal Task<NodeData?[]> ReadNodesAsync(string[] paths, Freshness freshness, Deadline deadline) =>
        store.ReadAsync((client, token) => reads.GetDataAsync(client, paths, freshness, token), deadline);

    /// <summary>Parses a document's znode and reads its pages. The result can be a newer state (see <see cref="PageReader"/>).</summary>
    /// <returns>Null if the znode does not contain a document of this kind.</returns>
    internal async ValueTask<DocumentNode<T>?> TryLoadAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ZooKeeperClient client,
        string path,
        NodeData? node,
        CancellationToken cancellationToken
    )
    {
        (NodeData? loaded, T content) = await pages.LoadAsync(client, path, node, kind.Read, cancellationToken);
        if (!CanInterpret(kind, content))
        {
            await sharedClock.KnownAsync(cancellationToken);
        }

        return kind.TryCreate(loaded, content);
    }

    /// <summary>False while the content waits for the shared clock (<see cref="DocumentKind{T, TOutcome}.NeedsSharedClock"/>).</summary>
    internal bool CanInterpret<T, TOutcome>(DocumentKind<T, TOutcome> kind, T content) =>
        !kind.NeedsSharedClock(content) || sharedClock.IsKnown;

    /// <summary>Loads a document on the current session; null if the znode does not contain a document of this kind.</summary>
    internal async ValueTask<DocumentNode<T>?> TryLoadAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        string path,
        NodeData? node,
        Deadline deadline
    )
    {
        // Most documents are complete as they were read, and need not pay for a retry pipeline and its timer.
        bool mayHavePages = kind.MayHavePages && node is not null;
        if (!mayHavePages && kind.TryParse(node) is { } document && CanInterpret(kind, document.Content))
        {
            return document;
        }

        return await store.ReadAsync((client, token) => TryLoadAsync(kind, client, path, node, token).AsTask(), deadline);
    }

    /// <summary>Loads a document from the znodes that a change depends on (<see cref="IDocumentPolicy{T}.NodesOf"/>).</summary>
    /// <exception cref="WrongKindException">The znode does not contain a document of this kind.</exception>
    internal async ValueTask<DocumentNode<T>> LoadAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        string path,
        IReadOnlyList<NodeData?> nodes,
        Deadline deadline
    )
    {
        DocumentNode<T>? loaded = await TryLoadAsync(kind, path, nodes[0], deadline);
        if (loaded is not { } document)
        {
            throw new WrongKindException(kind.ErrorOf(nodes[0]!));
        }

        // A directory that does not exist yet will be created with version 0.
        return document with
        {
            DirectoryVersion = nodes.Count > 1 ? nodes[1]?.Stat.Version ?? 0 : null,
        };
    }

    /// <inheritdoc cref="PageReader.OnWriteFailed"/>
    internal void OnWriteFailed(string document, string failedPath) => pages.OnWriteFailed(document, failedPath);

    /// <summary>Reads a document. Linearizable.</summary>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not respond in time.</exception>
    /// <exception cref="WrongKindException">The znode does not contain a document of this kind.</exception>
    internal async Task<DocumentNode<T>> GetAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        string name,
        CancellationToken cancellationToken
    )
    {
        ResourceName.ThrowIfInvalid(name);
        string path = PathOf(kind, name);
        return await store.ReadAsync(
            async (client, token) =>
            {
                NodeData? node = (await reads.GetDataAsync(client, [path], latest: true, token))[0];
                DocumentNode<T>? loaded = await TryLoadAsync(kind, client, path, node, token);
                return loaded ?? throw new WrongKindException(kind.ErrorOf(node!));
            },
            cancellationToken
        );
    }

    /// <summary>Reads a page of documents: first the names, then the znodes in batches. The page is not a snapshot.</summary>
    internal Task<Page<(string Name, DocumentNode<T> Document)>> ListAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ListPage page,
        CancellationToken cancellationToken
    ) =>
        store.ReadAsync(
            (client, token) =>
                page.ReadAsync(
                    indexes,
                    client,
                    PathOf(kind),
                    names =>
                        names
                            .Chunk(Math.Min(page.ReadAtOnce, kind.ReadAtOnce))
                            .ToAsyncEnumerable()
                            .SelectMany((chunk, stop) => ReadAsync(kind, client, chunk, page, stop)),
                    item => item.Name,
                    token
                ),
            cancellationToken
        );

    /// <summary>Reads a page of documents as a consistent snapshot.</summary>
    /// <remarks>
    /// One atomic read takes the snapshot, but it can only ask for names that were listed before, so it misses documents that were created
    /// in between. Starting again until no document is missed would starve the reader while clients keep creating documents. The missed
    /// documents are therefore read separately (<see cref="TryReadMissedAsync"/>), and the snapshot is only taken again if one of them has
    /// changed since. Only a single request is atomic, so a page ends early if its names do not fit into one.
    /// </remarks>
    /// <param name="kind">The kind of document.</param>
    /// <param name="page">The page.</param>
    /// <param name="withRemoved">
    /// Whether to include tombstones: the empty znodes that removed documents leave behind for a few minutes.
    /// </param>
    /// <param name="cancellationToken">Stops waiting for the result.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not respond in time, or new documents kept changing.</exception>
    internal Task<Page<(string Name, DocumentNode<T> Document)>> ListSnapshotAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ListPage page,
        bool withRemoved,
        CancellationToken cancellationToken
    ) =>
        store.ReadAsync(
            async (client, token) =>
            {
                DirectoryIndex? index = await indexes.FindAsync(client, PathOf(kind), token);
                IEnumerable<string> names;
                if (index is null)
                {
                    names = page.NamesOf(await reads.GetNamesAsync(client, PathOf(kind), token));
                }
                else
                {
                    names = page.NamesIn(index.Names);
                }

                int nameCount = page.ReadAtOnce;
                for (int attempt = 0; attempt < MaxListAttempts; attempt++)
                {
                    int? fitting = FindRequestLimit(kind, client, names.Take(nameCount));
                    nameCount = fitting ?? nameCount;
                    string[] expected = [.. names.Take(nameCount)];
                    ReadBatch batch = BatchOf(kind, expected).GetData(PathOf(kind));
                    ReadBatchResult snapshot;
                    if (index is null)
                    {
                        batch.GetChildren(PathOf(kind));
                        snapshot = await client.ReadAsync(batch, token);
                        names = page.NamesOf(snapshot.Children(expected.Length + 1) ?? []);
                    }
                    else
                    {
                        // The names come from the index, not from the snapshot, so read them again afterwards. They still include every
                        // document that existed in the snapshot, unless a sweep has deleted znodes in between. The directory's version
                        // shows that.
                        snapshot = await client.ReadAsync(batch, token);
                        names = await indexes.ReadNamesAsync(client, PathOf(kind), page, token);
                        NodeData? directory = (await reads.GetDataAsync(client, [PathOf(kind)], latest: true, token))[0];
                        if (directory?.Stat.Version != snapshot.Data(expected.Length)?.Stat.Version)
                        {
                            continue;
                        }
                    }

                    string[] listed = [.. names.Take(nameCount)];
                    bool isLast = !names.Skip(nameCount).Any();
                    long zxid = HighestZxid(snapshot, znodes: expected.Length + 1);
                    if (await TryReadMissedAsync(kind, client, [.. listed.Except(expected)], zxid, withRemoved, page, token) is { } missed)
                    {
                        List<(string Name, DocumentNode<T> Document)> inSnapshot = await LoadAllAsync(
                            kind,
                            client,
                            expected,
                            snapshot,
                            withRemoved,
                            page,
                            token
                        );

                        // New names can push expected names out of the listed range. Beyond that range the snapshot may have gaps.
                        List<(string Name, DocumentNode<T> Document)> found =
                        [
                            .. inSnapshot
                                .Concat(missed)
                                .Where(item => isLast || ResourceName.Order.Compare(item.Name, listed[^1]) <= 0)
                                .OrderBy(item => item.Name, ResourceName.Order),
                        ];
                        if (found.Count >= page.ReadAtOnce || isLast || fitting is not null)
                        {
                            return page.Cut(found, item => item.Name, endsAt: isLast ? null : listed[^1]);
                        }

                        // Some names belong to removed, unreadable or newer documents, so the page is not full yet. Read more names.
                        nameCount *= 2;
                    }
                }

                throw new StoreUnavailableException(
                    $"No consistent snapshot of '{kind.Name}' could be read because new entries kept changing. "
                        + "Retry, or request a smaller page."
                );
            },
            cancellationToken
        );

    /// <summary>
    /// Lists the names of all documents, in no particular order. Removed documents that are still <see cref="Tombstones"/> are included.
    /// </summary>
    internal async Task<IReadOnlyList<string>> ReadNamesAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        CancellationToken cancellationToken
    ) => [.. (await store.GetNamesAsync(PathOf(kind), cancellationToken)).Select(ResourceName.OfNode)];

    /// <summary>Reads documents in batches, sorted by name.</summary>
    /// <param name="kind">The kind of document.</param>
    /// <param name="names">The documents to read.</param>
    /// <param name="refused">Called for each document that ZooKeeper does not allow this instance to read.</param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    internal async IAsyncEnumerable<IEnumerable<(string Name, DocumentNode<T> Document)>> ReadAllAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        IEnumerable<string> names,
        Action<string, ErrorCode> refused,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (string[] chunk in names.Order(StringComparer.Ordinal).Chunk(Math.Min(SweptAtOnce, kind.ReadAtOnce)))
        {
            ReadBatchResult read = await store.ReadAsync(
                (client, token) => client.ReadAsync(BatchOf(kind, chunk), token),
                cancellationToken
            );
            foreach (
                (int index, string name) in chunk.Index().Where(entry => read.Error(entry.Index) is not (ErrorCode.Ok or ErrorCode.NoNode))
            )
            {
                refused(name, read.Error(index));
            }

            yield return await store.ReadAsync(
                (client, token) => LoadAllAsync(kind, client, chunk, read, withRemoved: false, page: null, token),
                cancellationToken
            );
        }
    }

    private async ValueTask<IEnumerable<(string Name, DocumentNode<T> Document)>> ReadAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ZooKeeperClient client,
        string[] names,
        ListPage? page,
        CancellationToken cancellationToken
    )
    {
        ReadBatchResult read = await client.ReadAsync(BatchOf(kind, names), cancellationToken);
        return await LoadAllAsync(kind, client, names, read, withRemoved: false, page, cancellationToken);
    }

    /// <summary>Reads documents that a snapshot did not ask for, and returns them as they were at the time of the snapshot.</summary>
    /// <remarks>
    /// <paramref name="snapshotZxid"/> is the highest zxid in the snapshot. The snapshot includes the parent znode, whose stat records the
    /// last creation of a child, so a znode with a higher creation zxid was created after the snapshot and is left out. A znode that was
    /// last modified at or before that zxid still has the data that it had in the snapshot. For any other znode, that data is unknown.
    /// </remarks>
    /// <returns>The documents that belong to the snapshot; null if one of them may have changed since.</returns>
    private async Task<List<(string Name, DocumentNode<T> Document)>?> TryReadMissedAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ZooKeeperClient client,
        string[] names,
        long snapshotZxid,
        bool withRemoved,
        ListPage page,
        CancellationToken cancellationToken
    )
    {
        if (names.Length == 0)
        {
            return [];
        }

        ReadBatchResult read = await client.ReadAsync(BatchOf(kind, names), cancellationToken);
        var newer = new HashSet<string>();
        foreach ((int index, string name) in names.Index())
        {
            if (read.Error(index) != ErrorCode.Ok)
            {
                return null;
            }

            Stat stat = read.Data(index)!.Stat;
            if (stat.CreatedZxid > snapshotZxid)
            {
                newer.Add(name);
            }
            else if (stat.ModifiedZxid > snapshotZxid)
            {
                return null;
            }
        }

        List<(string Name, DocumentNode<T> Document)> loaded = await LoadAllAsync(
            kind,
            client,
            names,
            read,
            withRemoved,
            page,
            cancellationToken
        );
        return loaded.FindAll(item => !newer.Contains(item.Name));
    }

    /// <summary>The zxid of the latest write that is visible in the first <paramref name="znodes"/> results of a read.</summary>
    private static long HighestZxid(ReadBatchResult read, int znodes) =>
        Enumerable
            .Range(0, znodes)
            .Where(index => read.Error(index) == ErrorCode.Ok)
            .Select(index => read.Data(index)!.Stat)
            .Select(stat => Math.Max(stat.ModifiedZxid, stat.ChildrenZxid))
            .DefaultIfEmpty()
            .Max();

    /// <summary>How many of the documents fit into one request next to two reads of the directory; null if all of them fit.</summary>
    private int? FindRequestLimit<T, TOutcome>(DocumentKind<T, TOutcome> kind, ZooKeeperClient client, IEnumerable<string> names)
    {
        int bytes = 2 * client.SizeOfRead(PathOf(kind));
        foreach ((int index, string name) in names.Index())
        {
            bytes += client.SizeOfRead(PathOf(kind, name));
            if (bytes > ReadOperations.MaxRequestBytes)
            {
                return index;
            }
        }

        return null;
    }

    private ReadBatch BatchOf<T, TOutcome>(DocumentKind<T, TOutcome> kind, string[] names) =>
        names.Aggregate(new ReadBatch(), (batch, name) => batch.GetData(PathOf(kind, name)));

    /// <summary>Parses the znodes of a batch. Unreadable ones are left out of the result, logged, and reported to the page.</summary>
    private async Task<List<(string Name, DocumentNode<T> Document)>> LoadAllAsync<T, TOutcome>(
        DocumentKind<T, TOutcome> kind,
        ZooKeeperClient client,
        string[] names,
        ReadBatchResult read,
        bool withRemoved,
        ListPage? page,
        CancellationToken cancellationToken
    )
    {
        // Load concurrently, so that the reads of the documents' pages are batched instead of taking a round trip each.
        (int Index, string Name)[] present = [.. names.Index().Where(name => read.Error(name.Index) == ErrorCode.Ok)];
        DocumentNode<T>?[] documents = await Task.WhenAll(
            present.Select(item => TryLoadAsync(kind, client, PathOf(kind, item.Name), read.Data(item.Index), cancellationToken).AsTask())
        );
        List<(string Name, DocumentNode<T> Document)> found = [];
        foreach (((int index, string name), DocumentNode<T>? loaded) in present.Zip(documents))
        {
            if (loaded is not { } document)
            {
                string error = kind.ErrorOf(read.Data(index)!);
                unreadable.Report(PathOf(kind, name), error);
                page?.AddUnreadable(name, error);
            }
            else if (withRemoved || !kind.IsVacant(document.Content))
            {
                found.Add((name, document));
            }
        }

        return found;
    }
}
