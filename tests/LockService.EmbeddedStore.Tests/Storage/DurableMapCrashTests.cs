using LockService.Testing;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

public sealed class DurableMapCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int Kills = 8;

    /// <summary>
    /// The upper limit for the random number of batches before each kill. It is large enough that some kills happen during a compaction or
    /// a checkpoint.
    /// </summary>
    private const int MostBatches = 150;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-map-").FullName;

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Committed_batches_survive_kills_and_are_atomic()
    {
        var random = new Random(Seeds.Draw(output.WriteLine));
        int last = 0;
        for (int kill = 0; kill < Kills; kill++)
        {
            int acknowledged = last;
            using (var process = new MapProcess(_directory))
            {
                int end = last + random.Next(1, MostBatches);
                while (await process.ReadAsync() is { } number)
                {
                    acknowledged = number;
                    if (number == end)
                    {
                        process.Kill();
                    }
                }
            }

            last = NumberedBatches.Verify(TestMap.Read(_directory));
            Assert.InRange(last, acknowledged, acknowledged + 1);
        }
    }

    [Fact]
    public async Task Map_that_another_process_has_open_cannot_be_opened()
    {
        using var process = new MapProcess(_directory);
        Assert.Equal(1, await process.ReadAsync());
        Assert.Contains("in use", Assert.Throws<IOException>(() => TestMap.Open(_directory)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Deletions_and_overwrites_succeed_on_a_full_disk_even_after_a_restart() =>
        Assert.Equal(("", 0), await SmallDisk.RunAsync("dotnet", typeof(MapProcess).Assembly.Location, "full-disk"));

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
