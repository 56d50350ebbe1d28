using System.Text.Json;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Leases.Model;
using LockService.Recipes.Leases.Termination;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store;
using LockService.Store.Commit;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Idempotency;
using LockService.Store.Reads;
using LockService.Store.Requests;
using LockService.Store.Transactions;

namespace LockService.Recipes.Preview.Configuration;

/// <summary>
/// A versioned key-value store with watches. A key has a body of any content type, an entity tag that changes with every write, and a
/// history of its last versions.
/// </summary>
/// <remarks>
/// Znode layout:
/// <code>
/// &lt;root&gt;/config/&lt;key&gt;      persistent; data = one line of JSON per version, newest first; no data = deleted
/// &lt;root&gt;/bodies/&lt;random&gt;   persistent; data = the immutable body of a version
/// </code>
/// <list type="number">
/// <item>In one transaction, update the key with a version check, create the new body, and delete the body that drops out of the
/// history.</item>
/// <item>To read, fetch the key and then its body. If concurrent writes have deleted the body in between, start again.</item>
/// <item>To wait for a change, share one watch and one read of the new body with all other watchers on this instance.</item>
/// </list>
/// <para>A watcher may skip versions, but eventually sees the newest and never sees an older version after a newer one. Conditional writes,
/// leased keys and prefix watches are modelled on etcd's key-value API.</para>
/// </remarks>
internal sealed class ConfigurationRecipe(
    ConfigStore keys,
    ConfigWatches watches,
    LeaseTerminator terminator,
    TransactionRunner transactions,
    IdempotentRequests idempotency,
    CoordinationOptions options
)
{
    /// <summary>The maximum size of a body in bytes. A body is one znode, and ZooKeeper limits a request to 1 MiB.</summary>
    public const int MaxBodyBytes = 512 * 1024;

    /// <summary>
    /// Sets a key if a condition holds. The write is applied at most once. After <see cref="OutcomeUnknownException"/> or a
    /// cancellation the outcome is unknown; after any other exception it was not applied.
    /// </summary>
    /// <param name="value">The new body and its metadata.</param>
    /// <param name="condition">The precondition. Its versions are entity tags.</param>
    /// <param name="cancellationToken">Stops waiting for the result, and withdraws a write that has not been sent.</param>
    /// <returns>The new state of the key; null if the condition did not hold and nothing was changed.</returns>
    /// <exception cref="LeaseEndedException">The lease to which the key was to be bound has ended. Nothing was changed.</exception>
    /// <exception cref="TooManyBoundKeysException">The lease already has the maximum number of bound keys. Nothing was changed.</exception>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public Task<ConfigState?> PutAsync(
        string key,
        NewConfig value,
        StateCondition condition,
        KeyedRequest? request,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value.Body.Length, MaxBodyBytes, nameof(value));
        LeaseParticipant? holder = value.LeaseId is null ? null : EnlistLease(value.LeaseId);
        ConfigParticipant part = keys.Enlist(key);
        return idempotency.RunAsync(request, CommitAsync, outcome => Replay(key, outcome));

        async Task<ConfigState?> CommitAsync(IdempotencyRecord? record, Deadline deadline)
        {
            (StoredVersion? newest, CommitResult? written) = await transactions.RunAsync(
                holder is null ? [part] : [part, holder],
                () => DecidePut(part, holder, value, condition),
                (write, version) => record?.AddTo(write, Serialize(version!)),
                deadline,
                cancellationToken
            );
            return written is null ? null : ConfigStore.StateOf(key, newest!, written.Zxid);
        }
    }

    /// <summary>Restores an earlier version as the newest version if a condition holds.</summary>
    /// <param name="version">The version to restore; <see cref="ListVersionsAsync"/> lists the available ones.</param>
    /// <param name="by">The author to record.</param>
    /// <param name="condition">The precondition. Its versions are entity tags.</param>
    /// <param name="cancellationToken">Stops waiting for the result, and withdraws a write that has not been sent.</param>
    /// <inheritdoc cref="CounterRecipe.IncrementAsync" path="/exception"/>
    public Task<RollBackResult> RollBackAsync(
        string key,
        long version,
        string by,
        StateCondition condition,
        KeyedRequest? request,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        ConfigParticipant part = keys.Enlist(key);
        return idempotency.RunAsync(request, CommitAsync, outcome => new RollBackResult.Done(Replay(key, outcome)));

        async Task<RollBackResult> CommitAsync(IdempotencyRecord? record, Deadline deadline)
        {
            (RollBack last, CommitResult? written) = await transactions.RunAsync(
                [part],
                Decide,
                (write, decided) => record?.AddTo(write, Serialize(decided.Newest!)),
                deadline,
                cancellationToken
            );
            if (written is null)
            {
                return last.ConditionHolds ? new RollBackResult.NotFound() : new RollBackResult.ConditionFailed();
            }

            return new RollBackResult.Done(ConfigStore.StateOf(key, last.Newest!, written.Zxid));
        }

        (bool Commits, RollBack Outcome) Decide()
        {
            DocumentNode<ConfigKey?> current = part.Read();
            bool conditionHolds = current.Content is null || condition.HoldsFor(current);
            if (!conditionHolds || Find(current.Content, version) is not { } old)
            {
                return (false, new RollBack(conditionHolds, Newest: null));
            }

            StoredVersion newest = part.Add(old with { By = by, Comment = $"Version {version} again" }, current.Content!.Newest.BoundTo);
            return (true, new RollBack(conditionHolds, newest));
        }
    }

    /// <summary>Removes a key and its history if a condition holds.</summary>
    /// <inheritdoc cref="CounterRecipe.RemoveAsync"/>
    public Task<RemoveResult> RemoveAsync(
        string key,
        StateCondition condition,
        KeyedRequest? request,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(condition);
        ConfigParticipant part = keys.Enlist(key);
        if (condition.IsNone)
        {
            return keys.Documents.RemovingUnreadableAsync(key, Remove, RemoveResult.Removed);
        }

        return Remove();

        Task<RemoveResult> Remove() =>
            idempotency.RunAsync(
                request,
                async (record, deadline) =>
                {
                    (RemoveResult result, _) = await transactions.RunAsync(
                        [part],
                        () => DecideRemoval(part, condition),
                        (write, _) => record?.AddTo(write, "{}"u8),
                        deadline,
                        cancellationToken
                    );
                    return result;
                },
                _ => RemoveResult.Removed
            );
    }

    /// <summary>
    /// Reads a key, optionally as a long poll. With <paramref name="known"/> tags, the call waits until the key has a different tag or does
    /// not exist. Without them, it waits only if the key does not exist, until the key is created.
    /// </summary>
    /// <param name="version">A specific version to read without waiting; null for the newest.</param>
    /// <param name="known">The entity tags that the caller already has; null for none.</param>
    /// <param name="wait">How long to wait for a change.</param>
    /// <returns>The key, without its body if the caller knows its tag; null if the key or version does not exist.</returns>
    /// <exception cref="UnreadableDataException">The znode contains data that this version cannot read.</exception>
    public async Task<ConfigValue?> GetAsync(
        string key,
        long? version,
        IReadOnlyList<long>? known,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        for (int attempt = 0; attempt < ConfigStore.MaxReadAttempts; attempt++)
        {
            DocumentNode<ConfigKey?> current = await keys.Documents.GetAsync(key, cancellationToken);
            if (version is null && wait > TimeSpan.Zero && !HasChanged(current, known))
            {
                current = await watches.WaitAsync(key, current, wait, cancellationToken);
            }

            if (Find(current.Content, version) is not { } found)
            {
                return null;
            }

            ConfigState state = ConfigStore.StateOf(key, found, current.Zxid!.Value);
            if (version is null && known?.Contains(state.Tag) == true)
            {
                return new ConfigValue(state, null);
            }

            if (await keys.ReadValueAsync(state, found, cancellationToken) is { } value)
            {
                return value;
            }
        }

        throw new StoreUnavailableException($"The key '{key}' changes faster than it can be read.");
    }

    /// <summary>Lists the retained versions of a key, newest first; null if the key does not exist.</summary>
    /// <exception cref="UnreadableDataException">The znode contains data that this version cannot read.</exception>
    public async Task<IReadOnlyList<ConfigState>?> ListVersionsAsync(string key, CancellationToken cancellationToken)
    {
        DocumentNode<ConfigKey?> current = await keys.Documents.GetAsync(key, cancellationToken);
        return current.Content is null
            ? null
            : [.. current.Content.Versions.Select(version => ConfigStore.StateOf(key, version, current.Zxid!.Value))];
    }

    /// <inheritdoc cref="ConfigStore.ListAsync"/>
    public Task<Page<ConfigValue>> ListAsync(
        string prefix,
        string after,
        int limit,
        bool withBodies,
        CancellationToken cancellationToken
    ) => keys.ListAsync(prefix, after, limit, withBodies, cancellationToken);

    /// <inheritdoc cref="ConfigWatches.ListenAsync"/>
    public Task<Subscription<ConfigEvent>> ListenAsync(
        string prefix,
        Func<string, bool> mayRead,
        string? lastEventId,
        CancellationToken cancellationToken
    ) => watches.ListenAsync(prefix, mayRead, lastEventId, cancellationToken);

    /// <summary>Deletes the empty znodes (tombstones) that deleted keys leave for a few minutes.</summary>
    internal Task SweepAsync(CancellationToken cancellationToken) => keys.Documents.SweepAsync(cancellationToken);

    /// <summary>Whether the state differs from what the caller knows, so that the read need not wait.</summary>
    private static bool HasChanged(DocumentNode<ConfigKey?> current, IReadOnlyList<long>? known) =>
        current.Content is null ? known is not null : known?.Contains(current.Zxid!.Value) != true;

    private static StoredVersion? Find(ConfigKey? key, long? version) =>
        version is null ? key?.Newest : key?.Versions.FirstOrDefault(stored => stored.Version == version);

    private static (bool Commits, StoredVersion? Newest) DecidePut(
        ConfigParticipant part,
        LeaseParticipant? holder,
        NewConfig value,
        StateCondition condition
    )
    {
        if (holder is not null && !holder.TryRequireHeld())
        {
            throw new LeaseEndedException();
        }

        DocumentNode<ConfigKey?> current = part.Read();
        if (!condition.HoldsFor(current) || (value.KeepsLease && current.Content is null))
        {
            return (false, null);
        }

        if (value.KeepsLease)
        {
            return (true, part.Put(value, current.Content!.Newest.BoundTo));
        }

        return (true, part.Put(value, holder?.Bind(part)));
    }

    private static (bool Commits, RemoveResult Result) DecideRemoval(ConfigParticipant part, StateCondition condition)
    {
        DocumentNode<ConfigKey?> current = part.Read();
        if (current.Content is null)
        {
            return (false, RemoveResult.NotFound);
        }

        if (!condition.HoldsFor(current))
        {
            return (false, RemoveResult.ConditionFailed);
        }

        part.Remove();
        return (true, RemoveResult.Removed);
    }

    private static byte[] Serialize(StoredVersion version) =>
        JsonSerializer.SerializeToUtf8Bytes(version, StoredVersionJson.Default.StoredVersion);

    /// <summary>Rebuilds the result of a write from its idempotency record.</summary>
    private static ConfigState Replay(string key, StoredOutcome outcome) =>
        ConfigStore.StateOf(
            key,
            JsonSerializer.Deserialize(outcome.Json.Span, StoredVersionJson.Default.StoredVersion)!,
            outcome.Stat.CreatedZxid
        );

    private LeaseParticipant EnlistLease(string leaseId) =>
        terminator.Enlist(LeaseId.Parse(options.Root, leaseId) ?? throw new LeaseEndedException());

    /// <summary>The decision on a rollback. <paramref name="Newest"/> is null if the rollback is rejected.</summary>
    private readonly record struct RollBack(bool ConditionHolds, StoredVersion? Newest);
}
