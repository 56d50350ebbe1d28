using LockService.Recipes.Queueing.Backlog;
using LockService.Recipes.Queueing.Deliveries;
using LockService.Recipes.Store;
using LockService.Recipes.Store.Commit;
using LockService.ZooKeeper;

namespace LockService.Recipes.Queueing.Upkeep;

/// <summary>
/// Finds the leases and delays of all queues that no instance times: those of an instance that is gone would otherwise end never. What this instance
/// times already costs no more than its name in a listing. Removes what has had its time: messages, keys, segments, what is left of removed queues.
/// </summary>
internal sealed class QueueSweep(QueueServices services, DeliveryMoves moves)
{
    /// <summary>Deliveries read at once.</summary>
    private const int ReadAtOnce = 500;

    /// <summary>Messages or keys removed in one unit.</summary>
    private const int RemovedAtOnce = 50;

    /// <summary>Segments of a queue that one sweep looks through for messages that have had their time, and for delays that were changed.</summary>
    private const int SegmentsInTurn = 20;

    /// <summary>
    /// Added to what is left of a delay that another instance timed: when the delay began, the shared time may have been behind there by so much.
    /// </summary>
    private const long MarginMs = 1_000;

    /// <summary>Tells which segments it is the turn of, in queues of any length.</summary>
    private int _sweeps;

    /// <returns>What ZooKeeper refuses to have looked at.</returns>
    internal async Task<SweepRefusals> SweepAsync(CancellationToken cancellation)
    {
        var refusals = new SweepRefusals();
        foreach (
            string life in await services.Store.GetNamesAsync(QueueTree.Backlogs(services.Options.Root), cancellation).ConfigureAwait(false)
        )
        {
            var tree = new QueueTree(services.Options.Root, "", life);
            await refusals.TryAsync(tree.Backlog, () => SweepAsync(tree, cancellation)).ConfigureAwait(false);
        }

        _sweeps = (_sweeps + 1) & int.MaxValue;
        return refusals;
    }

    private async Task SweepAsync(QueueTree tree, CancellationToken cancellation)
    {
        if (
            await services.Store.ReadAsync((client, token) => client.GetDataAsync(tree.Tail, token), cancellation).ConfigureAwait(false)
            is not { } tail
        )
        {
            await new BacklogRemoval(services).RunAsync(tree, cancellation).ConfigureAwait(false);
            return;
        }

        SegmentName[] delivered = await QueueReader
            .RunAsync(services, tree, (reader, token) => reader.ListAsync(Shelf.Deliveries, token), cancellation)
            .ConfigureAwait(false);
        SegmentName[] lookedAtAnew = InTurn(delivered);
        foreach (SegmentName segment in delivered)
        {
            await TimeDeliveriesAsync(tree, segment, lookedAtAnew.Contains(segment), cancellation).ConfigureAwait(false);
        }

        SegmentName[] segments = await QueueReader
            .RunAsync(services, tree, (reader, token) => reader.ListAsync(Shelf.Messages, token), cancellation)
            .ConfigureAwait(false);
        await RemoveExpiredAsync(tree, segments, cancellation).ConfigureAwait(false);
        if (TailRecord.TryParse(tail.Data) is { } record)
        {
            SegmentName[] full = [.. segments.Where(segment => segment.End <= record.Next[segment.Priority])];
            await RemoveFinishedAsync(tree, full, cancellation).ConfigureAwait(false);
        }

        await RemoveKeysAsync(tree, cancellation).ConfigureAwait(false);
    }

    /// <summary>The few segments that it is the turn of.</summary>
    private SegmentName[] InTurn(SegmentName[] segments) =>
        segments.Length == 0
            ? []
            : segments.Chunk(SegmentsInTurn).ElementAt(_sweeps % ((segments.Length + SegmentsInTurn - 1) / SegmentsInTurn));

