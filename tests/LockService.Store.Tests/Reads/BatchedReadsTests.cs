using LockService.Recipes.Testing;
using LockService.Store.Batching;
using LockService.Store.Reads;
using LockService.Testing;
using LockService.ZooKeeper;
using Xunit;

namespace LockService.Store.Tests.Reads;

/// <summary>Tests how <see cref="BatchedReads"/> combines concurrent reads into requests.</summary>
public sealed class BatchedReadsTests(ZooKeeperFixture zooKeeper) : IClassFixture<ZooKeeperFixture>, IAsyncLifetime
{
    private readonly BatchedReads _reads = new(FakeLogs.UnloggedWork);
    private ZooKeeperProxy _proxy = null!;
    private ZooKeeperClient _client = null!;

    public async ValueTask InitializeAsync()
    {
        _proxy = new ZooKeeperProxy(zooKeeper.Server.Port);
        _client = new ZooKeeperClient(
            new ZooKeeperOptions { Servers = ConnectString.Parse(_proxy.ConnectString + await zooKeeper.NewRootAsync()) }
        );
        await _client.CreateAsync("/a");
        await _client.CreateAsync("/a/one", "1"u8.ToArray());
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        _proxy.Dispose();
    }

    [Fact]
    public async Task Reads_that_find_no_idle_queue_share_the_next_request_and_its_sync()
    {
        _proxy.Stall(ProxyDirections.ToClient);
        Task<DirectoryListing?[]> first = OccupyQueuesAsync();
        Task<DirectoryListing?>[] others =
        [
            .. Enumerable.Range(0, 50).Select(i => _reads.ListAsync(_client, i % 2 == 0 ? "/a" : "/none", Freshness.Latest, default)),
        ];
        Task<NodeData?[]> data = _reads.GetDataAsync(_client, ["/a/one", "/a/none"], Freshness.Session, default);
        _proxy.Resume();

        Assert.All(await first, listing => Assert.Equal(["one"], listing!.Names));
        DirectoryListing?[] listed = await Task.WhenAll(others);
        Assert.All(listed.Where((_, i) => i % 2 == 0), listing => Assert.Equal(["one"], listing!.Names));
        Assert.All(listed.Where((_, i) => i % 2 == 1), Assert.Null);
        Assert.Equal(["1"u8.ToArray(), null], (await data).Select(node => node?.Data.ToArray()));
        Assert.Equal(BatchRouter.Batchers + 1, _proxy.Requests.Count(request => request.Kind == RequestKind.MultiRead));
        Assert.Equal(1, _proxy.Requests.Count(request => request.Kind == RequestKind.Sync));
    }

    [Fact]
    public async Task Stats_that_find_no_idle_queue_share_a_sync_and_ask_once_for_each_znode()
    {
        _proxy.Stall(ProxyDirections.ToClient);
        Task first = OccupyQueuesAsync();
        Task<Stat?>[] stats =
        [
            .. Enumerable.Range(0, 50).Select(i => _reads.ExistsAsync(_client, i % 2 == 0 ? "/a" : "/none", Freshness.Leader, default)),
        ];
        _proxy.Resume();

        await first;
        Assert.Equal(
            Enumerable.Range(0, 50).Select(i => i % 2 == 0 ? 1 : (int?)null),
            (await Task.WhenAll(stats)).Select(stat => stat?.ChildCount)
        );
        Assert.Equal(BatchRouter.Batchers, _proxy.Requests.Count(request => request.Kind == RequestKind.MultiRead));
        Assert.Equal(2, _proxy.Requests.Count(request => request.Kind == RequestKind.Exists));
        Assert.Equal(1, _proxy.Requests.Count(request => request.Kind == RequestKind.Sync));
    }

    [Fact]
    public async Task Reads_beyond_the_batch_size_are_split_into_further_requests()
    {
        _proxy.Stall(ProxyDirections.ToClient);
        Task<DirectoryListing?>[] all =
        [
            .. Enumerable.Range(0, 301).Select(_ => _reads.ListAsync(_client, "/a", Freshness.Session, default)),
        ];
        _proxy.Resume();

        Assert.All(await Task.WhenAll(all), listing => Assert.Single(listing!.Names));
        Assert.Equal(BatchRouter.Batchers + 3, _proxy.Requests.Count(request => request.Kind == RequestKind.MultiRead));
    }

    [Theory]
    [InlineData(false, 9)]
    [InlineData(true, 2)]
    public async Task Large_reads_are_split_by_their_expected_replies_unless_they_are_identical(bool areIdentical, int maxRequests)
    {
        const int half = BatchedReads.LargestReplyBytes / 2;
        _proxy.Stall(ProxyDirections.ToClient);
        Task[] all =
        [
            .. Enumerable
                .Range(0, 16)
                .Select(i => _reads.GetDataAsync(_client, [areIdentical ? "/a" : $"/{i}"], Freshness.Latest, default, half)),
        ];
        _proxy.Resume();

        await Task.WhenAll(all);
        int requests = _proxy.Requests.Count(request => request.Kind == RequestKind.MultiRead);
        Assert.InRange(requests, maxRequests - 1, maxRequests);
        Assert.Equal(requests, _proxy.Requests.Count(request => request.Kind == RequestKind.Sync));
    }

