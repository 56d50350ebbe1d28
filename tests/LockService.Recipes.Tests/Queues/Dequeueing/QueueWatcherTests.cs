using LockService.Recipes.Queues;
using LockService.Recipes.Queues.Dequeueing;
using LockService.Recipes.Queues.Reading;
using LockService.Recipes.Queues.Transitions;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Background;
using LockService.Testing;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues.Dequeueing;

/// <summary>Tests that <see cref="QueueWatcher"/> starts and stops without a deadlock or a lost request.</summary>
public sealed class QueueWatcherTests(ZooKeeperFixture zookeeper) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public async Task Starting_the_watcher_while_holding_the_lock_that_its_callback_takes_does_not_deadlock()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        var gate = new Lock();
        using var held = new ManualResetEventSlim();
        using var asking = new ManualResetEventSlim();
        bool IsWanted()
        {
            asking.Set();
            lock (gate)
            {
                return false;
            }
        }

        QueueWatcher watcher = NewWatcher(instance, new QueueInbox(), IsWanted);
        Task<bool> coming = Task.Run(() =>
        {
            lock (gate)
            {
                held.Set();
                asking.Wait();
                return watcher.Start();
            }
        });
        Task<bool> beginning = Task.Run(() =>
        {
            held.Wait();
            return watcher.Start();
        });

        Assert.False(await Eventually.CompletesAsync("the second start returns", coming));
        Assert.True(await Eventually.CompletesAsync("it has begun", beginning));
        await Eventually.TrueAsync("the watcher has stopped and can start again", watcher.Start);
    }

    [Fact]
    public async Task Request_that_arrives_while_the_watcher_is_stopping_keeps_it_running()
    {
        await using TestInstance instance = await TestInstance.StartAsync(zookeeper);
        QueueWatcher? watcher = null;
        int asked = 0;
        bool? begun = null;
        var inbox = new QueueInbox();
        Task signal = inbox.NextSignalAsync();
        bool IsWanted()
        {
            if (++asked > 1)
            {
                return !signal.IsCompleted;
            }

            // Simulate the race: this callback tells the watcher that no dequeue needs it any more, but a new dequeue calls Start before
            // the callback has returned.
            begun = watcher!.Start();
            return false;
        }

        watcher = NewWatcher(instance, inbox, IsWanted);
        Assert.True(watcher.Start());

        await Eventually.CompletesAsync("the watcher reads the queue", signal);
        Assert.False(begun);
    }

    [Fact]
    public Task Watcher_logs_a_bug_and_keeps_watching() =>
        Scenario.RunAsync(async cluster =>
        {
            CoordinationInstance instance = cluster.Start();
            var log = new FakeLogger<BackgroundWork>();
            var inbox = new QueueInbox();
            int asked = 0;

            // The second call comes while the watcher waits for a change.
            bool IsWanted() => ++asked == 2 ? throw new InvalidOperationException("Injected.") : asked < 10;
            QueueTailCache tailCache = instance.Get<LocalQueues>().GetOrAdd("q").TailCache;
            new QueueWatcher(
                tailCache,
                inbox,
                instance.Get<QueueStore>(),
                new BackgroundWork(cluster.Clock, log),
                cluster.Clock,
                IsWanted
            ).Start();

            await Eventually.TrueAsync("the bug is logged", () => log.Collector.Count > 0);
            Assert.Equal("Injected.", log.LatestRecord.Exception?.Message);
            await Eventually.CompletesAsync("the watcher reads the queue again", inbox.NextSignalAsync());
        });

    private static QueueWatcher NewWatcher(TestInstance instance, QueueInbox inbox, Func<bool> isWanted) =>
        new(
            instance.Get<LocalQueues>().GetOrAdd("q").TailCache,
            inbox,
            instance.Get<QueueStore>(),
            instance.Get<BackgroundWork>(),
            TimeProvider.System,
            isWanted
        );
}
