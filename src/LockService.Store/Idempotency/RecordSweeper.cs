using System.Text;
using LockService.Store.Background;
using LockService.Store.Commit;
using LockService.Store.Quotas;
using LockService.Store.Reads;
using LockService.ZooKeeper;

namespace LockService.Store.Idempotency;

/// <summary>
/// Deletes idempotency records within seconds after their retention, never before it, and publishes the <see cref="RecordTotals"/>.
/// It runs as one background loop on the elected instance.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>
/// Claim the role by writing the parent znode, <c>&lt;root&gt;/idempotency</c>, and continue from the <see cref="RecordAges"/> in it.
/// </item>
/// <item>Refresh the <see cref="RecordIndex"/>.</item>
/// <item>Delete the expired records. The same transaction writes the reduced totals to the parent, conditional on its version.</item>
/// <item>Publish the totals and the ages if step 3 did not, unless there are no records and nothing has changed.</item>
/// </list>
/// <para>
/// Every write of the sweeper checks the parent's version, so the writes of a former sweeper fail once a new sweeper has written the
/// parent. Without that check, a delayed deletion could hit a new record that a client has created by reusing an expired key (the ABA
/// problem), and a retry of that request would be applied twice.
/// </para>
/// </remarks>
internal sealed class RecordSweeper(
    StoreClient store,
    CommitPipelines pipelines,
    CoordinationOptions options,
    TimeProvider clock,
    BackgroundWork background
) : IAsyncDisposable
{
    private const int DeletesPerWrite = 500;

    /// <summary>Listing fewer records than this costs ZooKeeper about 10 ms of CPU time at most.</summary>
    private const int ManyRecords = 20_000;

    /// <summary>The pause between sweeps has at least one <see cref="s_interval"/> for every this many records.</summary>
    private const int RecordsPerInterval = 400_000;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private readonly string _parent = IdempotentRequests.PathOf(options.Root);
    private readonly RecordIndex _index = new(store, options);
    private readonly RecordAges _ages = new(options.IdempotencyRetention, clock);
    private readonly BackgroundLoop _loop = new();

    /// <summary>
    /// The parent znode's version after this sweeper's last write to it. As long as the parent has this version, no other instance has
    /// taken over the sweeper role. Null before the first write and while a write's outcome is unknown.
    /// </summary>
    private int? _claim;

    /// <summary>Returns the pause before the next sweep.</summary>
    /// <remarks>
    /// Under load every shard changes between two sweeps, so each sweep lists all records. At the shortest pause a record is listed 60
    /// times, which takes a fifth of ZooKeeper's CPU time. A longer pause has a price too: a record outlives its retention by up to two
    /// pauses, which lowers the request rate that the budget for records allows. Three intervals lower that rate by 6 %.
    /// </remarks>
    internal static TimeSpan PauseFor(int records)
    {
        int fewestIntervals = records < ManyRecords ? 1 : 3;
        return s_interval * Math.Max(fewestIntervals, 1 + (records / RecordsPerInterval));
    }

    /// <summary>Starts the loop, which sweeps whenever this instance is the elected one.</summary>
    internal void Start(Func<bool> isElected) =>
        _loop.RunAlways(background, "deleting expired idempotency records", s_interval, stop => RunAsync(isElected, stop));

    /// <summary>Runs one sweep. Calls must not overlap.</summary>
    /// <exception cref="CoordinationException">ZooKeeper is unavailable, or another instance has taken over.</exception>
    internal async Task SweepAsync(CancellationToken cancellationToken)
    {
        ReadBatch batch = new ReadBatch().GetData(_parent).GetChildren(_parent);
        ReadBatchResult read = await store.RunWithRetriesAsync((client, token) => client.ReadAsync(batch, token), cancellationToken);
        if (read.Data(0) is not { } parent)
        {
            Resign();
            return;
        }

        if (parent.Stat.Version != _claim)
        {
            // Another sweeper may have deleted records that were then created again under the same name, so the index is useless.
            _index.Clear();
            _ages.Load(Encoding.ASCII.GetString(parent.Data.Span));
            await WriteParentAsync(parent.Data, parent.Stat.Version, cancellationToken);
        }

        long zxid = await _index.RefreshAsync(read.Children(1) ?? [], _claim!.Value, cancellationToken);
        _ages.Observe(zxid);
        long expiredZxid = _ages.Expire();
        (RecordTotals totals, List<ExpiredRecord> expired) = _index.Scan(zxid, expiredZxid);
        foreach (ExpiredRecord[] records in expired.Chunk(DeletesPerWrite))
        {
            totals = await DeleteAsync(records, totals, cancellationToken);
        }

        if (expired.Count == 0 && (totals.Count > 0 || totals != RecordTotals.Parse(parent.Data.Span)))
        {
            await WriteParentAsync(Encode(totals), _claim.Value, cancellationToken);
        }
    }

    public ValueTask DisposeAsync() => _loop.DisposeAsync();

    private async Task RunAsync(Func<bool> isElected, CancellationToken stop)
    {
        await Task.Delay(PauseFor(_index.Count), clock, stop);
        if (isElected())
        {
            await SweepAsync(stop);
        }
        else
        {
            Resign();
        }
    }

    private byte[] Encode(RecordTotals totals) => Encoding.ASCII.GetBytes($"{totals.ToText()}\n{_ages.ToText()}");

    private void Resign()
    {
        _claim = null;
        _index.Clear();
    }

    /// <summary>
    /// Writes the parent znode with a version check, to claim the sweeper role or to publish the totals (steps 1 and 4 in the class
    /// remarks). If the reply is lost, the retry fails with a version conflict and the next sweep claims the role again.
    /// </summary>
    private async Task WriteParentAsync(ReadOnlyMemory<byte> data, int version, CancellationToken cancellationToken)
    {
        _claim = null;
        await store.RunWithRetriesAsync((client, token) => client.SetDataAsync(_parent, data, version, token), cancellationToken);
        _claim = version + 1;
    }

    /// <summary>Deletes expired records and publishes the reduced totals in one transaction (step 3 in the class remarks).</summary>
    /// <returns>The totals without the deleted records.</returns>
    private async Task<RecordTotals> DeleteAsync(ExpiredRecord[] records, RecordTotals totals, CancellationToken cancellationToken)
    {
        RecordTotals remaining = totals with
        {
            Count = totals.Count - records.Length,
            DataBytes = totals.DataBytes - records.Sum(record => (long)record.DataBytes),
        };
        int version = _claim!.Value;
        AtomicWrite write = new AtomicWrite(_parent) { IsExempt = true }.SetData(_parent, Encode(remaining), version);
        foreach (ExpiredRecord record in records)
        {
            write.Delete($"{record.ShardPath}/{record.Name}", -1);
        }

        _claim = null;
        CommitResult result = await pipelines.CommitAsync(write, cancellationToken);
        if (!result.Committed)
        {
            throw new StoreUnavailableException($"ZooKeeper rejected the deletion of expired idempotency records: {result.Error}.");
        }

        _claim = version + 1;
        foreach (ExpiredRecord record in records)
        {
            _index.Remove(record);
        }

        return remaining;
    }
}
