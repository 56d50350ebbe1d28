using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization.Metadata;
using LockService.Store.Commit;

namespace LockService.Store.Pages;

/// <summary>
/// Translates between one kind of list, which decisions see as a plain array, and its pages (see <see cref="PageIndex"/>). It does no I/O
/// and has no state.
/// </summary>
/// <remarks>
/// A write stores only the entries that are new objects (<see cref="ListChanges"/>), so a decision must not copy the unchanged ones.
/// </remarks>
/// <param name="json">The format of a page.</param>
/// <param name="sizeOf">Estimates the stored size of an entry in bytes.</param>
internal sealed class PagedList<T>(JsonTypeInfo<StoredPage<T>> json, Func<T, int> sizeOf)
    where T : class
{
    /// <summary>The size at which entries fill a page. On average, half as much is inline and is rewritten with every change.</summary>
    private const int PageBytes = 6 * 1024;

    /// <summary>The distance between the positions of appended entries, which leaves gaps for insertions.</summary>
    private const long Spacing = 1_000_000;

    /// <summary>Whether an entry may be moved into a page. False for an entry that the commit will still change.</summary>
    internal Func<T, bool> IsFinal { get; init; } = static _ => true;

    /// <summary>
    /// Whether it is safe to continue without the entries of a lost page. If not, such a loss makes the document unreadable.
    /// </summary>
    internal bool MayLoseEntries { get; init; }

    /// <summary>The most pages that one write deletes. The owner must write again while <see cref="PageIndex.HasEmptyPages"/>.</summary>
    private const int MaxDeletions = 64;

    /// <summary>Assembles the whole list from its inline entries and its pages.</summary>
    /// <param name="stored">The index as it was parsed, or null if the list has none.</param>
    /// <param name="inline">The entries in the document.</param>
    /// <param name="read">The pages. A page that the index names is absent only if it is lost.</param>
    /// <returns>Null if the list is unreadable.</returns>
    internal (T[] Items, PageIndex<T>? Index)? Load(PageIndex<T>? stored, T[] inline, IReadOnlyDictionary<PageName, PageData> read)
    {
        if (stored is null)
        {
            return (inline, null);
        }

        if (stored.Positions.Length != inline.Length)
        {
            return null;
        }

        List<PageEntry<T>[]> pages = [];
        List<PageEntry<T>> listed = [];
        foreach ((PageName name, long removed) in stored.ListPages())
        {
            if (!read.TryGetValue(name, out PageData? data) && (MayLoseEntries || removed == PageIndex.AllRemoved))
            {
                continue;
            }

            if (data is null)
            {
                return null;
            }

            data.Parsed ??= Parse(name, data);
            if (data.Parsed is not PageEntry<T>[] page)
            {
                return null;
            }

            pages.Add(page);
            listed.AddRange(removed == 0 ? page : Array.FindAll(page, entry => (removed & entry.Bit) == 0));
        }

        PageEntry<T>[] entries = [.. listed, .. inline.Zip(stored.Positions, (item, position) => new PageEntry<T>(item, position))];
        Array.Sort(Array.ConvertAll(entries, static entry => entry.Position), entries);
        return (ItemsOf(entries), stored with { Pages = [.. pages], Entries = entries, Inline = inline });
    }

    /// <summary>Decides how to store the next state of a list.</summary>
    /// <param name="before">The index of the previous state, or null.</param>
    /// <param name="items">The whole list.</param>
    /// <param name="pageEntries">See <see cref="CoordinationOptions.PageEntries"/>.</param>
    internal PageIndex<T>? Arrange(PageIndex<T>? before, T[] items, int pageEntries)
    {
        if (before is null && !FillsPage(items.Length, items.Sum(sizeOf), pageEntries))
        {
            return null;
        }

        before ??= new PageIndex<T>
        {
            Id = RandomSource.Hex(16),
            Runs = [],
            Positions = [],
            Entries = [],
        };
        Invariant.Check(before.Entries is not null, "A list is changed only after its pages have been read.");
        PageEntry<T>[] entries = AssignPositions(before.Entries!, items);
        Compact(entries, before.Pages, pageEntries);
        List<PageEntry<T>[]> created = FillPages(entries, before.Next, pageEntries);
        Dictionary<long, long> live = LiveMasks(entries);
        HashSet<long> deleted = [.. before.Pages.Select(NumberOf).Where(number => !live.ContainsKey(number)).Take(MaxDeletions)];
        PageEntry<T>[][] pages = [.. before.Pages.Where(page => !deleted.Contains(NumberOf(page))), .. created];
        PageEntry<T>[] inline = Array.FindAll(entries, static entry => entry.Page is null);
        return before with
        {
            Next = before.Next + created.Count,
            Runs = PageIndex.ToRuns(pages.Select(page => (NumberOf(page), RemovedFrom(page)))),
            Positions = Array.ConvertAll(inline, static entry => entry.Position),
            Pages = pages,
            Entries = entries,
            Inline = ItemsOf(inline),
        };

        long RemovedFrom(PageEntry<T>[] page) =>
            live.TryGetValue(NumberOf(page), out long mask) ? ((1L << page.Length) - 1) & ~mask : PageIndex.AllRemoved;
    }

    /// <summary>Adds the deletion and creation of pages to the write that replaces one index with the other.</summary>
    internal void AddChangeTo(AtomicWrite write, string document, PageIndex<T>? before, PageIndex<T>? after)
    {
        if (ReferenceEquals(before, after))
        {
            return;
        }

        (List<PageEntry<T>[]> deleted, List<PageEntry<T>[]> created) = ListChanges.Between(before?.Pages ?? [], after?.Pages ?? []);
        foreach (PageEntry<T>[] page in deleted)
        {
            write.Delete(new PageName(before!.Id, NumberOf(page)).PathIn(document), -1);
        }

        foreach (PageEntry<T>[] page in created)
        {
            var content = new StoredPage<T>(Array.ConvertAll(page, static entry => entry.Position), ItemsOf(page));
            write.CreateReplaySafe(new PageName(after!.Id, NumberOf(page)).PathIn(document), StoredJson.Serialize(content, json));
        }
    }

    /// <summary>A page has at least two entries, so a list that never has more than one can be read without pages.</summary>
    private static bool FillsPage(int count, int bytes, int pageEntries) => count >= 2 && (count >= pageEntries || bytes >= PageBytes);

    /// <summary>
    /// Keeps the unchanged entries where they are. Each run of new entries is inline, and is spread over the gap between them.
    /// </summary>
    private static PageEntry<T>[] AssignPositions(PageEntry<T>[] before, T[] items)
    {
        int[] origins = ListChanges.Match(ItemsOf(before), items);
        var entries = new PageEntry<T>[items.Length];
        for (int i = 0; i < items.Length; )
        {
            if (origins[i] >= 0)
            {
                entries[i] = before[origins[i]];
                i++;
                continue;
            }

            // If the gap is used up, the run takes in the entries behind it, until it has a gap that will last for further insertions.
            int end = NextKept(i);
            for (int minStep = 1; StepOf(i, end) < minStep; minStep = end - i)
            {
                end = NextKept(end + 1);
            }

            long step = StepOf(i, end);
            long position = i > 0 ? entries[i - 1].Position + step : (before.FirstOrDefault()?.Position ?? 0) - (end * step);
            for (; i < end; i++, position += step)
            {
                entries[i] = new PageEntry<T>(items[i], position);
            }
        }

        return entries;

        int NextKept(int from) => from + origins.Skip(from).TakeWhile(static origin => origin < 0).Count();

        long StepOf(int start, int end) =>
            start == 0 || end == items.Length ? Spacing : (before[origins[end]].Position - entries[start - 1].Position) / (end - start + 1);
    }

    /// <summary>
    /// A few old entries could keep many pages alive. So once the pages are less than half full, this makes the entries of the emptiest
    /// pages inline again. It moves about a page more than the write stores anyway, which outpaces the waste and keeps the write small.
    /// </summary>
    private void Compact(PageEntry<T>[] entries, PageEntry<T>[][] pages, int pageEntries)
    {
        if (pages.Sum(static page => page.Length) <= (2 * entries.Length) + pageEntries)
        {
            return;
        }

        int budget = PageBytes + entries.Where(entry => entry.Page is null).Sum(entry => sizeOf(entry.Item));
        Dictionary<long, long> live = LiveMasks(entries);
        HashSet<long?> dissolved = [];
        foreach (PageEntry<T>[] page in pages.Where(page => FillOf(page) is > 0 and <= 0.5).OrderBy(FillOf).TakeWhile(_ => budget > 0))
        {
            dissolved.Add(NumberOf(page));
            budget -= page.Where(entry => (live[NumberOf(page)] & entry.Bit) != 0).Sum(entry => sizeOf(entry.Item));
        }

        for (int i = 0; i < entries.Length; i++)
        {
            if (dissolved.Contains(entries[i].Page))
            {
                entries[i] = entries[i] with { Page = null };
            }
        }

        double FillOf(PageEntry<T>[] page) => (double)BitOperations.PopCount((ulong)live.GetValueOrDefault(NumberOf(page))) / page.Length;
    }

    /// <summary>Moves inline entries into as many new pages as they fill, and returns those pages.</summary>
    private List<PageEntry<T>[]> FillPages(PageEntry<T>[] entries, long firstNumber, int pageEntries)
    {
        List<PageEntry<T>[]> created = [];
        List<int> collected = [];
        int bytes = 0;
        for (int i = 0; i < entries.Length; i++)
        {
            if (entries[i].Page is not null || !IsFinal(entries[i].Item))
            {
                continue;
            }

            collected.Add(i);
            bytes += sizeOf(entries[i].Item);
            if (FillsPage(collected.Count, bytes, pageEntries))
            {
                foreach ((int slot, int index) in collected.Index())
                {
                    entries[index] = entries[index] with { Page = firstNumber + created.Count, Bit = 1L << slot };
                }

                created.Add([.. collected.Select(index => entries[index])]);
                (collected, bytes) = ([], 0);
            }
        }

        return created;
    }

    /// <summary>The bits of the given entries, by the numbers of their pages.</summary>
    private static Dictionary<long, long> LiveMasks(PageEntry<T>[] entries)
    {
        Dictionary<long, long> masks = [];
        foreach (PageEntry<T> entry in entries)
        {
            if (entry.Page is { } page)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(masks, page, out _) |= entry.Bit;
            }
        }

        return masks;
    }

    private PageEntry<T>[]? Parse(PageName name, PageData data) =>
        StoredJson.Parse(data.Bytes, json) is { Items.Length: > 0, Positions: not null } page && page.Items.Length == page.Positions.Length
            ? [.. page.Items.Select((item, slot) => new PageEntry<T>(item, page.Positions[slot], name.Number, 1L << slot))]
            : null;

    private static long NumberOf(PageEntry<T>[] page) => page[0].Page!.Value;

    private static T[] ItemsOf(PageEntry<T>[] entries) => Array.ConvertAll(entries, static entry => entry.Item);
}
