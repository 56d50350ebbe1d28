using System.Text.Json;
using System.Text.Json.Nodes;
using LockService.Benchmarks.Deployed;
using LockService.Benchmarks.Load;
using LockService.Benchmarks.Observers;
using LockService.Benchmarks.Reporting;

namespace LockService.Benchmarks.Holders;

/// <summary>One client sends more full batches of messages than a distant ZooKeeper can take, while another renews its leases.</summary>
internal static class QueueBatches
{
    private const int Holders = 100;
    private const int Consumers = 400;
    private const int Producers = 180;
    private const int MessagesOfEnqueue = 100;
    private const double RoundTripMs = 45;

    /// <summary>More than the consumers can take at that distance.</summary>
    private const int StoredMessagesPerSecond = 6_000;

    private static readonly string s_enqueue = JsonSerializer.Serialize(
        new { messages = Enumerable.Repeat(new { body = 1 }, MessagesOfEnqueue) }
    );

    internal static string[] Head { get; } =
    [
        $"{RoundTripMs} ms from ZooKeeper",
        "Load",
        "Messages a second",
        "Its failed calls (%)",
        $"Another client's leases lost, of {Holders}",
        "Slowest renewal (s)",
    ];

    internal static async Task<string[]> ConsumeAsync(ServiceDeployment service, TimeSpan duration)
    {
        int enqueues = Consumers * (int)Math.Ceiling(StoredMessagesPerSecond * duration.TotalSeconds / Consumers / MessagesOfEnqueue);
        await Parallel.ForAsync(0, enqueues, async (number, _) =>
            await service.PostAsync(0, $"queues/{number % Consumers}/enqueue", s_enqueue)
        );
        return await MeasureAsync(service, $"{Consumers} consumers, 90 messages a call", Consumers, duration, DequeueAndAckAsync);

        static async Task<int> DequeueAndAckAsync(Tenant tenant, int queue)
        {
            JsonNode? dequeued = await tenant.TryPostAsync($"queues/{queue}/dequeue", """{"max":90,"leaseMs":600000,"waitMs":1000}""");
            string[] leaseIds = [.. dequeued?["messages"]!.AsArray().Select(message => (string)message!["leaseId"]!) ?? []];
            if (leaseIds.Length > 0)
            {
                await tenant.PostAsync($"queues/{queue}/ack", JsonSerializer.Serialize(new { leaseIds }));
            }

            return leaseIds.Length;
        }
    }

    internal static Task<string[]> ProduceAsync(ServiceDeployment service, TimeSpan duration) =>
        MeasureAsync(service, $"{Producers} producers, {MessagesOfEnqueue} messages a call", Producers, duration, async (tenant, queue) =>
            await tenant.TryPostAsync($"queues/{queue}/enqueue", s_enqueue) is null ? 0 : MessagesOfEnqueue
        );

    /// <summary>Lets each caller repeat <paramref name="cycle"/>, which returns its number of messages, on a queue of its own.</summary>
    private static async Task<string[]> MeasureAsync(
        ServiceDeployment service,
        string title,
        int callers,
        TimeSpan duration,
        Func<Tenant, int, Task<int>> cycle
    )
    {
        Uri instance = service.AddressOf(zone: 0);
        using var tenant = new Tenant(instance, callers);
        using Observer observer = await Observer.StartAsync(new([instance], IsEtcd: false, Holders, Probe.Readiness));
        service.SetRoundTrips([RoundTripMs]);
        long start = TimeProvider.System.GetTimestamp();
        int[] messages = await Task.WhenAll(Enumerable.Range(0, callers).Select(RepeatAsync));
        double rate = messages.Sum() / TimeProvider.System.GetElapsedTime(start).TotalSeconds;
        using var noLoad = new Crowd([instance]);
        Observations seen = await observer.StopAsync(noLoad);
        return
        [
            service.Name,
            title,
            Table.Number(rate),
            Table.Number(tenant.FailedPercent),
            $"{seen.LostLeases}",
            Table.Number(seen.SlowestRenewal.TotalSeconds),
        ];

        async Task<int> RepeatAsync(int caller)
        {
            int count = 0;
            while (TimeProvider.System.GetElapsedTime(start) < duration)
            {
                count += await cycle(tenant, caller);
            }

            return count;
        }
    }
}
