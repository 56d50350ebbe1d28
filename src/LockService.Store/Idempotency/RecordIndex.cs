using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Idempotency;

/// <summary>
/// The <see cref="RecordSweeper"/>'s in-memory copy of the size and creation zxid of every record. Each record is read once, and a shard is
/// listed only when its children have changed. The quota on records also bounds this index, which needs about 120 bytes per record. Not
/// thread-safe.
/// </summary>
internal sealed class RecordIndex(StoreClient store, CoordinationOptions options)
{
    private const int ShardsPerListing = 16;
    private const int MaxBytesPerRead = 2 * 1024 * 1024;
    private const int PipelinedRequests = 256;

    private readonly string _parent = IdempotentRequests.PathOf(options.Root);
    private readonly Dictionary<string, Shard> _shards = [];

    /// <summary>The number of znodes in the index.</summary>
    internal int Count => _shards.Values.Sum(shard => shard.Entries.Count);

    /// <summary>Forgets all records, so that the next refresh reads them again.</summary>
    internal void Clear() => _shards.Clear();

    /// <summary>Brings the index up to date.</summary>
    /// <param name="shardNames">The shards that exist.</param>
    /// <param name="claim">
    /// The version of <c>&lt;root&gt;/idempotency</c> after this sweeper's last write to it. If the znode has any other version, the
    /// refresh fails.
    /// </param>
    /// <param name="cancellationToken">Stops the refresh.</param>
    /// <returns>A zxid up to which the index contains all records.</returns>
    /// <exception cref="StoreUnavailableException">A read failed, or the parent has another version.</exception>
    internal async Task<long> RefreshAsync(IReadOnlyList<string> shardNames, int claim, CancellationToken cancellationToken)
    {
        string[] paths = [.. shardNames.Select(name => $"{_parent}/{name}")];
        foreach (string removed in _shards.Keys.Except(paths).ToList())
        {
            _shards.Remove(removed);
        }

        var batch = new ReadBatch();
        foreach (string path in paths)
        {
            batch.GetData(path);
        }

        ReadBatchResult read = await ReadAsync(batch, paths.Length, claim, cancellationToken);
        long zxid = 0;
        List<Shard> changed = [];
        for (int i = 0; i < paths.Length; i++)
        {
            if (read.Error(i) != ErrorCode.Ok)
            {
                continue;
            }

            if (!_shards.TryGetValue(paths[i], out Shard? shard))
            {
                shard = new Shard(paths[i]);
                _shards[paths[i]] = shard;
            }

            long childrenZxid = read.Data(i)!.Stat.ChildrenZxid;
            zxid = Math.Max(zxid, childrenZxid);
            if (shard.Listed?.ChildrenZxid != childrenZxid)
            {
                changed.Add(shard);
            }
        }

        foreach (Shard[] shards in changed.Chunk(ShardsPerListing))
        {
            await RefreshShardsAsync(shards, claim, cancellationToken);
        }

        return zxid;
    }

    /// <summary>Adds up the records created up to <paramref name="zxid"/>, and finds those among them that have expired.</summary>
    /// <param name="zxid">The result of <see cref="RefreshAsync"/>.</param>
    /// <param name="expiredZxid">The zxid up to which records have expired.</param>
    internal (RecordTotals Totals, List<ExpiredRecord> Expired) Scan(long zxid, long expiredZxid)
    {
        (long count, long bytes) = (0, 0);
        List<ExpiredRecord> expired = [];
        foreach (Shard shard in _shards.Values)
        {
            foreach ((string name, Entry entry) in shard.Entries)
            {
                if (entry.CreatedZxid > zxid)
                {
                    continue;
                }

                count++;
                bytes += entry.DataBytes;
                if (entry.CreatedZxid <= expiredZxid)
                {
                    expired.Add(new ExpiredRecord(shard.Path, name, entry.DataBytes));
                }
            }
        }

        return (new RecordTotals(count, bytes, zxid), expired);
    }

    /// <summary>Removes a record that the sweeper has deleted.</summary>
    internal void Remove(ExpiredRecord record) => _shards[record.ShardPath].Entries.Remove(record.Name);

