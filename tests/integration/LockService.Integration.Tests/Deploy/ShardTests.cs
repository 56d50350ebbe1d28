using System.Net;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Integration.Tests.Deploy;

/// <summary>Runs <c>deploy/shards/haproxy.cfg</c> in front of two shards, each with one ZooKeeper server and one instance.</summary>
public sealed class ShardTests
{
    private const string Lock = "v1/locks/tenant%2Freport";
    private const string Counter = "v1/counters/visits";

    private static readonly TimeSpan s_deadline = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Stopping_the_ensemble_of_one_shard_does_not_affect_the_other_shard()
    {
        await using ZooKeeperServer zooKeeperA = await ZooKeeperServer.StartNewAsync();
        await using ZooKeeperServer zooKeeperB = await ZooKeeperServer.StartNewAsync();
        await using ServiceProcess instanceA = await StartInstanceAsync("/shard-a", zooKeeperA);
        await using ServiceProcess instanceB = await StartInstanceAsync("/shard-b", zooKeeperB);
        await Task.WhenAll(instanceA.ReadyAsync(), instanceB.ReadyAsync());
        (int portA, int portB) = (instanceA.Address.Port, instanceB.Address.Port);
        using ShippedProxy proxy = await ShippedProxy.StartAsync(ShippedProxy.Shards, portA, portA, portB, portB);
        using var a = new HttpClient { BaseAddress = new Uri(proxy.Address, "/shard-a/"), Timeout = s_deadline };
        using var b = new HttpClient { BaseAddress = new Uri(proxy.Address, "/shard-b/"), Timeout = s_deadline };
        await Task.WhenAll(WaitForStatusAsync(a, HttpStatusCode.OK), WaitForStatusAsync(b, HttpStatusCode.OK));

        // The same name is a different lock in each shard, and the encoded slash survives the proxy.
        JsonNode leaseA = await PostAsync(a, $"{Lock}/acquire", new { ttlMs = 600_000 });
        JsonNode leaseB = await PostAsync(b, $"{Lock}/acquire", new { ttlMs = 600_000 });
        Assert.Equal("tenant/report", (string?)leaseA["name"]);
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync(b, "/shard-c/v1/status"));
        Task<JsonNode> waiterB = PostAsync(b, $"{Lock}/acquire", new { waitMs = 600_000 });
        await Eventually.TrueAsync("a client waits in shard B", async () =>
            (int)(await b.GetFromJsonAsync<JsonNode>(Lock))!["queueLength"]! == 1
        );

        await zooKeeperA.StopAsync();
        await WaitForStatusAsync(a, HttpStatusCode.ServiceUnavailable);

        // Shard A does not fall back to shard B, whose lease and waiter continue.
        using HttpResponseMessage rejected = await a.PostAsJsonAsync($"{Counter}/increment", new { });
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);
        Assert.Equal(1, (int)(await PostAsync(b, $"{Counter}/increment", new { }))["value"]!);
        await PostAsync(b, $"{Lock}/renew", new { leaseId = (string?)leaseB["leaseId"] });
        using HttpResponseMessage released = await b.PostAsJsonAsync($"{Lock}/release", new { leaseId = (string?)leaseB["leaseId"] });
        Assert.Equal(HttpStatusCode.NoContent, released.StatusCode);
        Assert.True((long)(await waiterB)["fencingToken"]! > (long)leaseB["fencingToken"]!);

        await zooKeeperA.StartAsync();
        await WaitForStatusAsync(a, HttpStatusCode.OK);

        await PostAsync(a, $"{Lock}/renew", new { leaseId = (string?)leaseA["leaseId"] });
        Assert.Equal(1, (int)(await PostAsync(a, $"{Counter}/increment", new { }))["value"]!);
    }

    private static Task<ServiceProcess> StartInstanceAsync(string pathBase, ZooKeeperServer zooKeeper) =>
        ServiceProcess.StartPatientAsync(
            zooKeeper.ConnectString,
            $"--LockService:PathBase={pathBase}",
            "--LockService:Anonymous=true",
            "--LockService:SessionTimeoutMs=30000"
        );

    private static Task WaitForStatusAsync(HttpClient shard, HttpStatusCode expected) =>
        Eventually.TrueAsync(
            $"{shard.BaseAddress}readyz returns {expected}",
            async () => await StatusAsync(shard, "readyz") == expected,
            s_deadline
        );

    private static async Task<HttpStatusCode> StatusAsync(HttpClient shard, string path)
    {
        using HttpResponseMessage response = await shard.GetAsync(path);
        return response.StatusCode;
    }

    private static async Task<JsonNode> PostAsync(HttpClient shard, string path, object body)
    {
        using HttpResponseMessage response = await shard.PostAsJsonAsync(path, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"POST {shard.BaseAddress}{path} returned {(int)response.StatusCode}: {text}");
        return JsonNode.Parse(text)!;
    }
}
