using System.Net;
using System.Text.Json.Nodes;
using LockService.Testing;
using Xunit;

namespace LockService.Api.Tests.EndToEnd.Bridges;

/// <summary>Interoperability between locks taken over HTTP and locks that Curator or kazoo take directly in ZooKeeper.</summary>
[Trait("Category", "Integration")]
public sealed class BridgedLockTests(BridgedClients clients) : IClassFixture<BridgedClients>
{
    public static TheoryData<string> Libraries => [BridgedClients.Curator, BridgedClients.Mutex, BridgedClients.Kazoo, BridgedClients.Lock];

    public static TheoryData<string> LibrariesWithReaders => [BridgedClients.Curator, BridgedClients.Kazoo];

    [Theory, MemberData(nameof(Libraries))]
    public async Task Bridged_and_HTTP_holders_exclude_each_other(string library)
    {
        string name = $"{library}-contended";
        var witness = new ExclusionWitness();
        Task http = Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(async client =>
                {
                    for (int i = 0; i < 15; i++)
                    {
                        Response grant = await AcquireAsync(client, name);
                        witness.Enter(grant.Number("fencingToken"));
                        await Task.Yield();
                        witness.Leave();
                        await ReleaseAsync(client + 1, name, grant);
                    }
                })
        );
        Task bridged = Task.WhenAll(
            Enumerable
                .Range(0, 3)
                .Select(async contender =>
                {
                    for (int i = 0; i < 10; i++)
                    {
                        Assert.True(await clients[library].AcquireAsync(contender, PathOf(name), shared: false));
                        witness.EnterWithoutToken();
                        await Task.Yield();
                        witness.Leave();
                        await clients[library].ReleaseAsync(contender);
                    }
                })
        );

        await Task.WhenAll(http, bridged);