    /// <summary>Times what no instance may be timing: leases and delays.</summary>
    /// <param name="tree">The queue.</param>
    /// <param name="segment">Where to look.</param>
    /// <param name="looksAnew">Whether to read delays that are being timed, too: an instance that is gone may have changed them.</param>
    /// <param name="cancellation">Gives up.</param>
    private async Task TimeDeliveriesAsync(QueueTree tree, SegmentName segment, bool looksAnew, CancellationToken cancellation)
    {
        SegmentContent content = await QueueReader
            .RunAsync(services, tree, (reader, token) => reader.ReadAsync(segment, token), cancellation)
            .ConfigureAwait(false);
        // What is timed may be what the message was before: a delay that an operator has ended, or a lease that was given back.
        IEnumerable<MessageName> untimed = content
            .On(Shelf.Deliveries)
            .Except(content.On(Shelf.Returned))
            .Except(content.On(Shelf.Dead))
            .Where(name =>
                content.On(Shelf.Delayed).Contains(name)
                    ? looksAnew || !services.Delays.Contains(tree.Delivery(name))
                    : !services.Leases.IsObserved(tree.Delivery(name))
            );
        foreach (MessageName[] names in untimed.Chunk(ReadAtOnce))
        {
            IEnumerable<SeenDelivery> found = await QueueReader
                .RunAsync(services, tree, (reader, token) => reader.ReadDeliveriesAsync(names, token), cancellation)
                .ConfigureAwait(false);
            foreach ((MessageName name, int version, DeliveryRecord record) in found)
            {
                if (record.State == DeliveryState.Leased)
                {
                    moves.Observe(tree.Delivery(name), version, record);
                }
                else if (record.State == DeliveryState.Delayed && services.Time.IsKnown)
                {
                    long left = Math.Clamp(record.DueAt + MarginMs - services.Time.Now, 0, record.LeaseMs);
                    services.Delays.Add(tree.Delivery(name), version, TimeSpan.FromMilliseconds(left));
                }
            }
        }
    }

    /// <summary>Removes messages that have had their time, though no caller asks for messages; a few segments at each sweep, in turn.</summary>
    private async Task RemoveExpiredAsync(QueueTree tree, SegmentName[] segments, CancellationToken cancellation)
    {
        foreach (SegmentName segment in InTurn(segments))
        {
            IReadOnlyList<ReadyMessage> ready = await QueueReader
                .RunAsync(services, tree, (reader, token) => reader.ReadReadyAsync(segment, token), cancellation)
                .ConfigureAwait(false);
            long now = services.Time.Now;
            foreach (ReadyMessage[] expired in ready.Where(message => message.Name.HasExpired(now)).Chunk(RemovedAtOnce))
            {
                await moves.ExpireAsync(tree, expired).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Removes those segments whose messages have all gone. All their numbers have been given away, so nothing is put into them any more: marks and
    /// deliveries need their message.
    /// </summary>
    private async Task RemoveFinishedAsync(QueueTree tree, SegmentName[] segments, CancellationToken cancellation)
    {
        SegmentSizes sizes = await QueueReader
            .RunAsync(services, tree, (reader, token) => reader.ReadSizesAsync(segments, token), cancellation)
            .ConfigureAwait(false);
        foreach (SegmentName segment in segments)
        {
            Shelf[] directories = [.. sizes.Directories(segment)];
            if (Array.TrueForAll(directories, shelf => sizes.Of(shelf, segment) == 0))
            {
                await DeleteAsync(tree, directories.Select(shelf => (tree.Segment(shelf, segment), -1)), cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>Removes deduplication keys that hold no more.</summary>
    private async Task RemoveKeysAsync(QueueTree tree, CancellationToken cancellation)
    {
        foreach (string shard in await services.Store.GetNamesAsync(tree.Keys, cancellation).ConfigureAwait(false))
        {
            string parent = $"{tree.Keys}/{shard}";
            foreach (
                string[] names in (await services.Store.GetNamesAsync(parent, cancellation).ConfigureAwait(false)).Chunk(RemovedAtOnce)
            )
            {
                string[] paths = [.. names.Select(name => $"{parent}/{name}")];
                List<(string, int)> outdated = await services
                    .Store.ReadAsync((client, token) => FindOutdatedAsync(client, tree, paths, token), cancellation)
                    .ConfigureAwait(false);
                await DeleteAsync(tree, outdated, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<List<(string Path, int Version)>> FindOutdatedAsync(
        ZooKeeperClient client,
        QueueTree tree,
        string[] paths,
        CancellationToken cancellation
    )
    {
        NodeData?[] keys = await services.Reads.GetDataAsync(client, paths, latest: false, cancellation).ConfigureAwait(false);
        var reader = new QueueReader(services.Reads, client, tree);
        bool[] hold = await Task.WhenAll(
                keys.Select(async key =>
                    key is null || await reader.HolderAsync(key, services.Time.Now, cancellation).ConfigureAwait(false) is not null
                )
            )
            .ConfigureAwait(false);
        return [.. paths.Index().Where(path => !hold[path.Index]).Select(path => (path.Item, keys[path.Index]!.Stat.Version))];
    }

    /// <summary>Deletes nodes, all or none. It is refused if one of them was used meanwhile: the next sweep looks anew.</summary>
    private async Task DeleteAsync(QueueTree tree, IEnumerable<(string Path, int Version)> nodes, CancellationToken cancellation)
    {
        AtomicWrite unit = tree.NewUnit();
        foreach ((string path, int version) in nodes)
        {
            unit.Delete(path, version);
        }

        if (unit.Operations.Count > 1)
        {
            await services.Lanes.CommitAsync(unit, cancellation).ConfigureAwait(false);
        }
    }
}
