using LockService.Testing;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>What the session's thread puts into a persistent watch, and what its reader gets, who takes it out at the same time.</summary>
public sealed class PersistentWatchStreamTests
{
    /// <summary>At 500 points of the reader's awakening, ten times each, or a hundred times with LOCKSERVICE_LONG=1.</summary>
    private static readonly int s_rounds = Environment.GetEnvironmentVariable("LOCKSERVICE_LONG") == "1" ? 50_000 : 5_000;

    [Fact]
    public async Task A_gap_is_reported_also_when_the_reader_empties_the_full_buffer_at_that_moment()
    {
        using var watch = new PersistentWatch("/n", WatchScope.Node, 1, new Chroot(""), (_, _) => Task.CompletedTask);
        int gaps = 0;
        Task reading = Task.Run(async () =>
        {
            await foreach (WatchEvent next in watch)
            {
                if (next.Type == WatchEventType.Gap)
                {
                    Interlocked.Increment(ref gaps);
                }
            }
        });

        for (int round = 0; round < s_rounds; round++)
        {
            watch.Report(WatchEventType.NodeDataChanged, "/n");
            // The reader takes some time to wake up, and is to meet the next report at every point of it.
            Thread.SpinWait(round % 500);
            watch.ReportGap();
            if (!SpinWait.SpinUntil(() => Volatile.Read(ref gaps) > round, Eventually.DefaultDeadline))
            {
                Assert.Fail($"The gap of round {round} was never reported.");
            }
        }

        watch.Dispose();
        await Eventually.CompletesAsync("the stream ends", reading);
        Assert.Equal(s_rounds, gaps);
    }
}
