using LockService.Testing;
using Xunit;

namespace LockService.EmbeddedStore.Tests.Storage;

/// <summary>Kills the store's process repeatedly while clients write to it.</summary>
public sealed class StoreKillTests(ITestOutputHelper output) : IDisposable
{
    private const int Writers = 4;

    /// <summary>Each kill happens after a random number of acknowledged transactions below this limit.</summary>
    private const int MostTransactions = 4_000;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-store-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    [Trait("Category", "Integration")]
    public Task Acknowledged_writes_survive_kills_and_closed_sessions_stay_closed() => KillAsync(kills: 10);

    [Fact]
    [Trait("Category", "Long")]
    public Task Acknowledged_writes_survive_200_kills() => KillAsync(kills: 200);

    private async Task KillAsync(int kills)
    {
        int port = FreePort.Next();
        var random = new Random(Seeds.Draw(output.WriteLine));
        NumberedWriter[] writers = [.. Enumerable.Range(0, Writers).Select(i => new NumberedWriter($"/writer-{i}", port))];
        long highestZxid = 0;
        for (int kill = 0; kill <= kills; kill++)
        {
            using var process = new StoreProcess(_directory, port);
            if (kill % 5 == 4)
            {
                // Every fifth process is killed during start-up.
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(600)), TimeProvider.System);
                continue;
            }

            await process.WaitUntilServingAsync();
            foreach (NumberedWriter writer in writers)
            {
                writer.Resume(highestZxid);
            }

            int left = random.Next(1, MostTransactions);
            await Task.WhenAll(
                writers.Select(writer =>
                    Task.Run(() =>
                        writer.Write(() =>
                        {
                            if (Interlocked.Decrement(ref left) == 0)
                            {
                                process.Kill();
                            }
                        })
                    )
                )
            );
            highestZxid = writers.Max(writer => writer.LastZxid);
        }
    }
}
