using System.Collections.Concurrent;
using LockService.Store.Reads;
using LockService.ZooKeeper;
using Microsoft.Extensions.Logging;

namespace LockService.Store.Pages;

/// <summary>Completes a document that has been read with its pages (see <see cref="PageIndex"/>). Thread-safe.</summary>
/// <remarks>
/// <para>
/// Pages are immutable, so any read of a page is consistent with any state that names it, and an instance reads each page only once. But a
/// page can be deleted before it is read. The reader then continues with a newer state of the document, which keeps a linearizable read
/// linearizable. That state may have new pages, which can be deleted in turn. To rule out starvation, each retry also asks for more and
/// more of the pages that would be created next, in the same request as the document.
/// </para>
/// <para>One read of a document runs at a time, so that a burst of requests does not read the same pages many times.</para>
/// </remarks>
internal sealed partial class PageReader(BatchedReads reads, TimeProvider clock, ILogger<PageReader> logger)
{
    private const int MaxPagesAhead = 256;

    /// <summary>How long the pages of a document that is no longer read stay cached, at least.</summary>
    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, CachedDocument> _cache = new();
    private long _evictedAt = clock.GetTimestamp();

    /// <summary>Returns the content with its whole lists, for the given state of a document or a newer one.</summary>
    /// <param name="path">The document's znode.</param>
    /// <param name="node">That znode as it was read; null if it does not exist.</param>
    /// <param name="parse">Parses the znode's data; returns null if it is invalid.</param>
    /// <returns>
    /// The znode that the content belongs to, and the content, which is null if the znode is missing, empty or unreadable.
    /// </returns>
    internal async ValueTask<(NodeData? Node, T Content)> LoadAsync<T>(
        ZooKeeperClient client,
        string path,
        NodeData? node,
        Func<ReadOnlyMemory<byte>, T> parse,
        CancellationToken cancellationToken
    )
    {
        EvictIdle();
        T content = Parse(node, parse);
        if (content is not IPagedDocument<T> { Indexes.Length: > 0 })
        {
            return (node, content);
        }

        CachedDocument cached = _cache.GetOrAdd(path, static _ => new CachedDocument(new SemaphoreSlim(1)));
        cached.UsedAt = clock.GetTimestamp();
        await cached.Turn.WaitAsync(cancellationToken);
        try
        {
            if (cached.Session != client)
            {
                // ZooKeeper's data may have been restored between two sessions, and zxids and page names may then be used again.
                (cached.Session, cached.Node, cached.Pages) = (client, null, []);
            }

            if (cached.Node is null || cached.Node.Stat.ModifiedZxid < node!.Stat.ModifiedZxid)
            {
                (cached.Node, cached.Content) = await ReadPagesAsync(cached, path, node, content, parse, cancellationToken);
            }

            return (cached.Node, (T)cached.Content!);
        }
        finally
        {
            cached.Turn.Release();
        }
    }

    /// <summary>Makes the next read of a document notice that a page is lost, if a write to the document has failed on that page.</summary>
    internal void OnWriteFailed(string document, string failedPath)
    {
        if (PageName.IsPageOf(document, failedPath))
        {
            _cache.TryRemove(document, out _);
        }
    }

    private static T Parse<T>(NodeData? node, Func<ReadOnlyMemory<byte>, T> parse)
    {
        T content = node is null || node.Data.IsEmpty ? default! : parse(node.Data);
        return content is IPagedDocument<T> paged && !Array.TrueForAll(paged.Indexes, index => index.IsWellFormed) ? default! : content;
    }

    private async Task<(NodeData? Node, T Content)> ReadPagesAsync<T>(
        CachedDocument cached,
        string path,
        NodeData? node,
        T content,
        Func<ReadOnlyMemory<byte>, T> parse,
        CancellationToken cancellationToken
    )
    {
        HashSet<PageName> requested = [];
        int ahead = 0;
        while (content is IPagedDocument<T> document)
        {
            PageName[] named = [.. document.Indexes.SelectMany(index => index.ListPages()).Select(page => page.Name)];
            PageName[] missing = Array.FindAll(named, name => !cached.Pages.ContainsKey(name));
            if (Array.TrueForAll(missing, requested.Contains))
            {
                // A page that is still missing was named both before and after the attempt to read it, so it was not deleted by a write.
                if (missing.Length > 0)
                {
                    Log.Lost(logger, missing.Length, path);
                }

                if (cached.Pages.Count > named.Length)
                {
                    cached.Pages = named.Where(cached.Pages.ContainsKey).ToDictionary(name => name, name => cached.Pages[name]);
                }

                return (node, document.WithPages(cached.Pages));
            }

            // A retry is linearizable, because the state that it replaces may come from another session, whose server was further ahead.
            bool isRetry = ahead > 0;
            PageName[] names = [.. missing, .. document.Indexes.SelectMany(NextPagesOf)];
            string[] paths = Array.ConvertAll(names, name => name.PathIn(path));
            NodeData?[] read = await reads.GetDataAsync(
                cached.Session!,
                isRetry ? [.. paths, path] : paths,
                isRetry ? Freshness.Latest : Freshness.Session,
                cancellationToken
            );
            foreach ((PageName name, NodeData? page) in names.Zip(read).Where(pair => pair.Second is not null))
            {
                cached.Pages.TryAdd(name, new PageData(page!.Data.ToArray()));
            }

            if (isRetry)
            {
                requested.UnionWith(missing);
                (node, content) = (read[^1], Parse(read[^1], parse));
            }

            ahead = Math.Clamp(4 * ahead, 16, MaxPagesAhead);
        }

        return (node, content);

        IEnumerable<PageName> NextPagesOf(PageIndex index) =>
            Enumerable.Range(0, ahead).Select(i => new PageName(index.Id, index.Next + i));
    }

    private void EvictIdle()
    {
        if (clock.GetElapsedTime(Volatile.Read(ref _evictedAt)) < s_idleTime)
        {
            return;
        }

        long previous = Interlocked.Exchange(ref _evictedAt, clock.GetTimestamp());
        foreach (KeyValuePair<string, CachedDocument> idle in _cache.Where(entry => entry.Value.UsedAt < previous))
        {
            _cache.TryRemove(idle);
        }
    }

    /// <summary>The latest state of a document that was read, and its pages. They belong to the holder of <see cref="Turn"/>.</summary>
    private sealed class CachedDocument(SemaphoreSlim turn)
    {
        internal SemaphoreSlim Turn => turn;

        internal long UsedAt { get; set; }

        internal ZooKeeperClient? Session { get; set; }

        internal NodeData? Node { get; set; }

        internal object? Content { get; set; }

        internal Dictionary<PageName, PageData> Pages { get; set; } = [];
    }

    private static partial class Log
    {
        [LoggerMessage(
            69,
            LogLevel.Error,
            "{Count} pages below {Path} are missing. The waiters in them lose their positions; if they held holders, the resource is unreadable. Unless an operator deleted them, ZooKeeper has lost data: check its servers for digest mismatches"
        )]
        internal static partial void Lost(ILogger logger, int count, string path);
    }
}
