using System.Text;
using LockService.EmbeddedStore.Storage;
using Microsoft.Data.Sqlite;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

public sealed class DurableMapTests : IDisposable
{
    /// <summary>A value of this size triggers a compaction, which moves all values from the map's journal to its record table.</summary>
    private const int Large = 2 << 20;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-map-").FullName;

    [Fact]
    public void Values_survive_a_restart_and_load_in_key_order()
    {
        Commit(new Batch().Put(2, "b").Put(1, "a").Put(long.MaxValue, "").Put(-1, "negative"));
        Assert.Equal("-1=negative 1=a 2=b 9223372036854775807=", Read());
    }

    [Fact]
    public void Last_write_to_a_key_wins()
    {
        Commit(new Batch().Put(1, "a").Put(1, "b"), new Batch().Put(2, "c").Put(1, "d"), new Batch().Remove(2).Put(2, "e"));
        Assert.Equal("1=d 2=e", Read());
    }

    [Fact]
    public void Deleted_keys_are_absent_after_a_restart()
    {
        Commit(new Batch().Put(1, "a").Put(2, "b").Put(3, "c"), new Batch().Remove(2).Remove(4), new Batch().Put(3, "d").Remove(3));
        Assert.Equal("1=a", Read());
    }

    [Fact]
    public void Journal_entries_override_compacted_records()
    {
        Commit(
            new Batch().Put(10, "a").Put(20, "b").Put(30, "c").Put(40, "d").Put(50, new byte[Large]),
            new Batch().Put(5, "new").Remove(10).Put(20, "later").Put(25, "new").Remove(40).Put(50, "small").Put(60, "new")
        );
        Assert.Equal("5=new 20=later 25=new 30=c 50=small 60=new", Read());
    }

    [Fact]
    public void Deleted_keys_stay_deleted_after_a_compaction()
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
    public void Malformed_batch_is_rejected_and_changes_nothing()
    {
        using DurableMap map = Open();
        map.Commit(new Batch().Put(1, "a").Bytes);
        byte[] cut = new Batch().Put(1, "b").Put(2, "c").Bytes[..^1].ToArray();
        Assert.Throws<ArgumentException>(() => map.Commit(cut));
        Assert.Throws<ArgumentException>(() => map.Commit(cut.AsSpan(0, 5)));
        map.Dispose();
        Assert.Equal("1=a", Read());
    }

    [Fact]
    public void Map_that_is_already_open_cannot_be_opened_again()
    {
        using DurableMap map = Open();
        Assert.Contains("in use", Assert.Throws<IOException>(Open).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Database_with_another_format_version_is_rejected()
    {
        Commit(new Batch().Put(1, "a"));
        using (var connection = new SqliteConnection($"Data Source={Path.Combine(_directory, "map.db")};Pooling=False"))
        {
            connection.Open();
            connection.Execute("PRAGMA user_version = 3");
        }

        Assert.Contains("version 3", Assert.Throws<InvalidDataException>(Open).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Open_finishes_creating_a_store_that_has_a_control_file_but_no_database_schema(bool hasEmptyDatabase)
    {
        var directory = new DataDirectory(_directory);
        directory.ReadOrCreateControlFile();
        if (hasEmptyDatabase)
        {
            File.WriteAllBytes(directory.Database, []);
        }

        Commit(new Batch().Put(1, "a"));
        Assert.Equal("1=a", Read());
    }

    [Fact]
    public void Map_is_full_beyond_its_size_limit_until_values_are_deleted()
    {
        using DurableMap map = Open();
        map.LimitSize(4 << 20);
        int last = 0;
        while (!map.IsFull && last < 100)
        {
            map.Commit(new Batch().Put(++last, Block(0)).Bytes);
        }

        Assert.InRange(last, 25, 45);
        map.RefreshDiskState();
        Assert.True(map.IsFull);

        for (int key = 1; key < last; key++)
        {
            map.Commit(new Batch().Remove(key).Bytes);
        }

        map.RefreshDiskState();
        Assert.False(map.IsFull);
        map.Dispose();
        Assert.Equal(last, Assert.Single(TestMap.Read(_directory)).Key);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(1_000, true)]
    public void Small_journal_needs_compaction_only_if_its_keys_are_scattered_over_many_pages(int keyDistance, bool expected)
    {
        var directory = new DataDirectory(_directory);
        using var database = new MapDatabase(directory, directory.ReadOrCreateControlFile());
        var batch = new Batch();
        for (int i = 0; i < 500; i++)
        {
            batch.Put(i * keyDistance, "value");
        }

        database.Append(batch.Bytes);

        Assert.Equal(expected, database.NeedsCompaction);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static byte[] Block(byte content)
    {
        byte[] block = new byte[100_000];
        block.AsSpan().Fill(content);
        return block;
    }

    private DurableMap Open() => TestMap.Open(_directory);

    private void Commit(params Batch[] batches)
    {
        using DurableMap map = Open();
        foreach (Batch batch in batches)
        {
            map.Commit(batch.Bytes);
        }
    }

    private string Read() => string.Join(' ', TestMap.Read(_directory).Select(pair => $"{pair.Key}={Encoding.UTF8.GetString(pair.Value)}"));
}
