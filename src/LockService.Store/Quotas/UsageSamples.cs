using System.Globalization;
using System.Text;
using LockService.Store.Background;
using LockService.Store.Reads;
using LockService.Store.Sessions;
using LockService.ZooKeeper;

namespace LockService.Store.Quotas;

/// <summary>
/// Stores the samples of the <see cref="SampledMeter"/>s in ZooKeeper, and deletes the samples whose subject (the znode or the data that a
/// sample points to) no longer exists.
/// </summary>
/// <remarks>
/// <code>
/// &lt;root&gt;/shares/&lt;account&gt;.&lt;resource&gt;            persistent; data: the account's name in UTF-8, or none
/// &lt;root&gt;/shares/&lt;account&gt;.&lt;resource&gt;/&lt;random&gt;   persistent; data: see <see cref="UsageSample"/>
/// </code>
/// Samples bypass the commit pipelines. Their names are unique, so creating or deleting one twice is harmless.
/// </remarks>
internal sealed class UsageSamples
{
    /// <summary>The number of samples that are stored or pruned concurrently.</summary>
    private const int ChunkSize = 100;

    private readonly StoreClient _store;
    private readonly BackgroundWork _background;
    private readonly string _root;
    private readonly string _parent;

    internal UsageSamples(StoreClient store, string root, BackgroundWork background, TimeProvider clock)
    {
        (_store, _background, _root, _parent) = (store, background, root, $"{root}/shares");
        Largest = new LargestShares(store, _parent, Names, background, clock);
    }

    internal LargestShares Largest { get; }

    internal AccountNames Names { get; } = new();

    /// <summary>The account of a directory from <see cref="DirectoryOf"/>.</summary>
    internal static string AccountOf(string directory) => directory[(directory.LastIndexOf('/') + 1)..directory.LastIndexOf('.')];

    /// <summary>The inverse of <see cref="DirectoryOf"/>. A resource's name has no dot.</summary>
    internal static string ResourceOf(string directory) => directory[(directory.LastIndexOf('.') + 1)..];

    /// <summary>The path of the znode whose children are the samples of one account and resource.</summary>
    internal string DirectoryOf(string account, string resource) => $"{_parent}/{account}.{resource}";

    /// <summary>
    /// Stores the given samples, except those that point to a znode that has since been deleted or to data that was overwritten.
    /// </summary>
    /// <returns>The number of samples in the directory afterwards, including those of other instances.</returns>
    internal async Task<int> AddAsync(string directory, IEnumerable<(string Name, UsageSample Sample)> samples)
    {
        foreach ((string Name, UsageSample Sample)[] chunk in samples.Chunk(ChunkSize))
        {
            await _store.RunWithRetriesAsync(
                (client, token) =>
                    Task.WhenAll(chunk.Select(entry => AddIfLiveAsync(client, $"{directory}/{entry.Name}", entry.Sample, token))),
                CancellationToken.None
            );
        }

        Stat? stat = await _store.RunWithRetriesAsync((client, token) => client.ExistsAsync(directory, token), CancellationToken.None);
        if (stat is { DataLength: 0 } && Names.Find(AccountOf(directory)) is { } name)
        {
            // A request may be waiting for the count, and does not need the name.
            _background.Start("storing a principal's name", () => StoreNameAsync(directory, name));
        }

        return stat?.ChildCount ?? 0;
    }

    /// <summary>For each sample of a directory, reads in which directory below the root its znode is, such as <c>counters</c>.</summary>
    internal async Task<IReadOnlyList<string>> ReadFoldersAsync(string directory)
    {
        List<string> folders = [];
        foreach (string[] names in (await _store.GetNamesAsync(directory, CancellationToken.None)).Chunk(ChunkSize))
        {
            var batch = new ReadBatch();
            foreach (string name in names)
            {
                batch.GetData($"{directory}/{name}");
            }

            ReadBatchResult read = await _store.RunWithRetriesAsync(
                (client, token) => client.ReadAsync(batch, token),
                CancellationToken.None
            );
            for (int i = 0; i < names.Length; i++)
            {
                if (read.Data(i) is { } node && UsageSample.Parse(node.Data.Span) is { } sample)
                {
                    // Only a lock that is shared with Curator or kazoo has znodes outside the root.
                    bool isBelowRoot = sample.Path.StartsWith($"{_root}/", StringComparison.Ordinal);
                    folders.Add(isBelowRoot ? sample.Path[(_root.Length + 1)..].Split('/')[0] : "locks");
                }
            }
        }

        return folders;
    }

