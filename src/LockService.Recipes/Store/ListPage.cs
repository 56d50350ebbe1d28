using LockService.ZooKeeper;

namespace LockService.Recipes.Store;

/// <summary>
/// Which page of a list a caller asks for. Whatever is listed by its name is filtered, ordered and cut into pages in the same way.
/// </summary>
internal sealed class ListPage
{
    /// <summary>The most items of a page.</summary>
    internal const int MaxLimit = 1_000;

    private readonly string _prefix;
    private readonly string _after;
    private readonly int _limit;

    /// <param name="prefix">What names must begin with; empty for all.</param>
    /// <param name="after">The name after which to begin; empty for the first page.</param>
    /// <param name="limit">1 to <see cref="MaxLimit"/> items at most.</param>
    internal ListPage(string prefix, string after, int limit)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentNullException.ThrowIfNull(after);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxLimit);
        (_prefix, _after, _limit) = (prefix, after, limit);
    }

    /// <summary>How many to read at once: one more than asked for tells whether there is a next page.</summary>
    internal int ReadAtOnce => _limit + 1;

    /// <summary>
    /// Reads as many items as the page has room for, in the ordinal order of their names. Sees every change acknowledged before. Finding items ends
    /// with the last one that is needed.
    /// </summary>
    internal Task<Page<T>> ReadAsync<T>(
        SharedReads reads,
        ZooKeeperClient client,
        string directory,
        Func<string[], IAsyncEnumerable<T>> find,
        Func<T, string> nameOf,
        CancellationToken cancellation
    ) => ReadAsync(reads, client, [directory], find, nameOf, cancellation);

    /// <summary>The same if the names are in several directories. One that is in more than one counts once.</summary>
    internal async Task<Page<T>> ReadAsync<T>(
        SharedReads reads,
        ZooKeeperClient client,
        string[] directories,
        Func<string[], IAsyncEnumerable<T>> find,
        Func<T, string> nameOf,
        CancellationToken cancellation
    )
    {
        IReadOnlyList<string>[] listed = await Task.WhenAll(
                directories.Select(directory => reads.GetNamesAsync(client, directory, cancellation))
            )
            .ConfigureAwait(false);
        string[] names = NamesOf(listed.SelectMany(some => some).Distinct());
        return Cut(await find(names).Take(ReadAtOnce).ToListAsync(cancellation).ConfigureAwait(false), nameOf);
    }

    /// <summary>Of the names of these nodes those that the page may have, and those behind them, in order.</summary>
    internal string[] NamesOf(IEnumerable<string> nodes) =>
        [.. nodes.Select(ResourceName.OfNode).Where(IsWanted).Order(StringComparer.Ordinal)];

    /// <summary>The page, made of at least <see cref="ReadAtOnce"/> items if there are as many.</summary>
    internal Page<T> Cut<T>(List<T> items, Func<T, string> nameOf) =>
        items.Count <= _limit ? new Page<T>(items, null) : new Page<T>(items[.._limit], nameOf(items[_limit - 1]));

    private bool IsWanted(string name) =>
        ResourceName.IsValid(name) && name.StartsWith(_prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, _after) > 0;
}
