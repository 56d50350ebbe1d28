using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Recipes.Store.Idempotency;

/// <summary>
/// Removes the records of keyed requests that are old enough, and the markers of lanes whose instances are gone. No record is removed
/// earlier than <see cref="CoordinationOptions.IdempotencyRetention"/> after its creation, whatever any wall clock says.
/// </summary>
/// <remarks>
/// 1. The elected instance claims the work by setting the data of <c>&lt;root&gt;/idempotency</c>. Every removal is conditional on that version: an
/// earlier sweeper that goes on with what it has read can remove nothing any more, not even a record that was made anew under a name that it has
/// read.
/// 2. Every now and then it commits an empty change, and remembers its zxid and when that was (<see cref="ZxidAges"/>).
/// 3. It lists a few shards, reads what is in them, and removes records created up to a zxid that is old enough. Then it pauses, so that a
/// round through all shards takes <see cref="CoordinationOptions.IdempotencySweepInterval"/>.
/// <para>Lost connection and expired session: what was not removed is met in the next round. A new sweeper has seen nothing yet, and
/// removes nothing before it has been at work for the retention. Memory does not depend on the number of records.</para>
/// </remarks>
internal sealed class RecordSweeper(RecipeServices services) : IAsyncDisposable
{
    private const int Shards = 4_096;
    private const int ShardsInStep = 16;
    private const int Steps = Shards / ShardsInStep;

    /// <summary>Records read or removed at once.</summary>
    private const int Chunk = 100;

    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly string _parent = IdempotentRequests.PathOf(services.Options.Root);
    private readonly BackgroundLoop _loop = new();
    private ZxidAges _ages = new(services.Options.IdempotencyRetention, services.Clock);
    private int? _claim;

    /// <summary>Sweeps from now on whenever this instance is elected.</summary>
    internal void Start(Func<bool> elected)
    {
        ILogger logger = services.Logs.CreateLogger<RecordSweeper>();
        _loop.RunAlways(
            s_retryPause,
            services.Clock,
            stop => RunAsync(elected, stop),
            reason => BackgroundFailure.Tell(logger, LogLevel.Information, "The records of keyed requests could not be swept", reason)
        );
    }

