using System.Text;
using LockService.Node.Storage;
using Xunit;

namespace LockService.Node.Tests.Storage;

public sealed class DurableMapTests : IDisposable
{
    /// <summary>More than a journal holds, so that it is folded.</summary>
    private const int Large = 2 << 20;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-map-").FullName;

    [Fact]
    public void A_value_is_there_after_a_restart()
    {
        Commit(new Batch().Put(2, "b").Put(1, "a").Put(long.MaxValue, "").Put(-1, "negative"));
        Assert.Equal("-1=negative 1=a 2=b 9223372036854775807=", Read());
    }

    [Fact]
    public void The_last_value_of_a_key_counts()
    {
        Commit(new Batch().Put(1, "a").Put(1, "b"), new Batch().Put(2, "c").Put(1, "d"), new Batch().Remove(2).Put(2, "e"));
        Assert.Equal("1=d 2=e", Read());
    }

    [Fact]
    public void What_was_removed_is_gone()
    {
        Commit(new Batch().Put(1, "a").Put(2, "b").Put(3, "c"), new Batch().Remove(2).Remove(4), new Batch().Put(3, "d").Remove(3));
        Assert.Equal("1=a", Read());
    }

    [Fact]
    public void What_came_after_a_fold_counts_more_than_what_came_before()
    {
        Commit(
            new Batch().Put(10, "a").Put(20, "b").Put(30, "c").Put(40, "d").Put(50, new byte[Large]),
            new Batch().Put(5, "new").Remove(10).Put(20, "later").Put(25, "new").Remove(40).Put(50, "small").Put(60, "new")
        );
        Assert.Equal("5=new 20=later 25=new 30=c 50=small 60=new", Read());
    }

    [Fact]
    public void A_removal_outlives_the_next_fold()
    {
        Commit(
            new Batch().Put(10, "a").Put(20, "b").Put(30, new byte[Large]),
            new Batch().Remove(10).Remove(30),
            new Batch().Put(15, "c").Put(40, new byte[Large]),
            new Batch().Remove(40)
        );
        Assert.Equal("15=c 20=b", Read());
    }

    [Fact]
    public void Bytes_that_are_no_entry_are_refused()
    {
        using DurableMap map = Open();
        map.Commit(new Batch().Put(1, "a").Entry);
        byte[] cut = new Batch().Put(1, "b").Put(2, "c").Entry[..^1].ToArray();
        Assert.Throws<ArgumentException>(() => map.Commit(cut));
        Assert.Throws<ArgumentException>(() => map.Commit(cut.AsSpan(0, 5)));
        map.Dispose();
        Assert.Equal("1=a", Read());
    }

    [Fact]
    public void A_map_that_is_open_cannot_be_opened_again()
    {
        using DurableMap map = Open();
        Assert.Contains("in use", Assert.Throws<IOException>(Open).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_later_version_is_refused()
    {
        using (var file = new SqliteFile(Path.Combine(_directory, "map.db")))
        {
            file.Execute("PRAGMA user_version = 2");
        }

        Assert.Contains("version 2", Assert.Throws<InvalidDataException>(Open).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_file_is_refused()
    {
        File.WriteAllText(Path.Combine(_directory, "map.db"), new string('x', 10_000));
        Assert.Throws<InvalidDataException>(Open);
    }

    [Fact]
    public void A_full_map_refuses_what_makes_it_grow_until_there_is_room()
    {
        using DurableMap map = Open(maxBytes: 32 << 20);
        int last = Fill(map);
        Assert.InRange(map.Size, 25 << 20, 35 << 20);

        // As a lock is released and renewed: one record goes, another keeps its size.
        map.Commit(new Batch().Remove(last).Put(last - 1, Block(1)).Entry);
        Assert.Throws<StoreFullException>(() =>
            map.Commit(new Batch().Put(last, Block(1)).Put(last + 1, Block(1)).Put(last + 2, Block(1)).Entry)
        );
        for (int key = 1; key <= last / 2; key++)
        {
            map.Commit(new Batch().Remove(key).Entry);
        }

        map.Commit(new Batch().Put(last + 1, Block(2)).Entry);
        map.Dispose();
        using DurableMap again = Open();
        Assert.Equal([.. Enumerable.Range((last / 2) + 1, last - 1 - (last / 2)), last + 1], again.ReadAll().Select(pair => (int)pair.Key));
    }

    [Fact]
    public async Task A_copy_is_whole_although_batches_are_committed_meanwhile()
    {
        string target = Path.Combine(_directory, "copy");
        int before = 0;
        using (DurableMap map = Open())
        {
            while (before < 300)
            {
                NumberedBatches.Commit(map, ++before);
            }

            Task copying = Task.Run(() => map.CopyTo(target));
            int last = before;
            while (!copying.IsCompleted)
            {
                NumberedBatches.Commit(map, ++last);
            }

            await copying;
            Assert.Throws<IOException>(() => map.CopyTo(target));
        }

        Assert.Equal(["map.db"], Directory.GetFiles(target).Select(Path.GetFileName));
        using DurableMap copy = DurableMap.Open(target, long.MaxValue);
        Assert.InRange(NumberedBatches.Verify(copy), before, int.MaxValue);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    /// <summary>Creates blocks until the map is full; the key of the last one.</summary>
    private static int Fill(DurableMap map)
    {
        for (int key = 1; ; key++)
        {
            try
            {
                map.Commit(new Batch().Put(key, Block(0)).Entry);
            }
            catch (StoreFullException)
            {
                return key - 1;
            }
        }
    }

    private static byte[] Block(byte content)
    {
        byte[] block = new byte[100_000];
        block.AsSpan().Fill(content);
        return block;
    }

    private DurableMap Open() => Open(long.MaxValue);

    private DurableMap Open(long maxBytes) => DurableMap.Open(_directory, maxBytes);

    private void Commit(params Batch[] batches)
    {
        using DurableMap map = Open();
        foreach (Batch batch in batches)
        {
            map.Commit(batch.Entry);
        }
    }

    private string Read()
    {
        using DurableMap map = Open();
        return string.Join(' ', map.ReadAll().Select(pair => $"{pair.Key}={Encoding.UTF8.GetString(pair.Value)}"));
    }
}