    private async Task RefreshShardsAsync(Shard[] shards, int claim, CancellationToken cancellationToken)
    {
        var batch = new ReadBatch();
        foreach (Shard shard in shards)
        {
            batch.GetChildren(shard.Path).GetData(shard.Path);
        }

        ReadBatchResult listing = await ReadAsync(batch, 2 * shards.Length, claim, cancellationToken);
        Stat?[] stats = [.. shards.Select((_, i) => listing.Data((2 * i) + 1)?.Stat)];
        List<Unread> unread = [];
        for (int i = 0; i < shards.Length; i++)
        {
            Shard shard = shards[i];
            string[] names = shard.Reconcile(listing.Children(2 * i) ?? []);
            bool mayBeLarge = stats[i]?.Version != (shard.Listed?.Version ?? 0);
            foreach (string[] chunk in names.Chunk(PipelinedRequests))
            {
                int[]? sizes = null;
                if (mayBeLarge)
                {
                    sizes = await ReadSizesAsync(shard, chunk, cancellationToken);
                }

                unread.AddRange(chunk.Select((name, index) => new Unread(shard, name, sizes?[index] ?? RecordTotals.SmallRecordBytes)));
            }
        }

        for (int next = 0; next < unread.Count; )
        {
            int first = next;
            for (int bytes = 0; next < unread.Count && bytes < MaxBytesPerRead; next++)
            {
                bytes += Math.Max(unread[next].MaxBytes, RecordTotals.SmallRecordBytes);
            }

            await LoadRecordsAsync(unread[first..next], claim, cancellationToken);
        }

        for (int i = 0; i < shards.Length; i++)
        {
            shards[i].Listed = stats[i];
        }
    }

    private async Task<int[]> ReadSizesAsync(Shard shard, string[] names, CancellationToken cancellationToken)
    {
        Stat?[] stats = await store.RunWithRetriesAsync(
            (client, token) => Task.WhenAll(names.Select(name => client.ExistsAsync($"{shard.Path}/{name}", token))),
            cancellationToken
        );
        return [.. stats.Select(stat => stat?.DataLength ?? 0)];
    }

    private async Task LoadRecordsAsync(List<Unread> records, int claim, CancellationToken cancellationToken)
    {
        var batch = new ReadBatch();
        foreach (Unread record in records)
        {
            batch.GetData($"{record.Shard.Path}/{record.Name}");
        }

        ReadBatchResult read = await ReadAsync(batch, records.Count, claim, cancellationToken);
        for (int i = 0; i < records.Count; i++)
        {
            (Shard shard, string name, _) = records[i];
            if (read.Error(i) == ErrorCode.Ok && read.Data(i) is { } node)
            {
                shard.Entries[name] = new Entry(node.Stat.CreatedZxid, node.Data.Length);
            }
        }
    }

    /// <summary>
    /// Executes a read batch, and throws unless the parent znode has the version <paramref name="claim"/>, which this sweeper's last write
    /// produced.
    /// </summary>
    /// <remarks>
    /// After a reconnect, a lagging server could still show a record that this sweeper has deleted. The index would add that record again,
    /// and if a client then reused the key, the stale entry would make the new record expire too early. Every deletion also writes the
    /// parent, so the expected version proves that the server has applied all of this sweeper's deletions.
    /// </remarks>
    private async Task<ReadBatchResult> ReadAsync(ReadBatch batch, int count, int claim, CancellationToken cancellationToken)
    {
        batch.GetData(_parent);
        ReadBatchResult read = await store.RunWithRetriesAsync((client, token) => client.ReadAsync(batch, token), cancellationToken);
        if (read.Data(count)?.Stat.Version != claim)
        {
            throw new StoreUnavailableException("Another instance has taken over the expiry of idempotency records.");
        }

        return read;
    }

    private readonly record struct Entry(long CreatedZxid, int DataBytes);

    private readonly record struct Unread(Shard Shard, string Name, int MaxBytes);

    private sealed class Shard(string path)
    {
        internal string Path => path;

        internal Dictionary<string, Entry> Entries { get; } = [];

        /// <summary>The shard's stat at its last complete listing, or null before the first.</summary>
        internal Stat? Listed { get; set; }

        /// <summary>Drops the entries that are missing from a listing, and returns the names that have to be read.</summary>
        internal string[] Reconcile(IReadOnlyList<string> names)
        {
            string[] added = [.. names.Where(name => !Entries.ContainsKey(name))];
            if (names.Count - added.Length < Entries.Count)
            {
                foreach (string name in Entries.Keys.Except(names).ToList())
                {
                    Entries.Remove(name);
                }
            }

            return added;
        }
    }
}

/// <summary>A record whose retention has passed.</summary>
/// <param name="Name">Its name in the shard.</param>
internal readonly record struct ExpiredRecord(string ShardPath, string Name, int DataBytes);
