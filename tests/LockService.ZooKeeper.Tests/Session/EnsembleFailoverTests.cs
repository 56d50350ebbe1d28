using System.Net;
using LockService.Testing;
using Xunit;

namespace LockService.ZooKeeper.Tests.Session;

/// <summary>The tests that share one ensemble. Each test restarts the servers that it stopped.</summary>
[CollectionDefinition(Name)]
public sealed class SharedEnsemble : ICollectionFixture<EnsembleFixture>
{
    public const string Name = "one ensemble for all";
}

/// <summary>Session failover and write ordering on a three-server ensemble.</summary>
[Collection(SharedEnsemble.Name)]
[Trait("Category", "Integration")]
public sealed class EnsembleFailoverTests(EnsembleFixture fixture) : IAsyncLifetime
{
    private static readonly TimeSpan s_recovery = TimeSpan.FromSeconds(60);
    private readonly ZooKeeperEnsemble _ensemble = fixture.Ensemble;
    private readonly string _root = $"/{Guid.NewGuid():N}";

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _ensemble.RestoreAsync();

    [Fact]
    public async Task Pinned_session_moves_to_a_leader_that_has_two_addresses()
    {
        ZooKeeperServer leader = await _ensemble.LeaderAsync();
        ZooKeeperServer follower = (await _ensemble.FollowersAsync())[0];
        using var second = new Link(leader.Port);
        await using var client = new ZooKeeperClient(PatientOptions.For(follower.ConnectString) with { Pin = new EnsemblePin() });
        await client.WhenConnectedAsync();
        client.UpdateServers(ConnectString.Parse($"{_ensemble.ConnectString},127.0.0.1:{second.Port}").Servers);
        SessionStatus connected = client.Status;

        // The client uses the new list from its next connection on.
        await follower.StopAsync();
        await Eventually.CompletesAsync("the client notices", connected.Next);
        await Eventually.CompletesAsync("the client has reconnected", client.WhenConnectedAsync());
        connected = client.Status;
        client.Move(connected, new ServerAddress("127.0.0.1", new IPEndPoint(IPAddress.Loopback, leader.Port)));
        await Eventually.CompletesAsync("the client disconnects", connected.Next);
        await Eventually.CompletesAsync("the client has moved", client.WhenConnectedAsync());

        Assert.Same(leader, _ensemble.ServerOf(client));
    }

    [Fact]
    public async Task Session_fails_over_with_its_ephemeral_znodes_and_watches_when_its_follower_crashes()
    {
        await using ZooKeeperClient client = await ClientOfFollowersAsync();
        await using var other = new ZooKeeperClient(PatientOptions.For(_ensemble.ConnectString));
        await client.CreateAsync(_root, mode: CreateMode.Ephemeral);
        Watched<NodeData>? watched = await client.WatchDataAsync(_root);
        long session = client.SessionId;
        ZooKeeperServer used = _ensemble.ServerOf(client);
        Task<SessionStatus> lost = client.Status.Next;

        await used.StopAsync();
        await Eventually.CompletesAsync("the client notices", lost);
        await Eventually.CompletesAsync("the client has moved", client.WhenConnectedAsync());

        Assert.NotSame(used, _ensemble.ServerOf(client));
        Assert.Equal(session, client.SessionId);
        Assert.Equal(session, (await client.ExistsAsync(_root))?.EphemeralOwner);
        Assert.False(watched!.Watch.Changed.IsCompleted);
        await Eventually.CompletesAsync("another session writes", WriteUntilDoneAsync(other, _root), s_recovery);
        await Eventually.CompletesAsync("the watch reports", watched.Watch.Changed);
    }

    [Fact]
    public async Task Writes_resume_in_a_higher_zxid_epoch_after_the_leader_crashes()
    {
        await using ZooKeeperClient client = await ClientOfFollowersAsync();
        long before = (await client.CreateAsync(_root)).Stat!.Value.CreatedZxid;
        long session = client.SessionId;

        await (await _ensemble.LeaderAsync()).StopAsync();
        Stat after = await Eventually.CompletesAsync("a write succeeds", WriteUntilDoneAsync(client, _root), s_recovery);

        Assert.True(after.ModifiedZxid >> 32 > before >> 32, $"epochs {before:x} and {after.ModifiedZxid:x}");
        Assert.Equal(session, client.SessionId);
        Assert.Equal(SessionState.Connected, client.Status.State);
    }

