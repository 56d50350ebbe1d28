using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Simulation.Scenarios;
using LockService.Store.Requests;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>Tests that a call does not wait for the batch of another client (<c>BatchRouter</c>).</summary>
public sealed class ConcurrentRoundTripTests
{
    private const double RoundTripMs = 20;

    [Fact]
    public Task Three_clients_on_different_resources_need_no_more_round_trips_than_one_client() =>
        Scenario.RunAsync(async cluster =>
        {
            ILookup<string, double> counts = await MeasureAsync(cluster, LocksAsync, CountersAsync, QueuesAsync, ReadsAsync);

            string means = string.Join(", ", counts.Select(call => $"{call.Key} {call.Average():F2}"));
            Assert.True(counts.All(call => call.Average() <= Needed(call.Key) + 0.2), means);
        });

    /// <summary>A lock's description reads its document and then its leases. A rejection includes that description.</summary>
    private static int Needed(string call) => call is "read lock" or "rejected acquire" ? 2 : 1;

    /// <summary>Runs each workload in turn with three clients, and returns the round trips of every call after the first cycles.</summary>
    private static async Task<ILookup<string, double>> MeasureAsync(VirtualCluster cluster, params Func<Client, Task>[] workloads)
    {
        CoordinationInstance instance = cluster.StartDistant(1, RoundTripMs / 2)[0];
        await cluster.PassAsync(TimeSpan.FromSeconds(1));
        Client[] clients = [.. Enumerable.Range(0, 3).Select(number => new Client(cluster, instance, number))];
        foreach (Func<Client, Task> workload in workloads)
        {
            await Task.WhenAll(
                clients.Select(async client =>
                {
                    for (int cycle = 0; cycle < 60; cycle++)
                    {
                        client.IsWarm = cycle >= 10;
                        await workload(client);
                    }
                })
            );
        }

        return clients.SelectMany(client => client.Counts).ToLookup(count => count.Call, count => count.RoundTrips);
    }

    private static async Task LocksAsync(Client client)
    {
        string lease = Assert.IsType<AcquireResult.Granted>(await client.CallAsync("acquire", client.AcquireAsync)).Grant.LeaseId;
        Assert.NotNull(await client.CallAsync("renew", _ => client.Instance.Locks.RenewAsync(client.Name, lease, null, default)));
        Assert.True(await client.CallAsync("release", _ => client.Instance.Locks.ReleaseAsync(client.Name, lease)));
    }

    private static async Task CountersAsync(Client client) =>
        await client.CallAsync("increment", key =>
            client.Instance.Counters.IncrementAsync(client.Name, new IncrementOptions { Key = key }, default)
        );

    private static async Task QueuesAsync(Client client)
    {
        QueueRecipe queues = client.Instance.Queues;
        TimeSpan minute = TimeSpan.FromMinutes(1);
        await client.CallAsync("enqueue", key => queues.EnqueueAsync(client.Name, [new NewMessage("{}"u8.ToArray())], key, default));
        LeasedMessage message = Assert.Single(
            await client.CallAsync("dequeue", key => queues.DequeueAsync(client.Name, 1, minute, minute, key, default))
        );
        Assert.Empty(await client.CallAsync("ack", _ => queues.AckAsync(client.Name, [message.LeaseId], default)));
    }

    /// <summary>The first cycle takes the lock, so all later acquires are rejected.</summary>
    private static async Task ReadsAsync(Client client)
    {
        Assert.True(await client.CallAsync("rejected acquire", client.AcquireAsync) is AcquireResult.Held || !client.IsWarm);
        await client.CallAsync("read lock", _ => client.Instance.Locks.GetAsync(client.Name, default));
        await client.CallAsync("read counter", _ => client.Instance.Counters.GetAsync(client.Name, default));
    }

    private sealed class Client(VirtualCluster cluster, CoordinationInstance instance, int number)
    {
        private readonly Random _random = new(number);
        private int _calls;

        internal CoordinationInstance Instance => instance;

        internal string Name { get; } = $"client-{number}";

        internal bool IsWarm { get; set; }

        internal List<(string Call, double RoundTrips)> Counts { get; } = [];

        internal Task<AcquireResult> AcquireAsync(KeyedRequest key) =>
            instance.Locks.AcquireAsync(Name, new AcquireOptions { Owner = Name, Key = key }, default);

        internal async Task<T> CallAsync<T>(string name, Func<KeyedRequest, Task<T>> call)
        {
            // Without a pause, the clients would fall into step and share every batch.
            await cluster.PassAsync(TimeSpan.FromMilliseconds(_random.Next(1, 6)));
            TimeSpan began = cluster.Now;
            T result = await call(TestKeys.Request($"{Name}-{++_calls}"));
            if (IsWarm)
            {
                Counts.Add((name, (cluster.Now - began).TotalMilliseconds / RoundTripMs));
            }

            return result;
        }
    }
}