    /// <summary>Deletes the samples that point to a znode that has been deleted or to data that was overwritten.</summary>
    /// <returns>The number of samples left.</returns>
    internal async Task<int> PruneAsync(string directory, CancellationToken cancellationToken)
    {
        int live = 0;
        foreach (string[] names in (await _store.GetNamesAsync(directory, cancellationToken)).Chunk(ChunkSize))
        {
            string[] paths = [.. names.Select(name => $"{directory}/{name}")];
            live += await _store.RunWithRetriesAsync((client, token) => PruneAsync(client, paths, token), cancellationToken);
        }

        return live;
    }

    /// <summary>Prunes all directories and deletes the empty ones, so that idle accounts leave nothing behind.</summary>
    internal async Task SweepAsync(CancellationToken cancellationToken)
    {
        foreach (string name in await _store.GetNamesAsync(_parent, cancellationToken))
        {
            string directory = $"{_parent}/{name}";
            if (await PruneAsync(directory, cancellationToken) == 0)
            {
                await _store.RunWithRetriesAsync((client, token) => TryDeleteAsync(client, directory, token), cancellationToken);
            }
        }
    }

    /// <summary>Stores the account's name for the other instances, and for later ones. After a failure, the meter's next sync tries again.</summary>
    private Task<Stat> StoreNameAsync(string directory, string name) =>
        _store.RunWithRetriesAsync(
            (client, token) => client.SetDataAsync(directory, Encoding.UTF8.GetBytes(name), -1, token),
            CancellationToken.None
        );

    private static async Task<bool> AddIfLiveAsync(
        ZooKeeperClient client,
        string path,
        UsageSample sample,
        CancellationToken cancellationToken
    )
    {
        Stat? sampled = await client.ExistsAsync(sample.Path, cancellationToken);
        if (!sample.IsLive(sampled))
        {
            return false;
        }

        try
        {
            return await ZnodeCreator.TryCreateListedAsync(client, path, sample.ToBytes(), cancellationToken);
        }
        catch (RequestRejectedException e) when (!RetryPipelines.IsTransient(e))
        {
            // ZooKeeper rejected the sample, for example because the store is full. Drop the sample instead of throwing: a request may be
            // waiting for this quota check, and must not fail because of bookkeeping.
            return false;
        }
    }

    private static async Task<int> PruneAsync(ZooKeeperClient client, string[] paths, CancellationToken cancellationToken)
    {
        var batch = new ReadBatch();
        foreach (string path in paths)
        {
            batch.GetData(path);
        }

        ReadBatchResult read = await client.ReadAsync(batch, cancellationToken);
        bool[] kept = await Task.WhenAll(paths.Select((path, index) => KeepIfLiveAsync(path, read.Data(index))));
        return kept.Count(isKept => isKept);

        async Task<bool> KeepIfLiveAsync(string path, NodeData? node)
        {
            if (node is null)
            {
                return false;
            }

            if (UsageSample.Parse(node.Data.Span) is { } sample)
            {
                Stat? sampled = await client.ExistsAsync(sample.Path, cancellationToken);
                if (sample.IsLive(sampled))
                {
                    return true;
                }
            }

            await TryDeleteAsync(client, path, cancellationToken);
            return false;
        }
    }

    private static async Task<bool> TryDeleteAsync(ZooKeeperClient client, string path, CancellationToken cancellationToken)
    {
        try
        {
            await client.DeleteAsync(path, -1, cancellationToken);
            return true;
        }
        catch (RequestRejectedException e) when (e.Code is ErrorCode.NoNode or ErrorCode.NotEmpty)
        {
            // Another instance deleted the znode first, or has just added a sample to the directory.
            return false;
        }
    }
}

/// <summary>A pointer to something that an account has stored: a znode, or one version of a znode's data.</summary>
/// <param name="Zxid">The transaction that created the znode or wrote the data.</param>
/// <param name="IsData">
/// True if the sample points to the data, so that the next write to the znode invalidates it. False if it points to the znode itself, so
/// that only the znode's deletion invalidates it.
/// </param>
internal readonly record struct UsageSample(string Path, long Zxid, bool IsData)
{
    private const string Data = "data";
    private const string Znode = "znode";

    /// <summary>Parses <c>&lt;zxid&gt; data|znode &lt;path&gt;</c>; null if the text has another format.</summary>
    internal static UsageSample? Parse(ReadOnlySpan<byte> text)
    {
        string[] fields = Encoding.UTF8.GetString(text).Split(' ', 3);
        return fields.Length == 3 && long.TryParse(fields[0], CultureInfo.InvariantCulture, out long zxid)
            ? new UsageSample(fields[2], zxid, fields[1] == Data)
            : null;
    }

    internal byte[] ToBytes() =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Zxid} {(IsData ? Data : Znode)} {Path}"));

    /// <summary>Whether the znode or data that this sample points to still exists, given the znode's current stat.</summary>
    internal bool IsLive(Stat? znode) => znode is { } stat && Zxid == (IsData ? stat.ModifiedZxid : stat.CreatedZxid);
}
