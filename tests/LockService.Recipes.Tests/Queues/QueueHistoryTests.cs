using System.Collections.Concurrent;
using System.Text;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store;
using LockService.Store.Documents;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests.Queues;

/// <summary>Tests that <see cref="QueueRecipe"/> leaves a history that <see cref="QueueChecker"/> accepts, under random faults.</summary>
/// <remarks>
/// Producers and consumers use three instances, and the consumers crash, nack, extend or acknowledge late. Meanwhile connections drop,
/// instances are replaced or killed, and ZooKeeper restarts.
/// </remarks>
public sealed class QueueHistoryTests(ITestOutputHelper output)
{
    private const int Consumers = 4 * ProxiedCluster.Instances;

    /// <summary>
    /// Producers pause at this many unacknowledged messages, because the consumers are deliberately slow and must drain the queue at the
    /// end.
    /// </summary>
    private const int MaxWaiting = 150;

    private static readonly TimeSpan s_lease = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, bool> _waiting = new();

    [Fact]
    public Task Random_faults_leave_a_valid_queue_history() => RunAsync(faults: 8, Seeds.Draw(output.WriteLine, 20_261));

    [Fact]
    [Trait("Category", "Long")]
    public Task Four_minutes_of_random_faults_leave_a_valid_queue_history() => RunAsync(faults: 600, Seeds.Draw(output.WriteLine));

    private async Task RunAsync(int faults, int seed)
    {
        await using TestServer server = await TestServer.StartAnyAsync();
        await using var cluster = new ProxiedCluster(server);

        // Without a backoff, a message whose lease expires several times cannot hold up the end of the test.
        var settings = new QueueSettings { Backoff = TimeSpan.Zero };
        await Eventually.TrueAsync("the queue exists", async () =>
            await TriedAsync(() =>
                cluster[0].CallAsync(queues => queues.SetAsync("q", settings, StateCondition.None, null, CancellationToken.None))
            ) == true
        );
        var checker = new QueueChecker(TimeProvider.System);
        using var producing = new CancellationTokenSource();
        using var consuming = new CancellationTokenSource();
        Task[] producers =
        [
            .. Enumerable.Range(0, ProxiedCluster.Instances).Select(i => ProduceAsync(cluster, checker, i, seed + i, producing.Token)),
        ];
        Task[] consumers =
        [
            .. Enumerable.Range(0, Consumers).Select(i => ConsumeAsync(cluster, checker, i, seed - i - 1, consuming.Token)),
        ];

        await DisturbAsync(cluster, new Random(seed), faults);
        await Eventually.TrueAsync("enough was delivered", () => checker.Deliveries > 50, TimeSpan.FromMinutes(2));
        await producing.CancelAsync();
        await Eventually.CompletesAsync("the producers end", Task.WhenAll(producers), TimeSpan.FromMinutes(2));
        await Eventually.TrueAsync("the queue is empty", () => IsEmptyAsync(cluster), TimeSpan.FromMinutes(2));
        await consuming.CancelAsync();
        await Eventually.CompletesAsync("the consumers end", Task.WhenAll(consumers), TimeSpan.FromMinutes(2));

        IReadOnlyList<string> violations = checker.Violations();
        output.WriteLine(
            $"seed {seed}: {checker.Enqueues} messages, {checker.Deliveries} deliveries, {checker.Acknowledgements} acknowledgements"
        );
        Assert.True(violations.Count == 0, $"seed {seed}, {checker.Deliveries} deliveries: {string.Join("; ", violations.Take(20))}");
    }

