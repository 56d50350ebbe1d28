using System.Globalization;
using System.Text;
using LockService.ZooKeeper;

namespace LockService.Recipes.Store.Commit;

/// <summary>Notes samples of what accounts store, past the requests that they come from, and removes those of which nothing is left.</summary>
/// <remarks><code>&lt;account&gt;/&lt;random&gt;   persistent; data = see <see cref="ShareSample"/></code></remarks>
internal sealed class ShareSamples(GroupCommitters lanes, StoreCalls store)
    : BatchingQueue<(string Account, ShareSample Sample)>(MaxWaiting)
{
    private const int MaxWaiting = 10_000;

    /// <summary>Samples that are written or looked at with one request.</summary>
    private const int Chunk = 100;

    /// <summary>Has a sample written soon. One that cannot be written is left out.</summary>
    /// <param name="account">The directory of the account.</param>
    /// <param name="sample">What was stored.</param>
    internal void Add(string account, ShareSample sample)
    {
        try
        {
            Add((account, sample));
        }
        catch (StoreUnavailableException)
        {
            // ZooKeeper has not answered for long: nothing is stored either.
        }
    }

    /// <summary>Removes the samples of an account of which nothing is left.</summary>
    internal async Task RemoveOutdatedAsync(string account, CancellationToken cancellation)
    {
        foreach (string[] names in (await store.GetNamesAsync(account, cancellation).ConfigureAwait(false)).Chunk(Chunk))
        {
            string[] paths = [.. names.Select(name => $"{account}/{name}")];
            string[] outdated = await store
                .ReadAsync((client, token) => FindOutdatedAsync(client, paths, token), cancellation)
                .ConfigureAwait(false);
            await Task.WhenAll(outdated.Select(path => lanes.CommitAsync(new AtomicWrite(path).Delete(path, -1), cancellation)))
                .ConfigureAwait(false);
        }
    }

    protected override int Fitting(Queue<(string Account, ShareSample Sample)> waiting) => Math.Min(Chunk, waiting.Count);

    protected override async Task ServeAsync()
    {
        var unit = new AtomicWrite(Round[0].Account) { IfAdding = UnitNeed.Always };
        Round.ForEach(one => unit.Create($"{one.Account}/{Chance.Hex(8)}", one.Sample.ToBytes(), CreateMode.Persistent));
        while ((await lanes.CommitAsync(unit, CancellationToken.None).ConfigureAwait(false)).Error == ErrorCode.NoNode)
        {
            foreach (string account in Round.Select(one => one.Account).Distinct())
            {
                await store
                    .ReadAsync((client, token) => NodeTree.EnsureAsync(client, account, default, token), CancellationToken.None)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>They are left out: the sums are about right all the same.</summary>
    protected override void Fail(Exception failure) { }

    private static async Task<string[]> FindOutdatedAsync(ZooKeeperClient client, string[] paths, CancellationToken cancellation)
    {
        ReadBatchResult read = await client
            .ReadAsync(paths.Aggregate(new ReadBatch(), (batch, path) => batch.GetData(path)), cancellation)
            .ConfigureAwait(false);
        ShareSample?[] samples = [.. paths.Select((_, i) => read.Data(i) is { } node ? ShareSample.Parse(node.Data.Span) : null)];
        Stat?[] states = await Task.WhenAll(
                samples.Select(sample => sample is null ? Task.FromResult<Stat?>(null) : client.ExistsAsync(sample.Path, cancellation))
            )
            .ConfigureAwait(false);
        return [.. paths.Where((_, i) => samples[i] is { } sample && !sample.IsLeftIn(states[i]))];
    }
}

/// <summary>What stands for all that an account has stored since the sample before.</summary>
/// <param name="Zxid">The transaction that stored it.</param>
/// <param name="IsLarge">Whether it is the data that takes the room, and not the node: the sample ends when the data is replaced.</param>
/// <param name="Path">The node.</param>
internal sealed record ShareSample(long Zxid, bool IsLarge, string Path)
{
    /// <summary>Data from here on is large.</summary>
    internal const int LargeBytes = 1024;

    private const string Data = "data";
    private const string Node = "node";

    /// <returns>Null if it is something else.</returns>
    internal static ShareSample? Parse(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(text).Split(' ', 3) is [var zxid, var kind, var path]
            ? new(long.Parse(zxid, CultureInfo.InvariantCulture), kind == Data, path)
            : null;

    internal byte[] ToBytes() =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Zxid} {(IsLarge ? Data : Node)} {Path}"));

    /// <summary>Whether there is anything left of it.</summary>
    internal bool IsLeftIn(Stat? node) => node is { } present && Zxid == (IsLarge ? present.ModifiedZxid : present.CreatedZxid);
}
