using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Store.Feeds;
using LockService.Store.Instances;
using LockService.Store.Reads;

namespace LockService.Recipes.Preview.Configuration;

/// <summary>Long polls and event streams of configuration keys. Thread-safe.</summary>
internal sealed class ConfigWatches(
    ConfigStore keys,
    FeedRegistry<DocumentEvent> feeds,
    FeedRegistry<ConfigEvent> events,
    InstanceLifetime lifetime,
    TimeProvider clock
)
{
    /// <summary>Subscribes to changes of the keys with a prefix. Dispose the subscription to stop.</summary>
    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="mayRead">Returns whether the caller may read a key. Events for other keys are filtered out.</param>
    /// <param name="lastEventId">
    /// The id of the last event received, to resume after it if it is still buffered; null to start with the current state.
    /// </param>
    /// <param name="cancellationToken">Cancels the operation.</param>
    /// <exception cref="StoreUnavailableException">ZooKeeper is unavailable.</exception>
    /// <exception cref="TooManyWaitersException">This instance has reached its limit of event streams.</exception>
    internal async Task<Subscription<ConfigEvent>> ListenAsync(
        string prefix,
        Func<string, bool> mayRead,
        string? lastEventId,
        CancellationToken cancellationToken
    )
    {
        // The feed may lag behind the snapshot and then deliver changes that the snapshot already contains. Remember each key's zxid in the
        // snapshot, so that IsWanted can drop those events.
        Dictionary<string, long> snapshotZxids = [];
        return new Subscription<ConfigEvent>(
            await events.ListenAsync(keys.Documents.Path, () => new ConfigFeed(keys.Documents.Path), cancellationToken),
            async token =>
            {
                IReadOnlyList<(string Name, DocumentNode<ConfigKey?> Document)> all = await ListAllAsync(prefix, token);
                snapshotZxids = all.ToDictionary(key => key.Name, key => key.Document.Zxid!.Value);
                return new ConfigEvent(ConfigEventType.Resync, "")
                {
                    All =
                    [
                        .. all.Where(key => mayRead(key.Name))
                            .Select(key => ConfigStore.StateOf(key.Name, key.Document))
                            .OfType<ConfigState>(),
                    ],
                };
            },
            lastEventId
        )
        {
            IsWanted = change => change.IsResync || (IsVisible(change.Key) && change.Tag > snapshotZxids.GetValueOrDefault(change.Key)),
            EndsAtPresent = true,
        };

        bool IsVisible(string key) => key.StartsWith(prefix, StringComparison.Ordinal) && mayRead(key);
    }

    /// <returns>The key after its next change, or its current state on timeout.</returns>
    internal async Task<DocumentNode<ConfigKey?>> WaitAsync(
        string key,
        DocumentNode<ConfigKey?> current,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        using var limit = new CancellationTokenSource(wait, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken, lifetime.Draining);
        try
        {
            return await keys.Documents.WaitForChangeAsync(
                feeds,
                key,
                current.Zxid ?? 0,
                next => current.Content is not null || next.Content is not null,
                either.Token
            );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            if (!limit.IsCancellationRequested)
            {
                throw new DrainingException();
            }

            // A watch that stayed silent proves nothing, because this instance may be cut off from ZooKeeper. So read the key again.
            return await keys.Documents.GetAsync(key, cancellationToken);
        }
    }

    /// <returns>All keys with the prefix. Recently deleted keys are included, with no content and with the zxid of their
    /// deletion.</returns>
    private async Task<IReadOnlyList<(string Name, DocumentNode<ConfigKey?> Document)>> ListAllAsync(
        string prefix,
        CancellationToken cancellationToken
    )
    {
        var all = new List<(string, DocumentNode<ConfigKey?>)>();
        for (string? after = ""; after is not null; )
        {
            (var items, after) = await keys.Documents.ListSnapshotAsync(
                new PageRequest(prefix, after, PageRequest.MaxLimit),
                withRemoved: true,
                cancellationToken
            );
            all.AddRange(items);
        }

        return all;
    }
}
