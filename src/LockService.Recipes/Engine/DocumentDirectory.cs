using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Engine;

/// <summary>
/// The documents of one kind: small states, each in a node of its own, that any number of callers, on any instance, may change at once.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/&lt;kind&gt;          persistent; data = the kind's name
/// &lt;root&gt;/&lt;kind&gt;/&lt;name&gt;   persistent; data = the content; no data = no document
/// </code>
/// 1. Changes of one document wait in a queue. All that are there when the line's turn comes travel in one write.
/// 2. Each is applied to what the one before it left, in order of arrival. One whose answer tells the version is the last of its write.
/// 3. The result is written on condition of the version that was read, or known from the last write.
/// 4. The condition fails when another instance wrote: read again, and again from 2.
/// 5. A removed document leaves its node without data, so that its versions go on; the sweep deletes it when no instance can know them any more. One that is
/// over by itself leaves nothing: see <see cref="DocumentNode{T}.Life"/>.
/// <para>Lost connection and expired session: the commit lane finds out what happened. Cancellation: a change that had not been
/// sent never happens; one that had may. Deadline: not done, or unknown.</para>
/// <para>Not promised: order between instances; anything once a client has deleted the node itself and made it again within 10 s, past the
/// service.</para>
/// </remarks>
/// <param name="kind">What they hold.</param>
/// <param name="services">What all recipes share.</param>
internal sealed class DocumentDirectory<T, TOutcome>(DocumentKind<T, TOutcome> kind, RecipeServices services)
{
    /// <summary>Callers at once, over all documents.</summary>
    private const int MaxWaiting = 20_000;

    /// <summary>After so many new lines the idle ones are dropped; they hold nothing that cannot be read again.</summary>
    private const int MaxIdleLines = 10_000;

    /// <summary>How often a page is read again because its names have changed meanwhile.</summary>
    private const int MaxLooks = 20;

    /// <summary>Documents that a sweep reads with one request.</summary>
    private const int SweptAtOnce = 500;

    /// <summary>Documents that are removed together when they are over.</summary>
    private const int RemovedAtOnce = 1_000;

    /// <summary>Between two removals, so that others' changes get through.</summary>
    private static readonly TimeSpan s_removalPause = TimeSpan.FromMilliseconds(50);

    private readonly string _path = $"{services.Options.Root}/{kind.Name}";
    private readonly Tombstones _tombstones = new($"{services.Options.Root}/{kind.Name}", services)
    {
        IsVacant = node => kind.TryParse(node) is { } document && kind.IsVacant(document.Content),
        ReadAtOnce = kind.ReadAtOnce,
    };

    private readonly ConcurrentDictionary<string, DocumentWriter<T, TOutcome>> _lines = new();
    private readonly GoodGuesses? _guesses = kind.Dependents is null ? null : new(services.Clock);
    private int _waiting;
    private long _newLines;

