using System.Net;
using System.Text;
using System.Text.Json;
using LockService.Testing;
using LockService.Verification.Tests.Faults.Clusters;
using LockService.Verification.Tests.Faults.Nemeses;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Verification.Tests.Faults;

/// <summary>
/// Checks that reads are linearizable on a stale follower. One instance is connected to the leader, and another to a follower whose
/// replication is stalled. The instance on the follower must see every write that the instance on the leader has acknowledged.
/// </summary>
[Collection(nameof(ClusterProbe))]
[Trait("Category", "Integration")]
public sealed class StaleFollowerTests(ClusterProbe probe) : IAsyncLifetime
{
    /// <summary>
    /// How long replication stays stalled after the request is sent. A response within this time can only come from the follower's stale
    /// state.
    /// </summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromMilliseconds(500);

    private readonly List<Link> _links = [];
    private IReadOnlyList<Link> _toLeader = [];
    private ZooKeeperClient _lateClient = null!;

    private Instance Ahead => probe.Cluster.Instances[0];

    private Instance Behind => probe.Cluster.Instances[1];

    public async ValueTask InitializeAsync()
    {
        await probe.RecoveredAsync();
        ZooKeeperServer leader = await probe.Cluster.LeaderAsync(new Random(1), CancellationToken.None);
        ZooKeeperServer late = await probe.Cluster.FollowerAsync(new Random(1), CancellationToken.None);
        Bind(Ahead, probe.Cluster.NumberOf(leader));
        Bind(Behind, probe.Cluster.NumberOf(late));
        _lateClient = probe.Cluster.Client(late);
        await _lateClient.ExistsAsync("/");
        _toLeader = probe.Cluster.Between(probe.Cluster.NumberOf(late), probe.Cluster.NumberOf(leader));
        _links.AddRange(_toLeader);

        // Each instance can now reach only its assigned server.
        await Eventually.TrueAsync("both are connected", () =>
            Ahead.ToZooKeeper[probe.Cluster.NumberOf(leader)].Greetings.Count > 0
            && Behind.ToZooKeeper[probe.Cluster.NumberOf(late)].Greetings.Count > 0
        );
        await Eventually.TrueAsync("both are ready", async () => await probe.CountAsync("/readyz", HttpStatusCode.OK) == FaultCluster.Size);
    }

    public async ValueTask DisposeAsync()
    {
        await _lateClient.DisposeAsync();
        _links.ForEach(link => link.Heal());
        await probe.RecoveredAsync();
    }

    [Fact]
    public async Task Counter_read_on_a_stale_follower_returns_the_latest_value()
    {
        await PostAsync(Ahead, "/v1/counters/hits/increment", new { });
        await _lateClient.SyncAsync("/");

        JsonElement counter = await BehindAsync(
            async () =>
            {
                await PostAsync(Ahead, "/v1/counters/hits/increment", new { });
                // Confirm that the follower really is stale. Otherwise the test would prove nothing.
                NodeData? node = await _lateClient.GetDataAsync("/lockservice/counters/hits");
                Assert.Equal("1", Encoding.ASCII.GetString(node!.Data.Span));
            },
            () => GetAsync(Behind, "/v1/counters/hits")
        );
        Assert.Equal(2, counter.GetProperty("value").GetInt64());

        JsonElement page = await BehindAsync(
            () => PostAsync(Ahead, "/v1/counters/hits/increment", new { }),
            () => GetAsync(Behind, "/v1/counters?prefix=hits")
        );
        Assert.Equal(3, page.GetProperty("items").EnumerateArray().Single().GetProperty("value").GetInt64());
    }

    [Fact]
    public async Task Lock_requests_on_a_stale_follower_see_the_latest_acquire_and_release()
    {
        JsonElement lease = default;
        JsonElement state = await BehindAsync(
            async () => lease = await PostAsync(Ahead, "/v1/locks/report/acquire", new { ttlMs = 60_000 }),
            () => GetAsync(Behind, "/v1/locks/report")
        );
        Assert.True(state.GetProperty("held").GetBoolean());

        // An acquire must not be rejected because of a holder that had already released.
        JsonElement next = await BehindAsync(
            () => ReleaseAsync(lease),
            () => PostAsync(Behind, "/v1/locks/report/acquire", new { ttlMs = 60_000 })
        );
        Assert.True(next.GetProperty("fencingToken").GetInt64() > lease.GetProperty("fencingToken").GetInt64());

        JsonElement verified = await BehindAsync(
            () => ReleaseAsync(next),
            () => PostAsync(Behind, "/v1/locks/report/verify", new { fencingToken = next.GetProperty("fencingToken").GetInt64() })
        );
        Assert.False(verified.GetProperty("valid").GetBoolean());

        Task<JsonElement> ReleaseAsync(JsonElement held) =>
            PostAsync(Ahead, "/v1/locks/report/release", new { leaseId = held.GetProperty("leaseId").GetString() });
    }