        Assert.Equal(90, witness.Entered);
    }

    [Theory, MemberData(nameof(LibrariesWithReaders))]
    public async Task Readers_share_the_lock_and_writers_wait_for_both_bridged_and_HTTP_readers(string library)
    {
        string name = $"{library}-shared";
        Assert.True(await clients[library].AcquireAsync(0, PathOf(name), shared: true));
        Response reader = await AcquireAsync(0, name, mode: "shared");
        Response refused = await clients.Cluster.Two.PostAsync($"/v1/locks/{name}/acquire", new { });
        Assert.Equal((HttpStatusCode.Conflict, 2), (refused.Status, refused.Json["holders"]!.AsArray().Count));

        Task<bool> writer = clients[library].AcquireAsync(1, PathOf(name), shared: false);
        await WaitForQueueLengthAsync(name, 1);
        Task<Response> last = AcquireAsync(1, name);
        await WaitForQueueLengthAsync(name, 2);
        await clients[library].ReleaseAsync(0);
        await WaitForHoldersAsync(name, 1);
        Assert.False(writer.IsCompleted, "the bridged writer has the lock beside a reader");
        await ReleaseAsync(1, name, reader);

        Assert.True(await Eventually.CompletesAsync("the bridged writer is served", writer));
        Assert.False(last.IsCompleted, "the writer over HTTP has the lock beside a bridged one");
        await clients[library].ReleaseAsync(1);
        await ReleaseAsync(0, name, await Eventually.CompletesAsync("the writer over HTTP is served", last));
    }

    [Theory, MemberData(nameof(Libraries))]
    public async Task Bridged_waiter_is_visible_and_gets_the_lock_when_the_lease_is_released(string library)
    {
        string name = $"{library}-released";
        Response grant = await AcquireAsync(0, name);
        Task<bool> bridged = clients[library].AcquireAsync(0, PathOf(name), shared: false);
        string waiter = (string)(await WaitForQueueLengthAsync(name, 1)).Json["waiters"]![0]!["owner"]!;
        Assert.NotEmpty(waiter);

        await ReleaseAsync(1, name, grant);

        Assert.True(await Eventually.CompletesAsync("the bridged waiter is served", bridged));
        JsonObject holder = Assert.Single((await clients.Cluster.One.GetAsync($"/v1/locks/{name}")).Json["holders"]!.AsArray())!.AsObject();
        Assert.Equal((waiter, "exclusive"), ((string)holder["owner"]!, (string)holder["mode"]!));
        Assert.True(holder.ContainsKey("remainingMs") && holder["remainingMs"] is null);
        await clients[library].ReleaseAsync(0);
    }

    [Theory, MemberData(nameof(Libraries))]
    public async Task Bridged_waiter_gets_the_lock_when_the_lease_expires(string library)
    {
        string name = $"{library}-expired";
        Response grant = await AcquireAsync(0, name, ttlMs: 10_000);

        Assert.True(await clients[library].AcquireAsync(0, PathOf(name), shared: false));

        Response renewed = await clients.Cluster.One.PostAsync($"/v1/locks/{name}/renew", new { leaseId = grant.Text("leaseId") });
        Assert.Equal(HttpStatusCode.Gone, renewed.Status);
        await clients[library].ReleaseAsync(0);
    }

    [Theory, MemberData(nameof(Libraries))]
    public async Task HTTP_waiter_gets_the_lock_when_the_bridged_holder_releases_it(string library)
    {
        string name = $"{library}-given";
        Assert.True(await clients[library].AcquireAsync(0, PathOf(name), shared: false));
        Task<Response> waiter = AcquireAsync(0, name);
        await WaitForQueueLengthAsync(name, 1);

        await clients[library].ReleaseAsync(0);

        await ReleaseAsync(1, name, await Eventually.CompletesAsync("the waiter over HTTP is served", waiter));
    }

    [Theory, MemberData(nameof(Libraries))]
    public async Task HTTP_waiter_gets_the_lock_when_the_bridged_holders_session_expires(string library)
    {
        string name = $"{library}-died";
        await using IBridgedClient dying = clients.StartNew(library);
        Assert.True(await dying.AcquireAsync(0, PathOf(name), shared: false));
        Task<Response> waiter = AcquireAsync(0, name);
        await WaitForQueueLengthAsync(name, 1);

        dying.Kill();

        await ReleaseAsync(1, name, await Eventually.CompletesAsync("the waiter over HTTP is served", waiter));
    }

    /// <summary>
    /// By default, kazoo's <c>ReadLock</c> also waits for later writers, which would deadlock with a writer that waits for it.
    /// </summary>
    [Theory, MemberData(nameof(LibrariesWithReaders))]
    public async Task A_bridged_reader_is_served_before_a_writer_that_came_after_it(string library)
    {
        string name = $"{library}-order";
        Response first = await AcquireAsync(0, name);
        Task<bool> reader = clients[library].AcquireAsync(0, PathOf(name), shared: true);
        await WaitForQueueLengthAsync(name, 1);
        Task<Response> second = AcquireAsync(0, name);
        await WaitForQueueLengthAsync(name, 2);

        await ReleaseAsync(1, name, first);

        Assert.True(await reader);
        Assert.False(second.IsCompleted, "the writer has the lock beside the reader");
        await clients[library].ReleaseAsync(0);
        await ReleaseAsync(1, name, await Eventually.CompletesAsync("the writer is served", second));
    }

    private static string PathOf(string name) => $"/app/locks/{name}";

    private async Task<Response> AcquireAsync(int instance, string name, string mode = "exclusive", int ttlMs = 60_000)
    {
        Response grant = await clients
            .Cluster[instance]
            .PostAsync(
                $"/v1/locks/{name}/acquire",
                new
                {
                    ttlMs,
                    waitMs = 60_000,
                    mode,
                }
            );
        Assert.True(grant.Status == HttpStatusCode.OK, grant.ToString());
        return grant;
    }

    private async Task ReleaseAsync(int instance, string name, Response grant)
    {
        Response released = await clients.Cluster[instance].PostAsync($"/v1/locks/{name}/release", new { leaseId = grant.Text("leaseId") });
        Assert.True(released.Status == HttpStatusCode.NoContent, released.ToString());
    }

    private Task<Response> WaitForQueueLengthAsync(string name, int length) =>
        WaitForStateAsync(name, $"{length} wait for '{name}'", state => state.Number("queueLength") == length);

    private Task<Response> WaitForHoldersAsync(string name, int count) =>
        WaitForStateAsync(name, $"{count} hold '{name}'", state => state.Json["holders"]!.AsArray().Count == count);

    private async Task<Response> WaitForStateAsync(string name, string reason, Func<Response, bool> condition)
    {
        Response state = null!;
        await Eventually.TrueAsync(reason, async () => condition(state = await clients.Cluster.Two.GetAsync($"/v1/locks/{name}")));
        return state;
    }
}
