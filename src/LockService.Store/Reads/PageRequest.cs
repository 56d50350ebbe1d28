using System.Collections.Concurrent;
using System.Collections.Immutable;
using LockService.ZooKeeper;

namespace LockService.Store.Reads;

/// <summary>A request for one page of a list. It gives all resource kinds the same filtering, ordering and paging.</summary>
internal sealed class PageRequest
{
    /// <summary>The maximum page size.</summary>
    internal const int MaxLimit = 1_000;

    private readonly string _prefix;
    private readonly string _after;
    private readonly int _limit;
    private readonly ConcurrentDictionary<string, string> _unreadable = new();

    /// <param name="prefix">The prefix that names must have; empty for all.</param>
    /// <param name="after">The name after which the page starts; empty for the first page.</param>
    /// <param name="limit">The page size, 1 to <see cref="MaxLimit"/>.</param>
    internal PageRequest(string prefix, string after, int limit)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        ArgumentNullException.ThrowIfNull(after);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxLimit);
        (_prefix, _after, _limit) = (prefix, after, limit);
    }

    /// <summary>The number of items to read. One more than the page size shows whether there is a next page.</summary>
    internal int ReadAtOnce => _limit + 1;

    /// <summary>Reads a directory's names after a sync, and loads items in name order until the page is full.</summary>
    internal async Task<Page<T>> ReadAsync<T>(
        DirectoryIndexes indexes,
        ZooKeeperClient client,
        string directory,
        Func<IEnumerable<string>, IAsyncEnumerable<T>> find,
        Func<T, string> nameOf,
        CancellationToken cancellationToken
    )
    {
        IEnumerable<string> names = await indexes.ReadNamesAsync(client, directory, this, cancellationToken);
        return Cut(await find(names).Take(ReadAtOnce).ToListAsync(cancellationToken), nameOf);
    }

    /// <summary>
    /// Returns, in order, the names that match the prefix and sort after the page's start. The result is lazy, so its cost depends on how
    /// many names the caller takes and not on the size of the set.
    /// </summary>
    internal IEnumerable<string> NamesIn(ImmutableSortedSet<string> sorted)
    {
        int found = sorted.IndexOf(ResourceName.Order.Compare(_after, _prefix) > 0 ? _after : _prefix);
        int first = found < 0 ? ~found : found;
        return Enumerable
            .Range(first, sorted.Count - first)
            .Select(index => sorted[index])
            .TakeWhile(name => name.StartsWith(_prefix, StringComparison.Ordinal))
            .Where(IsWanted);
    }

    /// <summary>
    /// Converts znode names to resource names, and returns in order the names that match the prefix and follow the cursor.
    /// </summary>
    internal string[] NamesOf(IEnumerable<string> nodes) =>
        [.. nodes.Select(ResourceName.OfNode).Where(IsWanted).Order(ResourceName.Order)];

    /// <summary>
    /// Builds the page from the items that were read. Unless this is the last page, pass at least <see cref="ReadAtOnce"/> items, because
    /// the extra item is what shows that a next page exists. A page that ends early instead passes the last name that it covers as
    /// <paramref name="endsAt"/>.
    /// </summary>
    internal Page<T> Cut<T>(List<T> items, Func<T, string> nameOf, string? endsAt = null)
    {
        string? next = items.Count <= _limit ? endsAt : nameOf(items[_limit - 1]);
        IEnumerable<UnreadableResource> unreadable = _unreadable
            .Where(entry => next is null || ResourceName.Order.Compare(entry.Key, next) <= 0)
            .OrderBy(entry => entry.Key, ResourceName.Order)
            .Take(_limit)
            .Select(entry => new UnreadableResource(entry.Key, entry.Value));
        return new Page<T>(items.Count <= _limit ? items : items[.._limit], next) { Unreadable = [.. unreadable] };
    }

    /// <summary>Records a name that was left out of the items because its data cannot be read. Thread-safe.</summary>
    internal void AddUnreadable(string name, string error) => _unreadable[name] = error;

    private bool IsWanted(string name) =>
        ResourceName.IsValid(name) && name.StartsWith(_prefix, StringComparison.Ordinal) && ResourceName.Order.Compare(name, _after) > 0;
}
