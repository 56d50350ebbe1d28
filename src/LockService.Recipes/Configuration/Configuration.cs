using System.Text.Json;
using LockService.Recipes.Engine;
using LockService.Recipes.Leases;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;

namespace LockService.Recipes;

/// <summary>
/// Versioned configuration that many follow. A key has a body of any type, an entity tag that changes with every change, and the history of its last
/// versions.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/config/&lt;key&gt;       persistent; data = a line of JSON for each of the last versions, newest first; no data = no such key
/// &lt;root&gt;/bodies/&lt;random&gt;    persistent; data = the body of a version
/// </code>
/// Keys are documents (<see cref="DocumentDirectory{T, TOutcome}"/>), with the same promises. A change writes the key and creates the new body, and deletes
/// the oldest one, in one transaction. Whoever waits for a change of a key shares one watch with all others of the instance, and one read of the new body.
/// <para>Not promised: that a follower sees every version. They see the newest at last, and never an older one after a newer.</para>
/// </remarks>
public sealed class Configuration
{
    /// <summary>The most bytes of a body.</summary>
    public const int MaxBodyBytes = 32 * 1024 * 1024;

    /// <summary>The most bytes of a body that is read and written as a whole. A larger one is in pieces.</summary>
    public const int MaxWholeBytes = BodyPieces.MaxWholeBytes;

    /// <summary>Bytes of bodies in one page of a list, after which it ends early.</summary>
    private const long MaxPageBytes = 4 * 1024 * 1024;

    /// <summary>How often a key is read again whose body has gone meanwhile: each time it has got newer versions since.</summary>
    private const int MaxLooks = 5;

    private readonly LeaseServices _services;
    private readonly DocumentDirectory<ConfigKey?, StoredVersion> _keys;
    private readonly ConfigBodies _bodies;
    private readonly OpenFeeds<DocumentEvent> _feeds;
    private readonly OpenFeeds<ConfigEvent> _events;

    internal Configuration(LeaseServices services, OpenFeeds<DocumentEvent> feeds, OpenFeeds<ConfigEvent> events)
    {
        _services = services;
        _keys = new(ConfigKind.Instance, services);
        _bodies = new ConfigBodies(services);
        Pieces = new BodyPieces(services, _bodies);
        (_feeds, _events) = (feeds, events);
        services.Sweeps.Add("the configuration", SweepAsync);
    }

    /// <summary>The bodies that are too large for one node.</summary>
    internal BodyPieces Pieces { get; }