    [Fact]
    public async Task Session_survives_and_reconnects_are_rate_limited_while_the_quorum_is_lost()
    {
        ZooKeeperProxy[] proxies = [.. _ensemble.Servers.Select(server => new ZooKeeperProxy(server.Port))];
        await using var client = new ZooKeeperClient(PatientOptions.For(string.Join(',', proxies.Select(proxy => proxy.ConnectString))));
        await client.CreateAsync(_root, mode: CreateMode.Ephemeral);
        long session = client.SessionId;
        Task<SessionStatus> lost = client.Status.Next;

        // Without a quorum, the remaining server accepts connections and then closes them.
        await Task.WhenAll((await _ensemble.FollowersAsync()).Select(server => server.StopAsync()));
        await Eventually.CompletesAsync("the client notices", lost);
        long start = TimeProvider.System.GetTimestamp();
        int before = proxies.Sum(proxy => proxy.Accepted);
        await Eventually.TrueAsync("22 attempts have happened", () => proxies.Sum(proxy => proxy.Accepted) >= before + 22, s_recovery);
        TimeSpan took = TimeProvider.System.GetElapsedTime(start);
        await _ensemble.RestoreAsync();

        // The first 16 attempts may be immediate. The rate limit delays each further one by more than a second.
        Assert.True(took >= TimeSpan.FromSeconds(5), $"22 attempts within {took}");
        Assert.Equal(
            session,
            (await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync(_root), s_recovery))?.EphemeralOwner
        );
        Array.ForEach(proxies, proxy => proxy.Dispose());
    }

    [Fact]
    public async Task Session_fails_over_from_a_frozen_follower_without_expiring()
    {
        // The client notices the silence after two thirds of the timeout. The last third has to cover the failover and any stall.
        await using ZooKeeperClient client = await ClientOfFollowersAsync(sessionTimeout: TimeSpan.FromSeconds(21));
        await client.CreateAsync(_root, mode: CreateMode.Ephemeral);
        long session = client.SessionId;
        ZooKeeperServer used = _ensemble.ServerOf(client);
        Task<SessionStatus> lost = client.Status.Next;

        await used.FreezeAsync();
        Task<Stat?> waiting = client.ExistsAsync(_root);

        SessionStatus gone = await Eventually.CompletesAsync("the silence is noticed", lost);
        Assert.True(
            TimeProvider.System.GetElapsedTime(gone.Since) > client.SessionTimeout / 3,
            "the disconnection is dated from the unanswered request"
        );
        await Assert.ThrowsAsync<ConnectionLossException>(() => waiting);
        Assert.Equal(session, (await Eventually.CompletesAsync("the client has moved", client.ExistsAsync(_root)))?.EphemeralOwner);
        Assert.NotSame(used, _ensemble.ServerOf(client));

        // The leader has dropped the frozen follower. If it were only resumed, it could accept and then lose the next test's client.
        await used.StopAsync();
    }

    [Fact]
    public async Task Request_delivered_after_its_session_has_moved_has_no_effect()
    {
        IReadOnlyList<ZooKeeperServer> followers = await _ensemble.FollowersAsync();
        using var first = new ZooKeeperProxy(followers[0].Port);
        using var second = new ZooKeeperProxy(followers[1].Port);
        await using var client = new ZooKeeperClient(
            PatientOptions.For($"{first.ConnectString},{second.ConnectString}") with
            {
                RequestTimeout = TimeSpan.FromSeconds(10),
            }
        );
        await client.CreateAsync(_root);
        (ZooKeeperProxy used, ZooKeeperServer behind) = first.Connects.Count > 0 ? (first, followers[0]) : (second, followers[1]);
        await using var other = new ZooKeeperClient(PatientOptions.For(behind.ConnectString));
        await other.SyncAsync("/");

        used.Stall(ProxyDirections.ToServer);
        Task<CreatedNode> late = client.CreateAsync($"{_root}/n-", mode: CreateMode.PersistentSequential);
        await Assert.ThrowsAsync<ConnectionLossException>(() => late);
        CreatedNode created = await Eventually.CompletesAsync(
            "the session has moved",
            client.CreateAsync($"{_root}/n-", mode: CreateMode.PersistentSequential)
        );
        used.Resume();
        await Eventually.TrueAsync("the old request is delivered", () => used.Requests.Any(IsLateCreate));

        // Make sure that the late request has been processed before checking that it had no effect. This write goes through the same
        // follower and is sent later, so it cannot reach the leader before the late request.
        await other.CreateAsync($"{_root}/after");
        await client.SyncAsync(_root);
        NodeChildren? children = await client.GetChildrenAsync(_root);
        Assert.Equal(["after", created.Path[(_root.Length + 1)..]], children!.Names.Order());

        static bool IsLateCreate(ProxiedRequest request) =>
            request.Connection == 1 && request.Kind == RequestKind.Create2 && request.Xid > 1;
    }

    [Fact]
    public async Task Server_with_older_data_closes_the_connection_and_the_session_resumes_elsewhere()
    {
        await using ZooKeeperServer older = await ZooKeeperServer.StartNewAsync();
        IReadOnlyList<ZooKeeperServer> followers = await _ensemble.FollowersAsync();
        using var proxy = new ZooKeeperProxy(followers[0].Port);
        await using var client = new ZooKeeperClient(PatientOptions.For(proxy.ConnectString));
        await client.CreateAsync(_root, mode: CreateMode.Ephemeral);
        long session = client.SessionId;

        // This new server's last zxid is lower than the zxid that the session has seen.
        proxy.Retarget(older.Port);
        await proxy.CutAsync(client);
        await Eventually.TrueAsync("the status reports the rejection", () =>
            client.Status.Failure?.Contains("older than what this session has seen", StringComparison.Ordinal) == true
        );
        proxy.Retarget(followers[1].Port);

        Assert.Equal(session, (await Eventually.CompletesAsync("the session is resumed", client.ExistsAsync(_root)))?.EphemeralOwner);
    }

    private static async Task<Stat> WriteUntilDoneAsync(ZooKeeperClient client, string path)
    {
        while (true)
        {
            try
            {
                return await client.SetDataAsync(path, "x"u8.ToArray(), -1);
            }
            catch (ConnectionLossException)
            {
                // The write is unconditional, so it is safe to retry.
            }
        }
    }

    /// <summary>Returns a connected client whose connect string lists only the two followers.</summary>
    private async Task<ZooKeeperClient> ClientOfFollowersAsync(TimeSpan? sessionTimeout = null)
    {
        IReadOnlyList<ZooKeeperServer> followers = await _ensemble.FollowersAsync();
        ZooKeeperOptions options = PatientOptions.For(string.Join(',', followers.Select(server => server.ConnectString)));
        var client = new ZooKeeperClient(options with { SessionTimeout = sessionTimeout ?? options.SessionTimeout });
        await Eventually.CompletesAsync("a follower is connected", client.WhenConnectedAsync());
        return client;
    }
}
