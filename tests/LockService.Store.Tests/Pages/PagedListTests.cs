using System.Text.Json;
using System.Text.Json.Serialization;
using LockService.Store.Commit;
using LockService.Store.Pages;
using Xunit;

namespace LockService.Store.Tests.Pages;

/// <summary>Tests how <see cref="PagedList{T}"/> divides a changing list into pages.</summary>
public sealed class PagedListTests
{
    private const int PageEntries = 8;

    private readonly PagedList<string> _list = new(PagedListJson.Default.StoredPageString, _ => 400);
    private readonly Dictionary<string, byte[]> _znodes = [];
    private PageIndex<string>? _index;

    [Fact]
    public void List_reads_back_unchanged_after_any_insertion_removal_replacement_or_move()
    {
        var random = new Random(1);
        List<string> items = [.. Enumerable.Range(0, 50).Select(i => $"first-{i}")];
        for (int i = 0; i < 500; i++)
        {
            int index = random.Next(items.Count);
            string removed = items[index];
            items.RemoveAt(index);
            int[] targets = [index, items.Count, random.Next(items.Count)];
            items.Insert(targets[random.Next(3)], random.Next(4) == 0 ? removed : $"{i}");

            items = WriteAndRead(items);
        }

        WriteAndRead([]);
        Assert.Empty(_znodes);
    }

    [Fact]
    public void Insertions_at_one_place_keep_the_order_and_do_not_rewrite_the_rest_of_the_list()
    {
        List<string> items = WriteAndRead([.. Enumerable.Range(0, 400).Select(i => $"first-{i}")]);
        string[] rest = [.. _znodes.Keys.Skip(2)];
        for (int i = 0; i < 60; i++)
        {
            items.Insert(3, $"{i}");
            items = WriteAndRead(items);
        }

        Assert.Empty(rest.Except(_znodes.Keys));
    }

    [Fact]
    public void Few_old_entries_do_not_keep_many_pages_alive()
    {
        List<string> items = [];
        for (int i = 0; i < 100; i++)
        {
            items = WriteAndRead([.. items, .. Enumerable.Range(0, PageEntries).Select(slot => $"{i}-{slot}")]);
            items = WriteAndRead(items[..(i + 1)]);
        }

        Assert.InRange(_znodes.Count, 1, (2 * items.Count / PageEntries) + 2);
    }

    /// <summary>Stores the list, and reads it as another instance would.</summary>
    private List<string> WriteAndRead(List<string> items)
    {
        PageIndex<string> next = _list.Arrange(_index, [.. items], PageEntries)!;
        var write = new AtomicWrite("");
        _list.AddChangeTo(write, "", _index, next);
        Assert.All(write.Operations, operation =>
            Assert.True(
                operation is WriteOperation.Create create
                    ? _znodes.TryAdd(create.Path, create.Data.ToArray())
                    : _znodes.Remove(operation.Path)
            )
        );

        var json = PagedListJson.Default.PageIndexString;
        PageIndex<string> stored = JsonSerializer.Deserialize(JsonSerializer.Serialize(next, json), json)!;
        var pages = stored.ListPages().ToDictionary(page => page.Name, page => new PageData(_znodes[page.Name.PathIn("")]));
        (string[] read, _index) = _list.Load(stored, next.Inline!, pages)!.Value;
        Assert.Equal(items, read);
        Assert.Equal(_znodes.Count, pages.Count);
        return [.. read];
    }
}

[JsonSerializable(typeof(StoredPage<string>))]
[JsonSerializable(typeof(PageIndex<string>))]
internal sealed partial class PagedListJson : JsonSerializerContext;
