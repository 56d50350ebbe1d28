using System.Diagnostics;
using LockService.Node.Storage;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Node.Tests.Storage;

public sealed class MapCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int Kills = 8;

    /// <summary>Some of the kills come while the journal is folded, or while SQLite takes its log over into the file.</summary>
    private const int MostBatches = 150;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-map-").FullName;

    [Fact]
    public async Task What_was_acknowledged_survives_kills_and_batches_are_whole()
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

            using DurableMap map = DurableMap.Open(_directory, long.MaxValue);
            last = NumberedBatches.Verify(map);
            Assert.InRange(last, acknowledged, acknowledged + 1);
        }
    }

    [Fact]
    public async Task Another_process_is_refused()
    {
        using var process = new MapProcess(_directory);
        Assert.Equal(1, await process.ReadAsync());
        Assert.Contains(
            "in use",
            Assert.Throws<IOException>(() => DurableMap.Open(_directory, long.MaxValue)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_full_disk_refuses_what_grows_and_has_room_for_removals()
    {
        // Only this process sees the small disk, so that nobody needs to be root.
        const string script = "mount -t tmpfs -o size=40m tmpfs \"$1\" && exec dotnet \"$0\" full-disk \"$1\"";
        string[] arguments = ["--map-root-user", "--mount", "sh", "-c", script, typeof(MapProcess).Assembly.Location, _directory];
        using Process process = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardError = true })!;
        string errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(errors.Length == 0, errors);
        Assert.Equal(0, process.ExitCode);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
