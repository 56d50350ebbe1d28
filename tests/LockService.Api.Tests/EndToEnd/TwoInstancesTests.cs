using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd;

/// <summary>Two service processes on one ZooKeeper, including the crash of one of them.</summary>
[Trait("Category", "Integration")]
public sealed class TwoInstancesTests() : ClusterTests(2)
{
    [Fact]
    public async Task Lease_from_one_instance_is_renewed_and_released_on_the_other()
    {
        Response grant = await Cluster.One.PostAsync("/v1/locks/report/acquire", new { ttlMs = 30_000 });
        Assert.Equal(HttpStatusCode.OK, grant.Status);
        string leaseId = grant.Text("leaseId");

        Response renewed = await Cluster.Two.PostAsync("/v1/locks/report/renew", new { leaseId });
        Assert.Equal((HttpStatusCode.OK, grant.Number("fencingToken")), (renewed.Status, renewed.Number("fencingToken")));
        Response released = await Cluster.Two.PostAsync("/v1/locks/report/release", new { leaseId });
        Assert.Equal(HttpStatusCode.NoContent, released.Status);

        Assert.Equal(HttpStatusCode.OK, (await Cluster.One.PostAsync("/v1/locks/report/acquire", new { })).Status);
        Assert.Equal(HttpStatusCode.Gone, (await Cluster.One.PostAsync("/v1/locks/report/renew", new { leaseId })).Status);
    }

    [Fact]
    public async Task Killed_instance_keeps_its_leases_and_loses_its_waiters_within_the_session_timeout()
    {
        string kept = (await Cluster.One.PostAsync("/v1/locks/kept/acquire", new { ttlMs = 60_000 })).Expect(200).Text("leaseId");
        string held = (await Cluster.Two.PostAsync("/v1/locks/contended/acquire", new { ttlMs = 60_000 })).Expect(200).Text("leaseId");
        Task<Response> dying = Cluster.One.PostAsync("/v1/locks/contended/acquire", new { waitMs = 60_000 });
        await WaitForQueueLengthAsync("contended", 1);
        Task<Response> surviving = Cluster.Two.PostAsync("/v1/locks/contended/acquire", new { waitMs = 60_000 });
        await WaitForQueueLengthAsync("contended", 2);

        await Cluster.One.KillAsync();
        await Assert.ThrowsAsync<HttpRequestException>(() => Eventually.CompletesAsync("the wait ends", dying));

        Assert.Equal(HttpStatusCode.OK, (await Cluster.Two.PostAsync("/v1/locks/kept/renew", new { leaseId = kept })).Status);
        await WaitForQueueLengthAsync("contended", 1);
        Assert.False(surviving.IsCompleted, "the waiter took the lock from its holder");
        (await Cluster.Two.PostAsync("/v1/locks/contended/release", new { leaseId = held })).Expect(204);
        Response served = await Eventually.CompletesAsync("the next waiter elsewhere is served", surviving);
        Assert.Equal(HttpStatusCode.OK, served.Status);
    }

    [Fact]
    public async Task Lease_of_a_killed_instance_expires_even_without_waiters()
    {
        (await Cluster.One.PostAsync("/v1/locks/orphan/acquire", new { ttlMs = 10_000 })).Expect(200);
        await Cluster.One.KillAsync();

        await using var observer = new LockService.ZooKeeper.ZooKeeperClient(
            new LockService.ZooKeeper.ZooKeeperOptions
            {
                Servers = LockService.ZooKeeper.ConnectString.Parse(Cluster.ZooKeeper.ConnectString),
            }
        );
        await Eventually.TrueAsync(
            "the holder's znode is deleted",
            async () => await observer.GetChildrenAsync("/lockservice/locks/orphan") is null or { Names.Count: 0 },
            TimeSpan.FromSeconds(60)
        );
    }

    [Fact]
    public async Task Stopped_instance_responds_to_its_waiters_and_exits_cleanly()
    {
        string held = (await Cluster.Two.PostAsync("/v1/locks/contended/acquire", new { ttlMs = 60_000 })).Expect(200).Text("leaseId");
        Task<Response>[] waiting =
        [
            .. Enumerable.Range(0, 50).Select(_ => Cluster.One.PostAsync("/v1/locks/contended/acquire", new { waitMs = 60_000 })),
        ];
        await WaitForQueueLengthAsync("contended", 50);

        await Cluster.One.TerminateAsync();

        Response[] responses = await Eventually.CompletesAsync("all waiters get a response", Task.WhenAll(waiting));
        Assert.All(responses, response =>
            Assert.Equal((HttpStatusCode.ServiceUnavailable, "draining"), (response.Status, response.Text("code")))
        );
        Assert.Equal(0, await Eventually.CompletesAsync("the process exits", Cluster.One.Exited));
        await WaitForQueueLengthAsync("contended", 0);
        Assert.Equal(HttpStatusCode.NoContent, (await Cluster.Two.PostAsync("/v1/locks/contended/release", new { leaseId = held })).Status);
    }

    private Task WaitForQueueLengthAsync(string name, int length) =>
        Eventually.TrueAsync($"{length} wait for '{name}'", async () =>
            (await Cluster.Two.GetAsync($"/v1/locks/{name}")).Number("queueLength") == length
        );
}
