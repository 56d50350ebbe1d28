namespace LockService.Store.Pages;

/// <summary>
/// The part of a document that says how one of its lists is stored. A list that has always been short has no index.
/// </summary>
/// <remarks>
/// <para>
/// Every change rewrites a document's znode, so a long list in it would make each change cost as much as the whole list. Such a list is
/// stored like a log instead. New entries stay in the document (they are <em>inline</em>) until they fill a <em>page</em>: an immutable
/// child znode with a name that is never reused. Removing an entry sets a bit in this index, and a page is deleted with its last entry.
/// Changing an entry removes it and adds it again. Each entry is stored with a number that orders the list, its <em>position</em>.
/// </para>
/// <para>
/// Invariant: a page exists exactly as long as the index names it. Both change in one transaction, so the document's version check covers
/// the whole list.
/// </para>
/// </remarks>
internal abstract record PageIndex : StoredRecord
{
    /// <summary>The most entries that a page can have, with one bit for each in a positive 64-bit number.</summary>
    internal const int MaxEntries = 62;

    /// <summary>The value in <see cref="Runs"/> for a page that has no entry left, and is yet to be deleted.</summary>
    internal const long AllRemoved = -1;

    /// <summary>A random id, so that a re-created document does not reuse page names.</summary>
    public required string Id { get; init; }

    /// <summary>The number of the next page.</summary>
    public long Next { get; init; }

    /// <summary>
    /// The pages, as runs of <c>[first number, count, bit mask of the entries removed from each]</c>. A list that changes only at its ends
    /// needs two runs, however long it is.
    /// </summary>
    public required long[][] Runs { get; init; }

    /// <summary>The positions of the inline entries.</summary>
    public required long[] Positions { get; init; }

    /// <summary>Whether more pages have become empty than one write may delete.</summary>
    internal bool HasEmptyPages => Array.Exists(Runs, static run => run[2] == AllRemoved);

    /// <summary>False if another program has damaged the index.</summary>
    internal bool IsWellFormed => Positions is not null && Runs?.All(static run => run is [_, > 0 and <= ushort.MaxValue, _]) == true;

    internal IEnumerable<(PageName Name, long Removed)> ListPages()
    {
        foreach (long[] run in Runs)
        {
            for (long number = run[0]; number < run[0] + run[1]; number++)
            {
                yield return (new PageName(Id, number), run[2]);
            }
        }
    }

    internal static long[][] ToRuns(IEnumerable<(long Number, long Removed)> pages)
    {
        List<long[]> runs = [];
        foreach ((long number, long removed) in pages)
        {
            if (runs is [.., var last] && last[0] + last[1] == number && last[2] == removed)
            {
                last[1]++;
            }
            else
            {
                runs.Add([number, 1, removed]);
            }
        }

        return [.. runs];
    }
}

/// <summary>A <see cref="PageIndex"/> together with the entries that it describes, once the pages have been read. Immutable.</summary>
/// <remarks>Only <see cref="PagedList{T}"/> creates and interprets it.</remarks>
internal sealed record PageIndex<T> : PageIndex
    where T : class
{
    /// <summary>The entries of each page in the order of the pages' numbers, including removed entries.</summary>
    internal PageEntry<T>[][] Pages { get; init; } = [];

    /// <summary>The whole list; null until the pages have been read.</summary>
    internal PageEntry<T>[]? Entries { get; init; }

    /// <summary>The entries to store in the document itself; null until the pages have been read.</summary>
    internal T[]? Inline { get; init; }
}

/// <summary>An entry of a list, and where it is stored.</summary>
/// <param name="Item">The entry.</param>
/// <param name="Position">Orders the list.</param>
/// <param name="Page">The number of its page; null if it is inline.</param>
/// <param name="Bit">Its bit in that page's mask.</param>
internal sealed record PageEntry<T>(T Item, long Position, long? Page = null, long Bit = 0);