    [Fact]
    public async Task Queue_requests_on_a_stale_follower_see_the_latest_enqueue_and_ack()
    {
        JsonElement queue = await BehindAsync(
            () => PostAsync(Ahead, "/v1/queues/mail/enqueue", new { body = 1 }),
            () => GetAsync(Behind, "/v1/queues/mail")
        );
        Assert.Equal(1, queue.GetProperty("ready").GetInt64());

        string? lease = Message(await DequeueAsync(), 1).GetProperty("leaseId").GetString();
        queue = await BehindAsync(
            () => PostAsync(Ahead, "/v1/queues/mail/ack", new { leaseIds = new[] { lease } }),
            () => GetAsync(Behind, "/v1/queues/mail")
        );
        Assert.Equal(0, queue.GetProperty("leased").GetInt64());

        // A dequeue must not return empty after an acknowledged enqueue.
        Message(await BehindAsync(() => PostAsync(Ahead, "/v1/queues/mail/enqueue", new { body = 2 }), DequeueAsync), 2);

        Task<JsonElement> DequeueAsync() => PostAsync(Behind, "/v1/queues/mail/dequeue", new { });
        static JsonElement Message(JsonElement delivery, int body)
        {
            JsonElement message = delivery.GetProperty("messages").EnumerateArray().Single();
            Assert.Equal(body, message.GetProperty("body").GetInt32());
            return message;
        }
    }

    /// <summary>Stalls replication, makes a change, sends the request, and resumes replication after a delay.</summary>
    private async Task<JsonElement> BehindAsync(Func<Task> change, Func<Task<JsonElement>> ask)
    {
        Array.ForEach([.. _toLeader], link => link.Stall(ProxyDirections.ToClient));
        await change();
        Task<JsonElement> response = ask();
        await Eventually.EndsWithinAsync(response, s_silence);
        Array.ForEach([.. _toLeader], link => link.Resume());
        return await response;
    }

    private void Bind(Instance instance, int server)
    {
        instance.UseOnly(other => other == server);
        _links.AddRange(instance.ToZooKeeper);
    }

    /// <summary>Sends a POST with an idempotency key, so that it can safely be retried if its outcome is unknown.</summary>
    private static Task<JsonElement> PostAsync(Instance instance, string path, object body)
    {
        string key = Guid.NewGuid().ToString();
        return SendAsync(async () =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(path, UriKind.Relative))
            {
                Content = JsonContent.Create(body),
            };
            // Verify is a read, and does not accept a key.
            if (!path.EndsWith("/verify", StringComparison.Ordinal))
            {
                request.Headers.Add("Idempotency-Key", key);
            }

            return await instance.Http.SendAsync(request);
        });
    }

    private static Task<JsonElement> GetAsync(Instance instance, string path) =>
        SendAsync(() => instance.Http.GetAsync(new Uri(path, UriKind.Relative)));

    /// <summary>
    /// Sends a request, retries it on 503 or 504, and asserts that it finally succeeds. On a loaded machine a request can miss its
    /// deadline. Those two statuses are then correct, because neither exposes stale state.
    /// </summary>
    private static async Task<JsonElement> SendAsync(Func<Task<HttpResponseMessage>> send)
    {
        HttpStatusCode status = default;
        string text = "";
        await Eventually.TrueAsync("the instance returns a status other than 503 or 504", async () =>
        {
            using HttpResponseMessage response = await send();
            (status, text) = (response.StatusCode, await response.Content.ReadAsStringAsync());
            return status is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout);
        });
        Assert.True(status < HttpStatusCode.MultipleChoices, $"{(int)status} {text}");
        return text.Length == 0 ? default : JsonElement.Parse(text);
    }
}
