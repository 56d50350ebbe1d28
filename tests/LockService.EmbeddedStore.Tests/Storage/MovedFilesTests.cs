using LockService.EmbeddedStore.Storage;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>
/// Tests how <see cref="DurableMap"/> and <see cref="ServerLoop"/> react when the files of a running store disappear, which Windows prevents.
/// </summary>
[Trait("Category", "Integration")]
public sealed class MovedFilesTests : IDisposable
{
    private readonly string _parent = Directory.CreateTempSubdirectory("lockservice-moved-").FullName;

    private string Data => Path.Combine(_parent, "data");

    public void Dispose() => Directory.Delete(_parent, recursive: true);

    [Theory]
    [InlineData("*")]
    [InlineData("map.*")]
    [InlineData("map.db")]
    [InlineData("map.control")]
    public void Moved_files_are_noticed_and_a_restart_does_not_create_an_empty_store(string pattern)
    {
        using (DurableMap map = TestMap.Open(Data))
        {
            map.Commit(new Batch().Put(1, "a").Bytes);
            foreach (string file in Directory.GetFiles(Data, pattern))
            {
                File.Move(file, Path.Combine(_parent, Path.GetFileName(file)));
            }

            Assert.False(File.Exists(Assert.Throws<StoreDamagedException>(map.RefreshDiskState).FilePath));
        }

        Assert.Throws<StoreDamagedException>(() => TestMap.Read(Data));
    }

    [Fact]
    public void Deleted_write_ahead_log_is_noticed_and_its_commits_are_saved()
    {
        using (DurableMap map = TestMap.Open(Data))
        {
            map.Commit(new Batch().Put(1, "a").Bytes);
            File.Delete(Path.Combine(Data, "map.db-wal"));

            Assert.Throws<StoreDamagedException>(map.RefreshDiskState);
        }

        Assert.Single(TestMap.Read(Data));
    }

    [Fact]
    public async Task Reload_does_not_replace_a_moved_directory_with_an_empty_store()
    {
        var log = new FakeLogger<EmbeddedServer>();
        using var server = new EmbeddedServer(new() { Directory = Data }, TimeProvider.System, log);

        Directory.Move(Data, Path.Combine(_parent, "moved"));

        await Eventually.TrueAsync("the store has tried to reload", () => Directory.Exists(Data) || CountFailures() > 1);
        Assert.False(Directory.Exists(Data));

        int CountFailures() => log.Collector.GetSnapshot().Count(entry => entry.Message.Contains("reloading", StringComparison.Ordinal));
    }
}