    /// <summary>One round through all shards and the markers, with a pause after every few shards.</summary>
    /// <returns>False if another instance has claimed the work meanwhile.</returns>
    internal async Task<bool> SweepAsync(TimeSpan pause, CancellationToken stop)
    {
        _claim ??= await ClaimAsync(stop).ConfigureAwait(false);
        for (int step = 0; step < Steps; step++)
        {
            if (_ages.WantsSighting)
            {
                CommitResult present = await services.Lanes.CommitAsync(NewUnit(), stop).ConfigureAwait(false);
                if (!present.Committed)
                {
                    return false;
                }

                _ages.See(present.Zxid);
            }

            if (_ages.Old is { } old && !await SweepShardsAsync(step * ShardsInStep, old, stop).ConfigureAwait(false))
            {
                return false;
            }

            if (pause > TimeSpan.Zero)
            {
                await Task.Delay(pause, services.Clock, stop).ConfigureAwait(false);
            }
        }

        return _ages.Old is not { } age || await SweepMarkersAsync(age, stop).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task RunAsync(Func<bool> elected, CancellationToken stop)
    {
        await services.Keyed.Signer.PrepareAsync(anew: false, stop).ConfigureAwait(false);
        if (!elected() || !await SweepAsync(services.Options.IdempotencySweepInterval / Steps, stop).ConfigureAwait(false))
        {
            GiveUp();
            await Task.Delay(s_retryPause, services.Clock, stop).ConfigureAwait(false);
        }
    }

    private void GiveUp()
    {
        if (_claim is not null)
        {
            _claim = null;
            _ages = new ZxidAges(services.Options.IdempotencyRetention, services.Clock);
        }
    }

    private async Task<int> ClaimAsync(CancellationToken stop)
    {
        while (true)
        {
            NodeData? node = await services
                .Store.ReadAsync(
                    async (client, token) =>
                    {
                        await NodeTree.EnsureAsync(client, _parent, default, token).ConfigureAwait(false);
                        return await client.GetDataAsync(_parent, token).ConfigureAwait(false);
                    },
                    stop
                )
                .ConfigureAwait(false);
            if (node is not null)
            {
                AtomicWrite claim = new AtomicWrite(_parent).SetData(_parent, default, node.Stat.Version);
                if ((await services.Lanes.CommitAsync(claim, stop).ConfigureAwait(false)).Committed)
                {
                    return node.Stat.Version + 1;
                }
            }
        }
    }

    /// <returns>False if the claim is lost.</returns>
    private async Task<bool> SweepShardsAsync(int first, long old, CancellationToken stop)
    {
        string[] shards = [.. Enumerable.Range(first, ShardsInStep).Select(shard => $"{_parent}/{shard:x3}")];
        var listing = new ReadBatch();
        Array.ForEach(shards, shard => listing.GetChildren(shard));
        ReadBatchResult listed = await services
            .Store.ReadAsync((client, token) => client.ReadAsync(listing, token), stop)
            .ConfigureAwait(false);
        for (int i = 0; i < shards.Length; i++)
        {
            foreach (string[] names in (listed.Children(i) ?? []).Chunk(Chunk))
            {
                string[] paths = [.. names.Select(name => $"{shards[i]}/{name}")];
                if (!await RemoveAsync(paths, stat => stat.CreatedZxid <= old, stop).ConfigureAwait(false))
                {
                    return false;
                }
            }
        }

        return true;
    }

    /// <summary>
    /// Removes markers whose instance is not registered, and that were not changed for as long as records are kept. If the instance lives all the
    /// same, its lane goes on with another marker.
    /// </summary>
    private async Task<bool> SweepMarkersAsync(long old, CancellationToken stop)
    {
        // The markers are listed first, so that their instances had time to register before the instances are listed.
        IReadOnlyList<string> markers = await services
            .Store.GetNamesAsync(GroupCommitters.PathOf(services.Options.Root), stop)
            .ConfigureAwait(false);
        HashSet<string> instances =
        [
            .. await services.Store.GetNamesAsync(InstanceRegistry.PathOf(services.Options.Root), stop).ConfigureAwait(false),
        ];
        IEnumerable<string> left = markers.Where(marker => !instances.Contains(LaneMarker.InstanceOf(marker)));
        foreach (string[] names in left.Chunk(Chunk))
        {
            string[] paths = [.. names.Select(name => $"{GroupCommitters.PathOf(services.Options.Root)}/{name}")];
            if (!await RemoveAsync(paths, stat => stat.ModifiedZxid <= old, stop).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Removes the nodes that are as old as wanted, on the versions read.</summary>
    /// <returns>False if the claim is lost.</returns>
    private async Task<bool> RemoveAsync(string[] paths, Func<Stat, bool> isOld, CancellationToken stop)
    {
        var reading = new ReadBatch();
        Array.ForEach(paths, path => reading.GetData(path));
        ReadBatchResult read = await services
            .Store.ReadAsync((client, token) => client.ReadAsync(reading, token), stop)
            .ConfigureAwait(false);
        AtomicWrite unit = NewUnit();
        for (int i = 0; i < paths.Length; i++)
        {
            if (read.Data(i) is { } node && isOld(node.Stat))
            {
                unit.Delete(paths[i], node.Stat.Version);
            }
        }

        if (unit.Operations.Count == 1)
        {
            return true;
        }

        // Refused for another reason than the claim: one of them was changed, or removed by hand. The next round looks anew.
        CommitResult result = await services.Lanes.CommitAsync(unit, stop).ConfigureAwait(false);
        return result.Committed || result.FailedIndex > 0;
    }

    private AtomicWrite NewUnit() => new AtomicWrite(_parent).Check(_parent, _claim!.Value);
}
