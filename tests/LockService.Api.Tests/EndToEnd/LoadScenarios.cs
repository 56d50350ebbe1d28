using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Fifty concurrent clients on two instances. Each method runs one workload and checks its outcome.</summary>
internal sealed class LoadScenarios<TService>(Cluster<TService> cluster)
    where TService : TestService
{
    private const int Clients = 50;

    internal async Task ContendForLockAsync(int cycles)
    {
        var witness = new ExclusionWitness();
        int next = 0;
        await ForClientsAsync(async client =>
        {
            while (Interlocked.Increment(ref next) <= cycles)
            {
                Response grant = await cluster[client]
                    .PostAsync(
                        "/v1/locks/hot/acquire",
                        new
                        {
                            ttlMs = 60_000,
                            waitMs = 600_000,
                            owner = $"client-{client}",
                        }
                    );
                Assert.True(grant.Status == HttpStatusCode.OK, $"acquire: {grant}");
                witness.Enter(grant.Number("fencingToken"));
                witness.Leave();
                Response released = await cluster[client + 1].PostAsync("/v1/locks/hot/release", new { leaseId = grant.Text("leaseId") });
                Assert.True(released.Status == HttpStatusCode.NoContent, $"release: {released}");
            }
        });

        Assert.Equal(cycles, witness.Entered);
    }

    internal async Task IncrementAsync(int increments)
    {
        var values = new ConcurrentDictionary<long, int>();
        int next = 0;
        await ForClientsAsync(async client =>
        {
            while (Interlocked.Increment(ref next) <= increments)
            {
                Response response = await cluster[client].PostAsync("/v1/counters/hot/increment", new { });
                Assert.True(response.Status == HttpStatusCode.OK, $"increment: {response}");
                Assert.True(values.TryAdd(response.Number("value"), client), $"{response} was given to two callers");
            }
        });

        Assert.Equal(increments, (await cluster.One.GetAsync("/v1/counters/hot")).Number("value"));
    }

    internal async Task RestartUnderLoadAsync(int restarts)
    {
        var witness = new ExclusionWitness();
        int acknowledged = 0;
        int unknown = 0;
        var enqueued = new ConcurrentDictionary<string, int>();
        var maybeEnqueued = new ConcurrentDictionary<string, int>();
        using var stop = new CancellationTokenSource();
        Task load = ForClientsAsync(async client =>
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                switch (client % 3)
                {
                    case 0:
                        Response incremented = await cluster[client].PostAsync("/v1/counters/survivor/increment", new { });
                        Expect(incremented, HttpStatusCode.OK);
                        Interlocked.Add(ref acknowledged, incremented.Status == HttpStatusCode.OK ? 1 : 0);
                        Interlocked.Add(ref unknown, incremented.Status == HttpStatusCode.GatewayTimeout ? 1 : 0);
                        break;
                    case 1:
                        string body = string.Create(CultureInfo.InvariantCulture, $"{client}-{i}");
                        Response sent = await cluster[client].PostAsync("/v1/queues/survivor/enqueue", new { body });
                        Expect(sent, HttpStatusCode.Created);
                        (sent.Status == HttpStatusCode.Created ? enqueued : maybeEnqueued).TryAdd(
                            body,
                            sent.Status is HttpStatusCode.Created or HttpStatusCode.GatewayTimeout ? 1 : 0
                        );
                        break;
                    default:
                        Response grant = await cluster[client]
                            .PostAsync("/v1/locks/survivor/acquire", new { ttlMs = 10_000, waitMs = 2_000 });
                        Expect(grant, HttpStatusCode.OK, HttpStatusCode.Conflict);
                        if (grant.Status == HttpStatusCode.OK)
                        {
                            witness.Enter(grant.Number("fencingToken"));
                            witness.Leave();
                            await ReleaseAsync(client, grant.Text("leaseId"));
                        }

                        break;
                }
            }
        });

        for (int restart = 0; restart < restarts; restart++)
        {
            int before = Volatile.Read(ref acknowledged);
            await Eventually.TrueAsync(
                "the load runs",
                () => load.IsCompleted || Volatile.Read(ref acknowledged) > before + 100,
                TimeSpan.FromMinutes(1)
            );
            await cluster.ZooKeeper.RestartAsync();
        }

        await Task.WhenAll(cluster.One.ReadyAsync(), cluster.Two.ReadyAsync());
        int after = Volatile.Read(ref acknowledged);
        await Eventually.TrueAsync(
            "the service has recovered",
            () => load.IsCompleted || Volatile.Read(ref acknowledged) > after + 100,
            TimeSpan.FromMinutes(1)
        );
        await stop.CancelAsync();
        await Eventually.CompletesAsync("the clients finish", load, TimeSpan.FromMinutes(1));

        Assert.InRange((await cluster.One.GetAsync("/v1/counters/survivor")).Number("value"), acknowledged, acknowledged + unknown);
        await DrainedQueueHoldsAsync(enqueued, maybeEnqueued);
        Assert.True(witness.Entered > 0);
    }

    /// <summary>
    /// Retries a release until it gets a definite response. After an unknown outcome, lease-lost means that the earlier attempt succeeded.
    /// </summary>
    private async Task ReleaseAsync(int client, string leaseId)
    {
        while (true)
        {
            Response released = await cluster[client + 1].PostAsync("/v1/locks/survivor/release", new { leaseId });
            Expect(released, HttpStatusCode.NoContent, HttpStatusCode.Gone);
            if (released.Status is HttpStatusCode.NoContent or HttpStatusCode.Gone)
            {
                return;
            }
        }
    }

    private async Task DrainedQueueHoldsAsync(ConcurrentDictionary<string, int> enqueued, ConcurrentDictionary<string, int> maybeEnqueued)
    {
        var delivered = new HashSet<string>();
        while (true)
        {
            Response batch = await cluster.Two.PostAsync("/v1/queues/survivor/dequeue", new { max = 100, leaseMs = 60_000 });
            Assert.Equal(HttpStatusCode.OK, batch.Status);
            string[] leaseIds = [.. batch.Json["messages"]!.AsArray().Select(message => (string)message!["leaseId"]!)];
            if (leaseIds.Length == 0)
            {
                break;
            }

            foreach (string body in batch.Json["messages"]!.AsArray().Select(message => (string)message!["body"]!))
            {
                Assert.True(delivered.Add(body), $"{body} was delivered twice");
            }

            Assert.Equal(leaseIds.Length, (await cluster.One.PostAsync("/v1/queues/survivor/ack", new { leaseIds })).Number("acked"));
        }

        Assert.Empty(enqueued.Keys.Except(delivered));
        Assert.Empty(delivered.Except(enqueued.Keys).Except(maybeEnqueued.Where(m => m.Value == 1).Select(m => m.Key)));
    }

    private static void Expect(Response response, params HttpStatusCode[] statuses) =>
        Assert.True(
            statuses.Contains(response.Status) || response.Status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout,
            response.ToString()
        );

    private static Task ForClientsAsync(Func<int, Task> client) => Task.WhenAll(Enumerable.Range(0, Clients).Select(client));
}
