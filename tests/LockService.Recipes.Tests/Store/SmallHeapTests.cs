using System.Text;
using LockService.Testing;
using Xunit;
using Xunit.Abstractions;

namespace LockService.Recipes.Tests;

/// <summary>Apache ZooKeeper with little memory, and callers who send it the largest requests that there are, as fast as they can.</summary>
public sealed class SmallHeapTests(ITestOutputHelper output)
{
    private const int HeapMegabytes = 64;
    private const int Callers = 16;

    /// <summary>What a request may have, as messages that are as large as they may be.</summary>
    private static readonly NewMessage[] s_largest =
    [
        .. Enumerable.Range(0, 3).Select(_ => new NewMessage(Encoding.ASCII.GetBytes($"\"{new string('x', 255 * 1024)}\""))),
    ];

    private static readonly TimeSpan s_time = TimeSpan.FromSeconds(Environment.GetEnvironmentVariable("LOCKSERVICE_LONG") == "1" ? 60 : 10);

    [Fact]
    public async Task ZooKeeper_survives_large_messages_that_are_removed_again()
    {
        await using ZooKeeperServer server = await StartAsync();
        await using Instances instances = Instances.On(server);
        Coordination instance = instances.Start(change: options =>
            options with
            {
                ZooKeeperMegabytes = HeapMegabytes,
                DataMegabytesPerSecond = 10_000,
                StoreDeadline = TimeSpan.FromSeconds(10),
            }
        );
        var answers = new Answers();
        using var time = new CancellationTokenSource(s_time);

        await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    // On a slow machine it takes longer to send what ended a server without limits.
                    for (int i = 1; (!time.IsCancellationRequested || answers.Done < 200) && !server.HasEnded; i++)
                    {
                        await answers.CountAsync(() => instance.Queues.EnqueueAsync($"q{caller}", s_largest, null, default));
                        if (i % 10 == 0)
                        {
                            await answers.CountAsync(() =>
                                instance.Queues.DequeueAsync($"q{caller}", 20, TimeSpan.Zero, TimeSpan.FromMinutes(1), null, default)
                            );
                            await answers.CountAsync(() => instance.Queues.RemoveAsync($"q{caller}", StateCondition.None, null, default));
                        }
                    }
                })
        );

        output.WriteLine($"{answers}");
        Assert.False(server.HasEnded, $"ZooKeeper has ended after {answers}.");
        Assert.Equal(1, (await instance.Counters.IncrementAsync("alive", new IncrementOptions(), default)).Value);
    }

    /// <summary>With the collector that a JVM takes on a machine of some size; it ends when its memory does not suffice.</summary>
    private static Task<ZooKeeperServer> StartAsync() =>
        ZooKeeperServer.StartNewAsync(
            new ZooKeeperServerOptions
            {
                JvmArguments = [$"-Xmx{HeapMegabytes}m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError", "-XX:TieredStopAtLevel=1"],
            }
        );

    /// <summary>What became of the calls.</summary>
    private sealed class Answers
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

        public override string ToString() => $"{_done} calls, and refused: {string.Join(", ", _failures)}";
    }
}
