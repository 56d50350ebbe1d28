using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Node.Tests.Durability;

/// <summary>A node that is killed again and again while clients write. With LOCKSERVICE_LONG=1 it is killed 200 times.</summary>
public sealed class NodeKillTests(ITestOutputHelper output) : IDisposable
{
    private const int Writers = 4;

    /// <summary>Before a kill all writers together have as many transactions acknowledged as a number below this.</summary>
    private const int MostTransactions = 4_000;

    private static readonly int s_kills = Environment.GetEnvironmentVariable("LOCKSERVICE_LONG") == "1" ? 200 : 10;

    private readonly string _directory = Directory.CreateTempSubdirectory("lockservice-node-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Whatever_was_acknowledged_is_there_after_a_kill_and_what_had_ended_is_not()
    {
        int port = FreePort.Next();
        var random = new Random(Seeds.Draw(output.WriteLine));
        NumberedWriter[] writers = [.. Enumerable.Range(0, Writers).Select(i => new NumberedWriter($"/writer-{i}", port))];
        long highestZxid = 0;
        for (int kill = 0; kill <= s_kills; kill++)
        {
            using var process = new NodeProcess(_directory, port);
            if (kill % 5 == 4)
            {
                // This one is killed while it starts.
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(600)), TimeProvider.System);
                continue;
            }

            await process.ServesAsync();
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