    [Theory]
    [InlineData(null, 33, 64)]
    [InlineData(10, 33, 64)]
    [InlineData(16 * 1024, 1, 16)]
    public async Task Backlog_of_large_reads_fills_each_round_trip_by_actual_sizes_up_to_four_times_the_expected_limit(
        int? actualBytes,
        int atLeast,
        int atMost
    )
    {
        const int expectedBytes = 16 * 1024;
        var reads = new BatchedReads(FakeLogs.UnloggedWork, maxReplyBytes: 16 * expectedBytes);
        string[] paths = [.. Enumerable.Range(0, 800).Select(i => $"/{i}")];
        if (actualBytes is { } bytes)
        {
            await Task.WhenAll(paths.Select(path => _client.CreateAsync(path, new byte[bytes])));
        }

        _proxy.Stall(ProxyDirections.ToClient);
        Task<(ReadBatchResult Result, int First)>[] all =
        [
            .. paths.Select(path => reads.ReadAsync(_client, [new(path, ExpectedBytes: expectedBytes)], Freshness.Quorum, default)),
        ];
        _proxy.Resume();

        (ReadBatchResult Result, int First)[] results = await Task.WhenAll(all);
        Assert.All(results, read => Assert.Equal(actualBytes, read.Result.Data(read.First)?.Data.Length));
        int mostPerRoundTrip = results.Max(read => read.First) + 1;
        Assert.InRange(mostPerRoundTrip, atLeast, atMost);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(500)]
    public async Task Readers_of_one_large_znode_do_not_ask_for_its_size(int readers)
    {
        _proxy.Stall(ProxyDirections.ToClient);
        Task[] all =
        [
            .. Enumerable.Range(0, readers).Select(_ => _reads.GetDataAsync(_client, ["/a"], Freshness.Latest, default, 256 * 1024)),
        ];
        _proxy.Resume();

        await Task.WhenAll(all);
        Assert.DoesNotContain(_proxy.Requests, request => request.Kind == RequestKind.Exists);
    }

    [Fact]
    public async Task Read_that_exceeds_the_reply_limit_stays_one_request()
    {
        NodeData?[] nodes = await _reads.GetDataAsync(
            _client,
            ["/a", "/a/one"],
            Freshness.Session,
            default,
            BatchedReads.LargestReplyBytes
        );

        Assert.All(nodes, Assert.NotNull);
        Assert.Single(_proxy.Requests, request => request.Kind == RequestKind.MultiRead);
    }

    [Fact]
    public async Task Empty_read_sends_no_request()
    {
        Assert.Empty(await _reads.ListAsync(_client, [], Freshness.Latest, default));
        Assert.Empty(await _reads.GetDataAsync(_client, [], Freshness.Latest, default));
        Assert.DoesNotContain(_proxy.Requests, request => request.Kind is RequestKind.MultiRead or RequestKind.Sync);
    }

    [Fact]
    public async Task Cancelled_read_does_not_affect_the_others_in_its_batch()
    {
        using var leave = new CancellationTokenSource();
        _proxy.Stall(ProxyDirections.ToClient);
        Task ahead = OccupyQueuesAsync();
        Task<DirectoryListing?> leaving = _reads.ListAsync(_client, "/a", Freshness.Session, leave.Token);
        Task<DirectoryListing?> staying = _reads.ListAsync(_client, "/a", Freshness.Session, default);
        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leaving);
        _proxy.Resume();

        await ahead;
        Assert.Single((await Eventually.CompletesAsync("the other call completes", staying))!.Names);
    }

    [Theory]
    [InlineData(RequestKind.MultiRead)]
    [InlineData(RequestKind.Sync)]
    public async Task Lost_reply_fails_the_batch_and_a_retry_succeeds(RequestKind kind)
    {
        Task struck = _proxy.DropNextReply(kind);

        await Assert.ThrowsAsync<ConnectionLossException>(() => _reads.ListAsync(_client, "/a", Freshness.Latest, default));

        await struck;
        Assert.Single((await ListAgainAsync(Freshness.Latest))!.Names);
    }

    [Fact]
    public async Task Read_on_an_ended_session_fails()
    {
        await zooKeeper.Server.KillSessionAsync(_client);

        await Assert.ThrowsAsync<SessionEndedException>(() => ListAgainAsync(Freshness.Session));
    }

    private Task<DirectoryListing?[]> OccupyQueuesAsync() =>
        Task.WhenAll(Enumerable.Range(0, BatchRouter.Batchers).Select(_ => _reads.ListAsync(_client, "/a", Freshness.Session, default)));

    /// <summary>Retries a read across reconnects until it succeeds.</summary>
    private async Task<DirectoryListing?> ListAgainAsync(Freshness freshness)
    {
        while (true)
        {
            try
            {
                return await _reads.ListAsync(_client, "/a", freshness, default);
            }
            catch (ConnectionLossException)
            {
                // The client is reconnecting, and the next request waits for that.
            }
        }
    }
}
