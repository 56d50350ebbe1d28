using LockService.Testing;
using LockService.ZooKeeper.Protocol;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>The race between the session thread, which writes a persistent watch's events, and the consumer that reads them.</summary>
public sealed class PersistentWatchStreamTests
{
    [Fact]
    public Task Gap_is_not_lost_when_the_consumer_drains_the_full_buffer_concurrently() => RaceAsync(rounds: 5_000);

    [Fact]
    [Trait("Category", "Long")]
    public Task Gap_is_not_lost_in_50000_races_with_the_consumer() => RaceAsync(rounds: 50_000);

    private static async Task RaceAsync(int rounds)
    {
        using var watch = new PersistentWatch("/n", 1, new Chroot(""), (_, _) => Task.CompletedTask);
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

        for (int round = 0; round < rounds; round++)
        {
            watch.Report(WatchEventType.NodeDataChanged, "/n");
            // The buffer holds one event, so it may still be full when the Gap event (which says that events were missed) is reported. Vary
            // the delay, so that this happens at different moments while the consumer wakes up and empties the buffer.
            Thread.SpinWait(round % 500);
            watch.ReportGap();
            if (!SpinWait.SpinUntil(() => Volatile.Read(ref gaps) > round, Eventually.DefaultDeadline))
            {
                Assert.Fail($"The gap of round {round} was never reported.");
            }
        }

        watch.Dispose();
        await Eventually.CompletesAsync("the stream ends", reading);
        Assert.Equal(rounds, gaps);
    }
}