    private async Task ProduceAsync(ProxiedCluster cluster, QueueChecker checker, int producer, int seed, CancellationToken stop)
    {
        var random = new Random(seed);
        for (int i = 0; !stop.IsCancellationRequested; i++)
        {
            int priority = random.Next(3) == 0 ? 5 : 0;
            string body = $"\"{producer}/{i}\"";
            _waiting[body] = true;
            bool? certain = await TriedAsync(() =>
                cluster[producer]
                    .CallAsync(queues =>
                        queues.EnqueueAsync(
                            "q",
                            [new NewMessage(Encoding.UTF8.GetBytes(body)) { Priority = priority }],
                            null,
                            CancellationToken.None
                        )
                    )
            );
            if (certain is { } outcome)
            {
                checker.Enqueued(producer, priority, body, outcome);
            }

            if (certain != true)
            {
                // The message may not exist, and then it will never be acknowledged.
                _waiting.TryRemove(body, out _);
            }

            do
            {
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(20)), TimeProvider.System, CancellationToken.None);
            } while (_waiting.Count >= MaxWaiting && !stop.IsCancellationRequested);
        }
    }

    private async Task ConsumeAsync(ProxiedCluster cluster, QueueChecker checker, int consumer, int seed, CancellationToken stop)
    {
        var random = new Random(seed);
        while (!stop.IsCancellationRequested)
        {
            int max = random.Next(1, 4);
            IReadOnlyList<LeasedMessage> messages = [];
            long sentAt = checker.Now;
            bool? done = await TriedAsync(async () =>
                messages = await cluster[consumer]
                    .CallAsync(queues =>
                        queues.DequeueAsync("q", max, TimeSpan.FromMilliseconds(300), s_lease, null, CancellationToken.None)
                    )
            );
            if (done == false)
            {
                checker.DequeueDoubtful(max, sentAt);
            }

            foreach (
                (LeasedMessage message, QueueChecker.Delivery delivery) in messages
                    .Select(message =>
                        (message, checker.Delivered(Encoding.UTF8.GetString(message.Body.Span), sentAt, s_lease, message.DeliveryCount))
                    )
                    .ToList()
            )
            {
                await ProcessAsync(cluster[random.Next(ProxiedCluster.Instances)], checker, message, delivery, random);
            }
        }
    }

    private async Task ProcessAsync(
        ClusterInstance instance,
        QueueChecker checker,
        LeasedMessage message,
        QueueChecker.Delivery delivery,
        Random random
    )
    {
        switch (random.Next(12))
        {
            case 0:
                // Simulate a consumer that crashes.
                return;
            case 1:
                await Task.Delay(s_lease, TimeProvider.System);
                break;
            case 2:
                long sentAt = checker.Now;
                IReadOnlyList<string> lost = ["?"];
                bool? extended = await TriedAsync(async () =>
                    lost = await instance.CallAsync(async queues =>
                        (await queues.ExtendAsync("q", [message.LeaseId], 2 * s_lease, CancellationToken.None)).Lost
                    )
                );
                if (extended == true && lost.Count == 0)
                {
                    checker.Extended(delivery, sentAt, 2 * s_lease);
                }

                break;
            case 3:
                checker.LettingGo(delivery);
                TimeSpan delay = TimeSpan.FromMilliseconds(random.Next(2) * 100);
                await TriedAsync(() =>
                    instance.CallAsync(queues => queues.NackAsync("q", [message.LeaseId], delay, CancellationToken.None))
                );
                return;
        }

        await AcknowledgeAsync(instance, checker, message, delivery);
    }

    private async Task AcknowledgeAsync(
        ClusterInstance instance,
        QueueChecker checker,
        LeasedMessage message,
        QueueChecker.Delivery delivery
    )
    {
        checker.LettingGo(delivery);
        IReadOnlyList<string> lost = [];
        switch (
            await TriedAsync(async () =>
                lost = await instance.CallAsync(queues => queues.AckAsync("q", [message.LeaseId], CancellationToken.None))
            )
        )
        {
            case true when lost.Count == 0:
                checker.Acknowledged(delivery);
                _waiting.TryRemove(delivery.Body, out _);
                break;
            case true:
                checker.Refused(delivery);
                break;
            case false:
                delivery.IsDoubtful = true;
                _waiting.TryRemove(delivery.Body, out _);
                break;
        }
    }

    /// <returns>True if the call returned a result, null if it was not applied, and false if its outcome is unknown.</returns>
    private static async Task<bool?> TriedAsync(Func<Task> call)
    {
        try
        {
            await call();
            return true;
        }
        catch (OutcomeUnknownException)
        {
            return false;
        }
        catch (CoordinationException)
        {
            return null;
        }
    }

    private static async Task DisturbAsync(ProxiedCluster cluster, Random random, int faults)
    {
        for (int turn = 0; turn < faults; turn++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(200, 600)), TimeProvider.System);
            switch (turn % 8)
            {
                case 2:
                    cluster.Kill(random.Next(ProxiedCluster.Instances), closesConnections: random.Next(2) == 0);
                    break;
                case 4:
                    cluster.Replace(random.Next(ProxiedCluster.Instances));
                    break;
                case 6:
                    await cluster.RestartZooKeeperAsync();
                    break;
                default:
                    cluster.Disturb(random.Next(ProxiedCluster.Instances), random);
                    break;
            }
        }
    }

    private static async Task<bool> IsEmptyAsync(ProxiedCluster cluster)
    {
        QueueState? state = null;
        bool? read = await TriedAsync(async () =>
            state = await cluster[0].CallAsync(queues => queues.GetAsync("q", CancellationToken.None))
        );
        return read == true && state is { Ready: 0, Delayed: 0, Leased: 0 };
    }
}
