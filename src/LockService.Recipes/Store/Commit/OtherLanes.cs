using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>
/// Tells whether any other instance has committed anything, by reading a few nodes: each transaction of an instance also changes the marker of one of
/// its lanes.
/// </summary>
internal sealed class OtherLanes(StoreCalls store, CoordinationOptions options, string instanceId)
{
    private readonly string _parent = GroupCommitters.PathOf(options.Root);

    /// <summary>Reads how far the other instances have come. The same answer again means that they have committed nothing in between.</summary>
    /// <exception cref="StoreUnavailableException">They could not be read.</exception>
    internal Task<OthersState> ReadAsync(CancellationToken cancellation) =>
        store.ReadAsync(
            async (client, token) =>
            {
                // A marker that came and went between two reads has changed the parent, so that it is not missed.
                NodeChildren? markers = await client.GetChildrenAsync(_parent, token).ConfigureAwait(false);
                string[] others = [.. (markers?.Names ?? []).Where(marker => LaneMarker.InstanceOf(marker) != instanceId)];
                long last = 0;
                if (others.Length > 0)
                {
                    var batch = new ReadBatch();
                    Array.ForEach(others, marker => batch.GetData($"{_parent}/{marker}"));
                    ReadBatchResult read = await client.ReadAsync(batch, token).ConfigureAwait(false);
                    last = others.Select((_, i) => read.Data(i)?.Stat.ModifiedZxid ?? 0).Max();
                }

                return new OthersState(markers?.Stat.ChildrenZxid ?? 0, last);
            },
            cancellation
        );
}

/// <summary>How far the other instances have come.</summary>
/// <param name="MarkersZxid">The transaction in which a marker came or went last.</param>
/// <param name="CommitZxid">The last transaction of any of their lanes.</param>
internal readonly record struct OthersState(long MarkersZxid, long CommitZxid);