    /// <summary>Changes a document, once or, if it is refused or an exception tells so, not at all.</summary>
    /// <param name="name">The document.</param>
    /// <param name="apply">Makes the change. May be called several times, of which the last one counts.</param>
    /// <param name="endsWrite">Whether no other change may follow in the same write, since the answer tells the version.</param>
    /// <param name="answer">Makes the answer; also that to a repetition of the request.</param>
    /// <param name="key">Under which key the request may be repeated; null for none.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    internal Task<TAnswer> ChangeAsync<TAnswer>(
        string name,
        Func<DocumentNode<T>, Applied<T, TOutcome>> apply,
        bool endsWrite,
        Func<DocumentAnswer<TOutcome>, TAnswer> answer,
        KeyedRequest? key,
        CancellationToken cancellation
    )
    {
        ResourceName.ThrowIfInvalid(name);
        cancellation.ThrowIfCancellationRequested();
        return services.Keyed.RunAsync(
            key,
            async (record, deadline) =>
                answer(
                    await ChangeAsync(name, new DocumentChange<T, TOutcome>(apply, endsWrite, deadline, record), cancellation)
                        .ConfigureAwait(false)
                ),
            outcome =>
                answer(
                    new DocumentAnswer<TOutcome>(
                        true,
                        JsonSerializer.Deserialize(outcome.Json.Span, kind.Outcomes)!,
                        outcome.Stat.CreatedZxid,
                        outcome.Stat.CreatedAt
                    )
                )
        );
    }

    /// <summary>The same for a change that is one step of a request, which takes care of its key and of the end of this instance itself.</summary>
    internal async Task<DocumentAnswer<TOutcome>> ChangeAsync(
        string name,
        DocumentChange<T, TOutcome> change,
        CancellationToken cancellation
    )
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > MaxWaiting)
            {
                throw new StoreUnavailableException($"Too many changes of {kind.Name} wait already.");
            }

            LineOf(name).Add(change);
            return await change.AnswerAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Reads a document. Linearizable.</summary>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">The node is no document of this kind.</exception>
    internal async Task<DocumentNode<T>> GetAsync(string name, CancellationToken cancellation)
    {
        ResourceName.ThrowIfInvalid(name);
        return kind.Parse(
            (
                await services
                    .Store.ReadAsync(
                        (client, token) => services.Reads.GetDataAsync(client, [PathOf(name)], latest: true, token),
                        cancellation
                    )
                    .ConfigureAwait(false)
            )[0]
        );
    }

    /// <summary>
    /// Waits for a state that was written after a transaction. However many wait, ZooKeeper is asked once: they all take what one feed has.
    /// </summary>
    /// <param name="feeds">The feeds of this kind of document.</param>
    /// <param name="name">The document.</param>
    /// <param name="after">The transaction.</param>
    /// <param name="isWanted">Whether the state is one that is waited for.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="TooManyWaitersException">There are as many listeners as there may be.</exception>
    internal async Task<DocumentNode<T>> HearAsync(
        OpenFeeds<DocumentEvent> feeds,
        string name,
        long after,
        Func<DocumentNode<T>, bool> isWanted,
        CancellationToken cancellation
    )
    {
        string path = PathOf(name);
        using OpenFeeds<DocumentEvent>.Listener listener = await feeds
            .ListenAsync(path, () => new DocumentFeed(services, path), cancellation)
            .ConfigureAwait(false);
        var feed = (DocumentFeed)listener.Feed;
        while (true)
        {
            (_, Task grown) = feed.Log.Behind(feed.Log.End);
            if (feed.Latest is { } node && node.Stat.ModifiedZxid > after && kind.TryParse(node) is { } document && isWanted(document))
            {
                return document;
            }

            await grown.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the documents of a page: their names, then their nodes, as many in one request as are asked for.</summary>
    internal Task<Page<(string Name, DocumentNode<T> Document)>> ListAsync(ListPage page, CancellationToken cancellation) =>
        services.Store.ReadAsync(
            (client, token) =>
                page.ReadAsync(
                    services.Reads,
                    client,
                    _path,
                    names =>
                        names
                            .Chunk(Math.Min(page.ReadAtOnce, kind.ReadAtOnce))
                            .ToAsyncEnumerable()
                            .SelectMany((some, stop) => ReadAsync(client, some, stop)),
                    item => item.Name,
                    token
                ),
            cancellation
        );

    /// <summary>The same, all as it was at one moment: names and nodes are read by one request, and again if the names are no longer those that were expected.</summary>
    /// <param name="page">The page.</param>
    /// <param name="withRemoved">Whether to tell also of removed ones, without content, as long as they have left something.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time, or come and go too fast.</exception>
    internal Task<Page<(string Name, DocumentNode<T> Document)>> ListMomentAsync(
        ListPage page,
        bool withRemoved,
        CancellationToken cancellation
    ) =>
        services.Store.ReadAsync(
            async (client, token) =>
            {
                string[] names = page.NamesOf(await services.Reads.GetNamesAsync(client, _path, token).ConfigureAwait(false));
                int room = page.ReadAtOnce;
                for (int look = 0; look < MaxLooks; look++)
                {
                    string[] expected = [.. names.Take(room)];
                    ReadBatchResult read = await client.ReadAsync(BatchOf(expected).GetChildren(_path), token).ConfigureAwait(false);
                    names = page.NamesOf(read.Children(expected.Length) ?? []);
                    if (names.Take(room).SequenceEqual(expected))
                    {
                        List<(string Name, DocumentNode<T> Document)> found = [.. Found(expected, read, withRemoved)];
                        if (found.Count >= page.ReadAtOnce || expected.Length == names.Length)
                        {
                            return page.Cut(found, item => item.Name);
                        }

                        // Removed ones have taken the room of others.
                        room *= 2;
                    }
                }

                throw new StoreUnavailableException($"The {kind.Name} come and go faster than they can be listed.");
            },
            cancellation
        );

    /// <summary>Reads all documents whose names are wanted, some at a time, in the order of their names.</summary>
    /// <param name="choose">Tells which names are wanted.</param>
    /// <param name="refused">Told which ones ZooKeeper does not let this instance read, and why.</param>
    /// <param name="cancellation">Gives up.</param>
    internal async IAsyncEnumerable<IEnumerable<(string Name, DocumentNode<T> Document)>> ReadAllAsync(
        Func<IReadOnlyList<string>, IEnumerable<string>> choose,
        Action<string, ErrorCode> refused,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (
            string[] some in choose([
                    .. (await services.Store.GetNamesAsync(_path, cancellation).ConfigureAwait(false)).Select(ResourceName.OfNode),
                ])
                .Order(StringComparer.Ordinal)
                .Chunk(Math.Min(SweptAtOnce, kind.ReadAtOnce))
        )
        {
            ReadBatchResult read = await services
                .Store.ReadAsync((client, token) => client.ReadAsync(BatchOf(some), token), cancellation)
                .ConfigureAwait(false);
            foreach ((int index, string name) in some.Index().Where(one => read.Error(one.Index) is not (ErrorCode.Ok or ErrorCode.NoNode)))
            {
                refused(name, read.Error(index));
            }

            yield return Found(some, read, withRemoved: false);
        }
    }

    /// <summary>An instance asks for a pause at a document; zero if it has had its turn.</summary>
    internal void HearOfTurn(string name, TimeSpan pause) => _lines.GetValueOrDefault(name)?.Turns.Hear(pause);

    /// <summary>Takes note of a document that was read, so that the next change need not read it.</summary>
    /// <returns>Its content; none if the node is no document of this kind.</returns>
    internal T? Learn(string name, NodeData? node)
    {
        if (kind.TryParse(node) is not { } document)
        {
            return default;
        }

        _lines.GetValueOrDefault(name)?.Learn(document);
        return document.Content;
    }

    /// <summary>The node above all of them.</summary>
    internal string Path => _path;

    /// <summary>The node of a document.</summary>
    internal string PathOf(string name) => $"{_path}/{ResourceName.ToNode(name)}";

    /// <summary>A document that is to be changed together with other resources, in a <see cref="MultiDocumentTransaction"/>.</summary>
    internal DocumentParticipant<T, TOutcome> Borrow(string name)
    {
        ResourceName.ThrowIfInvalid(name);
        return new DocumentParticipant<T, TOutcome>(kind, PathOf(name), services, () => LineOf(name));
    }

    /// <summary>Makes up for an earlier change whose caller has left; also while the instance shuts down.</summary>
    internal Task MakeUpAsync(string name, Func<DocumentNode<T>, Applied<T, TOutcome>> apply) =>
        ChangeAsync(
            name,
            new DocumentChange<T, TOutcome>(
                apply,
                endsWrite: false,
                Deadline.After(services.Options.StoreDeadline, services.Clock),
                record: null
            ),
            CancellationToken.None
        );

    /// <summary>Removes documents that say nothing any more, and deletes what removed ones left behind long enough ago.</summary>
    internal async Task SweepAsync(CancellationToken cancellation)
    {
        await RemoveOverAsync(cancellation).ConfigureAwait(false);
        await _tombstones.SweepAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>Removes documents that are over, many at once, since every change that is under way in the directory is refused by that and has to be made anew.</summary>
    internal async Task RemoveOverAsync(CancellationToken cancellation)
    {
        if (kind.IsOver is not { } isOver || !services.Time.IsKnown)
        {
            return;
        }

        foreach (
            string[] names in (await services.Store.GetNamesAsync(_path, cancellation).ConfigureAwait(false))
                .Select(ResourceName.OfNode)
                .Chunk(RemovedAtOnce)
        )
        {
            var over = new List<(string Name, int Version)>();
            foreach (string[] some in names.Chunk(Math.Min(SweptAtOnce, kind.ReadAtOnce)))
            {
                // For the instance whose time is behind that of all others, too.
                var apart = (long)SharedClock.MostApart.TotalMilliseconds;
                (long now, long wall) = (services.Time.Now - apart, services.Time.WallMs - apart);
                over.AddRange(
                    (
                        await services
                            .Store.ReadAsync((client, token) => ReadAsync(client, some, token).AsTask(), cancellation)
                            .ConfigureAwait(false)
                    )
                        .Where(one => one.Document.CanBeTrusted && isOver(one.Document.Content, now, wall))
                        .Select(one => (one.Name, one.Document.Version!.Value))
                );
            }

            await RemoveAsync(over, cancellation).ConfigureAwait(false);
        }
    }

    private async Task RemoveAsync(List<(string Name, int Version)> over, CancellationToken cancellation)
    {
        while (over.Count > 0)
        {
            AtomicWrite unit = new AtomicWrite(_path).Touch(_path, kind.Mark);
            over.ForEach(one => unit.Delete(PathOf(one.Name), one.Version));
            CommitResult result = await services.Lanes.CommitAsync(unit, cancellation).ConfigureAwait(false);
            await Task.Delay(s_removalPause, services.Clock, cancellation).ConfigureAwait(false);
            if (result.FailedIndex < 1)
            {
                return;
            }

            // It is used again.
            over.RemoveAt(result.FailedIndex - 1);
        }
    }

    private DocumentWriter<T, TOutcome> LineOf(string name)
    {
        if (_lines.TryGetValue(name, out DocumentWriter<T, TOutcome>? line))
        {
            return line;
        }

        if (Interlocked.Increment(ref _newLines) % MaxIdleLines == 0)
        {
            foreach (KeyValuePair<string, DocumentWriter<T, TOutcome>> idle in _lines.Where(one => one.Value.IsIdle))
            {
                // A caller who has found it just now is served by it all the same, as if by another instance.
                _lines.TryRemove(idle);
            }
        }

        return _lines.GetOrAdd(name, _ => new DocumentWriter<T, TOutcome>(kind, PathOf(name), services, _guesses));
    }

    private async ValueTask<IEnumerable<(string Name, DocumentNode<T> Document)>> ReadAsync(
        ZooKeeperClient client,
        string[] names,
        CancellationToken cancellation
    ) => Found(names, await client.ReadAsync(BatchOf(names), cancellation).ConfigureAwait(false), withRemoved: false);

    private ReadBatch BatchOf(string[] names) => names.Aggregate(new ReadBatch(), (batch, name) => batch.GetData(PathOf(name)));

    /// <summary>The documents that were read. What has gone since, or may not be read, is left out like what is no document.</summary>
    private IEnumerable<(string Name, DocumentNode<T> Document)> Found(string[] names, ReadBatchResult read, bool withRemoved) =>
        from name in names.Index()
        where read.Error(name.Index) == ErrorCode.Ok
        let document = kind.TryParse(read.Data(name.Index))
        where document is { } found && (withRemoved || !kind.IsVacant(found.Content))
        select (name.Item, document.Value);
}