    /// <summary>Sets a key, on a condition. Happens exactly once or, if an exception other than <see cref="EffectUnknownException"/> is thrown, not at all.</summary>
    /// <param name="key">The key; see <see cref="ResourceName"/>.</param>
    /// <param name="value">Its new body, and who puts it.</param>
    /// <param name="condition">What must hold for the key; versions are entity tags here.</param>
    /// <param name="request">Under which key the request may be repeated; null for none.</param>
    /// <returns>The key after it; null if the condition did not hold and nothing was changed.</returns>
    /// <exception cref="LeaseEndedException">The lease to which the key was to be bound has ended. Nothing was done.</exception>
    /// <exception cref="TooManyBoundKeysException">As many keys go with the lease as may. Nothing was done.</exception>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public Task<ConfigState?> PutAsync(string key, NewConfig value, StateCondition condition, KeyedRequest? request)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Body.Length, MaxBodyBytes, nameof(value));
        return value.LeaseId is null
            ? ChangeAsync(key, value, part => condition.HoldsFor(part.Look()) ? part.Put(value) : null, request)
            : PutBoundAsync(key, value, condition, request);
    }

    /// <summary>Makes an earlier version the newest one, on a condition.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The version; <see cref="ListVersionsAsync"/> tells which are kept.</param>
    /// <param name="by">Who does it.</param>
    /// <param name="condition">What must hold for the key; versions are entity tags here.</param>
    /// <param name="request">Under which key the request may be repeated; null for none.</param>
    /// <inheritdoc cref="Counters.IncrementAsync" path="/exception"/>
    public async Task<RollBackResult> RollBackAsync(string key, long version, string by, StateCondition condition, KeyedRequest? request)
    {
        ArgumentNullException.ThrowIfNull(condition);
        RollBackResult? refusal = null;
        ConfigState? state = await ChangeAsync(
                key,
                value: null,
                part =>
                {
                    DocumentNode<ConfigKey?> present = part.Look();
                    StoredVersion? old = Find(present.Content, version);
                    refusal =
                        present.Content is not null && !condition.HoldsFor(present) ? new RollBackResult.ConditionFailed()
                        : old is null ? new RollBackResult.NotFound()
                        : null;
                    return refusal is null
                        ? part.Add(old! with { By = by, Comment = $"Version {version} again" }, present.Content!.Newest.BoundTo)
                        : null;
                },
                request
            )
            .ConfigureAwait(false);
        // A repetition may be refused on what is so now, and answered with what was done then.
        return state is null ? refusal! : new RollBackResult.Done(state);
    }

    /// <summary>Refuses if there is no room for another version of a key that is as large as the newest one.</summary>
    /// <exception cref="QuotaExceededException">There is none.</exception>
    /// <exception cref="StoreUnavailableException">ZooKeeper did not tell in time.</exception>
    /// <exception cref="WrongKindException">Something else is kept there.</exception>
    public async Task RequireRoomAsync(string key, CancellationToken cancellation)
    {
        DocumentNode<ConfigKey?> present = await _keys.GetAsync(key, cancellation).ConfigureAwait(false);
        await _services.Shares.RequireRoomAsync(StoreAccount.Current, isNew: true).ConfigureAwait(false);
        await _services
            .Lanes.Budget.RequireRoomAsync(present.Content?.Newest is { } newest ? newest.PiecesBytes ?? newest.Size : 0, cancellation)
            .ConfigureAwait(false);
    }

    /// <summary>Removes a key and its history, on a condition.</summary>
    /// <inheritdoc cref="Counters.RemoveAsync"/>
    public Task<RemoveResult> RemoveAsync(string key, StateCondition condition, KeyedRequest? request)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ConfigPart part = Borrow(key);
        return _services.Keyed.RunAsync(
            request?.Ending(),
            async (record, deadline) =>
            {
                RemoveResult result = default;
                await new MultiDocumentTransaction(_services, [part])
                    .RunAsync(
                        () =>
                        {
                            result =
                                part.Look().Content is null ? RemoveResult.NotFound
                                : condition.HoldsFor(part.Look()) ? RemoveResult.Removed
                                : RemoveResult.ConditionFailed;
                            part.Remove();
                            return result == RemoveResult.Removed;
                        },
                        unit => record?.AddTo(unit, "{}"u8),
                        deadline
                    )
                    .ConfigureAwait(false);
                return result;
            },
            _ => RemoveResult.Removed
        );
    }

    /// <summary>The key as a part of a change of several resources.</summary>
    internal ConfigPart Borrow(string key)
    {
        ResourceName.ThrowIfInvalid(key);
        return new ConfigPart(_keys.Borrow(key), _bodies, _services);
    }

    /// <summary>
    /// Reads a key, or waits until it has another entity tag or is gone or, if the caller has never seen it and it does not exist, until it does.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="version">An earlier version, which is not waited for; null for the newest.</param>
    /// <param name="known">The entity tags whose body the caller has; null if they have none.</param>
    /// <param name="wait">How long to wait for news.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <returns>The key as it is then; without a body if the caller knows it. Null if there is no such key or version.</returns>
    /// <exception cref="StoreUnavailableException">It could not be read in time.</exception>
    /// <exception cref="WrongKindException">Something else is kept there.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many listeners as it may.</exception>
    /// <exception cref="DrainingException">This instance is shutting down.</exception>
    public async Task<ConfigValue?> GetAsync(
        string key,
        long? version,
        IReadOnlyList<long>? known,
        TimeSpan wait,
        CancellationToken cancellation
    )
    {
        for (int look = 0; look < MaxLooks; look++)
        {
            DocumentNode<ConfigKey?> present = await _keys.GetAsync(key, cancellation).ConfigureAwait(false);
            if (version is null && wait > TimeSpan.Zero && !IsNews(present, known))
            {
                present = await WaitAsync(key, present, wait, cancellation).ConfigureAwait(false);
            }

            if (Find(present.Content, version) is not { } found)
            {
                return null;
            }

            ConfigState state = StateOf(key, found, present.Zxid!.Value);
            if (version is null && known?.Contains(state.Tag) == true)
            {
                return new ConfigValue(state, null);
            }

            if (await _bodies.ReadAsync(found, cancellation).ConfigureAwait(false) is { } body)
            {
                return found.PiecesBytes is null
                    ? new ConfigValue(state, body)
                    : new ConfigValue(state, null) { Pieces = Pieces.ReadAsync(found, body, cancellation) };
            }
        }

        throw new StoreUnavailableException($"The key '{key}' changes faster than it can be read.");
    }

    /// <summary>The versions of a key that are kept, newest first; null if it does not exist.</summary>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    /// <exception cref="WrongKindException">Something else is kept there.</exception>
    public async Task<IReadOnlyList<ConfigState>?> ListVersionsAsync(string key, CancellationToken cancellation)
    {
        DocumentNode<ConfigKey?> present = await _keys.GetAsync(key, cancellation).ConfigureAwait(false);
        return present.Content is null ? null : [.. present.Content.Versions.Select(version => StateOf(key, version, present.Zxid!.Value))];
    }

    /// <summary>Lists keys by name, in ordinal order, all as they were at one moment.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="Counters.MaxPage"/> keys at most.</param>
    /// <param name="withBodies">Whether to read the bodies of up to 512 KiB, too; the page then ends early at 4 MiB.</param>
    /// <param name="cancellation">Stops waiting for the answer.</param>
    /// <exception cref="StoreUnavailableException">They could not be read in time.</exception>
    public async Task<Page<ConfigValue>> ListAsync(string prefix, string after, int limit, bool withBodies, CancellationToken cancellation)
    {
        for (int look = 0; look < MaxLooks; look++)
        {
            (var items, string? next) = await _keys
                .ListMomentAsync(new ListPage(prefix, after, limit), withRemoved: false, cancellation)
                .ConfigureAwait(false);
            if (!withBodies)
            {
                return new Page<ConfigValue>([.. items.Select(item => new ConfigValue(StateOf(item.Name, item.Document)!, null))], next);
            }

            long bytes = 0;
            var fitting = items
                .TakeWhile(
                    (item, i) =>
                        (bytes += item.Document.Content!.Newest is { PiecesBytes: null } one ? one.Size : 0) <= MaxPageBytes || i == 0
                )
                .ToList();
            ReadOnlyMemory<byte>?[] bodies = await Task.WhenAll(
                    fitting.Select(item => _bodies.ReadAsync(item.Document.Content!.Newest, cancellation))
                )
                .ConfigureAwait(false);
            if (Array.TrueForAll(bodies, body => body is not null))
            {
                return new Page<ConfigValue>(
                    [
                        .. fitting.Zip(bodies, (item, body) =>
                            new ConfigValue(
                                StateOf(item.Name, item.Document)!,
                                item.Document.Content!.Newest.PiecesBytes is null ? body : null
                            )
                        ),
                    ],
                    fitting.Count < items.Count ? fitting[^1].Name : next
                );
            }
        }

        throw new StoreUnavailableException("The keys change faster than they can be read.");
    }

    /// <summary>Opens a stream of what happens to the keys that begin with a prefix; dispose it to stop.</summary>
    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="mayRead">Whether the caller may know of a key; they are told nothing of any other.</param>
    /// <param name="lastEventId">The id of the last event of an earlier stream, to go on behind it if that is still known; null for none.</param>
    /// <param name="cancellation">Gives up.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper was away.</exception>
    /// <exception cref="TooManyWaitersException">This instance serves as many streams as it may.</exception>
    public async Task<Subscription<ConfigEvent>> ListenAsync(
        string prefix,
        Func<string, bool> mayRead,
        string? lastEventId,
        CancellationToken cancellation
    )
    {
        // The feed may be behind the state that was read: what it tells then of earlier ones is not wanted.
        Dictionary<string, long> told = [];
        return new Subscription<ConfigEvent>(
            _services,
            await _events.ListenAsync(_keys.Path, () => new ConfigFeed(_services, _keys.Path), cancellation).ConfigureAwait(false),
            async token =>
            {
                IReadOnlyList<(string Name, DocumentNode<ConfigKey?> Document)> all = await ListAllAsync(prefix, token)
                    .ConfigureAwait(false);
                told = all.ToDictionary(one => one.Name, one => one.Document.Zxid!.Value);
                return new ConfigEvent(ConfigEventType.Resync, "")
                {
                    All = [.. all.Where(one => mayRead(one.Name)).Select(one => StateOf(one.Name, one.Document)).OfType<ConfigState>()],
                };
            },
            lastEventId
        )
        {
            IsWanted = one =>
                one.Key.StartsWith(prefix, StringComparison.Ordinal) && mayRead(one.Key) && one.Tag > told.GetValueOrDefault(one.Key),
            EndsAtPresent = true,
        };
    }

    /// <summary>Removes what is left of keys and of large bodies.</summary>
    internal async Task SweepAsync(CancellationToken cancellation)
    {
        await _keys.SweepAsync(cancellation).ConfigureAwait(false);
        await Pieces.SweepAsync(cancellation).ConfigureAwait(false);
    }

    internal static ConfigState? StateOf(string key, DocumentNode<ConfigKey?> document) =>
        document.Content is { } content ? StateOf(key, content.Newest, document.Zxid!.Value) : null;

    internal static ConfigState StateOf(string key, StoredVersion version, long tag) =>
        new(key, version.Version, tag, version.Size, version.ContentType, version.At, version.By, version.Comment, version.Body);

    /// <summary>Whether a caller who knows these tags need not wait.</summary>
    private static bool IsNews(DocumentNode<ConfigKey?> present, IReadOnlyList<long>? known) =>
        present.Content is null ? known is not null : known?.Contains(present.Zxid!.Value) != true;

    private static StoredVersion? Find(ConfigKey? key, long? version) =>
        version is null ? key?.Newest : key?.Versions.FirstOrDefault(one => one.Version == version);

    /// <returns>The key after the next change, or as it was when the time is over.</returns>
    private async Task<DocumentNode<ConfigKey?>> WaitAsync(
        string key,
        DocumentNode<ConfigKey?> present,
        TimeSpan wait,
        CancellationToken cancellation
    )
    {
        using var limit = new CancellationTokenSource(wait, _services.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation, _services.Draining);
        try
        {
            return await _keys
                .HearAsync(_feeds, key, present.Zxid ?? 0, next => present.Content is not null || next.Content is not null, either.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return _services.Draining.IsCancellationRequested ? throw new DrainingException() : present;
        }
    }

    /// <returns>All keys that begin with the prefix, and those that were removed lately, without content.</returns>
    private async Task<IReadOnlyList<(string Name, DocumentNode<ConfigKey?> Document)>> ListAllAsync(
        string prefix,
        CancellationToken cancellation
    )
    {
        var all = new List<(string, DocumentNode<ConfigKey?>)>();
        for (string? after = ""; after is not null; )
        {
            (var items, after) = await _keys
                .ListMomentAsync(new ListPage(prefix, after, ListPage.MaxLimit), withRemoved: true, cancellation)
                .ConfigureAwait(false);
            all.AddRange(items);
        }

        return all;
    }

    private Task<ConfigState?> PutBoundAsync(string key, NewConfig value, StateCondition condition, KeyedRequest? request)
    {
        if (Lease.Parse(_services.Options.Root, value.LeaseId!) is not { } lease)
        {
            throw new LeaseEndedException();
        }

        var holder = new LeasePart(_services, lease, queues: []);
        return ChangeAsync(
            key,
            value,
            part =>
                !holder.IsHeld() ? throw new LeaseEndedException()
                : !condition.HoldsFor(part.Look()) ? null
                : part.Put(value, holder.Bind(part)),
            request,
            holder
        );
    }

    /// <param name="key">The key.</param>
    /// <param name="value">What is put; null if nothing is.</param>
    /// <param name="change">Changes it, and tells the newest version; null if the change is refused.</param>
    /// <param name="request">Under which key the request may be repeated; null for none.</param>
    /// <param name="besides">What the change depends on besides.</param>
    private Task<ConfigState?> ChangeAsync(
        string key,
        NewConfig? value,
        Func<ConfigPart, StoredVersion?> change,
        KeyedRequest? request,
        params TransactionParticipant[] besides
    )
    {
        ConfigPart part = Borrow(key);
        return _services.Keyed.RunAsync(
            request,
            (record, deadline) => Pieces.RunAsync(value is null ? [] : [value], deadline, async until =>
                {
                    StoredVersion? newest = null;
                    CommitResult? written = await new MultiDocumentTransaction(_services, [part, .. besides])
                        .RunAsync(
                            () => (newest = change(part)) is not null,
                            unit =>
                                record?.AddTo(unit, JsonSerializer.SerializeToUtf8Bytes(newest!, StoredVersionJson.Default.StoredVersion)),
                            until
                        )
                        .ConfigureAwait(false);
                    return written is null ? null : StateOf(key, newest!, written.Zxid);
                }),
            outcome =>
                StateOf(
                    key,
                    JsonSerializer.Deserialize(outcome.Json.Span, StoredVersionJson.Default.StoredVersion)!,
                    outcome.Stat.CreatedZxid
                )
        );
    }
}
