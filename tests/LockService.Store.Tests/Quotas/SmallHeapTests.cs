using System.Text;
using LockService.Recipes;
using LockService.Recipes.Counters;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Quotas;

/// <summary>Tests that Apache ZooKeeper with a small heap survives a flood of requests of the maximum size.</summary>
public sealed class SmallHeapTests(ITestOutputHelper output)
{
    private const int HeapMegabytes = 64;
    private const int Callers = 16;

    /// <summary>A request of nearly the maximum size, made of the largest allowed messages.</summary>
    private static readonly NewMessage[] s_largest =
    [
        .. Enumerable.Range(0, 3).Select(_ => new NewMessage(Encoding.ASCII.GetBytes($"\"{new string('x', 255 * 1024)}\""))),
    ];

    [Fact]
    [Trait("Category", "Integration")]
    public Task ZooKeeper_survives_large_messages_that_are_removed_again() => FloodAsync(TimeSpan.Zero);

    [Fact]
    [Trait("Category", "Long")]
    public Task ZooKeeper_survives_a_minute_of_large_messages() => FloodAsync(TimeSpan.FromMinutes(1));

    private async Task FloodAsync(TimeSpan duration)
    {
        await using ZooKeeperServer server = await StartAsync();
        await using TestInstances instances = TestInstances.On(server);
        CoordinationInstance instance = instances.Start(change: options =>
            options with
            {
                ZooKeeperMegabytes = HeapMegabytes,
                DataMegabytesPerSecond = 10_000,
                StoreDeadline = TimeSpan.FromSeconds(10),
            }
        );
        var responses = new Responses();
        using var time = new CancellationTokenSource(duration);

        await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    // Continue until 200 calls have succeeded, even on a slow machine. Without the service's limits on writes, that many
                    // are enough to exhaust the server's heap.
                    for (int i = 1; (!time.IsCancellationRequested || responses.Done < 200) && !server.HasEnded; i++)
                    {
                        await responses.CountAsync(() => instance.Queues.EnqueueAsync($"q{caller}", s_largest, null, default));
                        if (i % 10 == 0)
                        {
                            await responses.CountAsync(() =>
                                instance.Queues.DequeueAsync($"q{caller}", 20, TimeSpan.Zero, TimeSpan.FromMinutes(1), null, default)
                            );
                            await responses.CountAsync(() => instance.Queues.RemoveAsync($"q{caller}", StateCondition.None, null, default));
                        }
                    }
                })
        );

        output.WriteLine($"{responses}");
        Assert.False(server.HasEnded, $"ZooKeeper has ended after {responses}.");
        Assert.Equal(1, (await instance.Counters.IncrementAsync("alive", new IncrementOptions(), default)).Value);
    }

    /// <summary>Starts a server with the G1 collector, the default on larger machines. It exits if it runs out of memory.</summary>
    private static Task<ZooKeeperServer> StartAsync() =>
        ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions
            {
                JvmArguments = [$"-Xmx{HeapMegabytes}m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=1"],
            }
        );

    /// <summary>Counts the outcomes of the calls.</summary>
    private sealed class Responses
    {
        private readonly Dictionary<string, int> _failures = [];
        private int _done;

        internal int Done => Volatile.Read(ref _done);

        internal async Task CountAsync<T>(Func<Task<T>> call)
        {
            try
            {
                await call();
                Interlocked.Increment(ref _done);
            }
            catch (CoordinationException e)
            {
                lock (_failures)
                {
                    _failures[e.GetType().Name] = _failures.GetValueOrDefault(e.GetType().Name) + 1;
                }
            }
        }

        public override string ToString() => $"{_done} calls succeeded; failures: {string.Join(", ", _failures)}";
    }
}
