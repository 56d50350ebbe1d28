using System.Collections.Concurrent;
using System.Net;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>The WebSocket under a flood of increments, with a network that fails.</summary>
[Collection(SharedService.Name)]
public sealed class SharedConnectionTests(ServiceFixture service) : IAsyncLifetime
{
    private readonly string _name = $"shared-{Guid.NewGuid():n}";
    private readonly SeenRequests _seen = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<IncrementReply> _counted = new();
    private LockServiceClient _client = null!;
    private Task _flood = Task.CompletedTask;

    public Task InitializeAsync()
    {
        _client = new LockServiceClient(
            new LockServiceOptions
            {
                Url = service.Address,
                Handler = _seen,
                Key = "secret",
            }
        );
        _flood = Task.WhenAll(Enumerable.Range(0, 64).Select(_ => CountAsync()));
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _flood;
        await _client.DisposeAsync();
        _stop.Dispose();
        _seen.Dispose();
    }

    [Fact]
    public async Task Concurrent_requests_share_one_WebSocket()
    {
        await SharedAsync(1);

        await Eventually.TrueAsync("a thousand increments go over the WebSocket", async () =>
        {
            int before = _seen.Count("/increment");
            await ProgressAsync(1_000);
            return _seen.Count("/increment") == before;
        });
        Assert.All(_seen.Credentials, one => Assert.Equal("Bearer secret", one));
    }

    [Fact]
    public async Task Increments_apply_exactly_once_across_connection_cuts()
    {
        for (int cuts = 1; cuts <= 2; cuts++)
        {
            await SharedAsync(cuts);
            await ProgressAsync(500);
            service.Link.Cut();
            await ProgressAsync(500);
        }

        await AssertExactlyOnceAsync();
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Increments_apply_exactly_once_across_a_restart(bool gracefully)
    {
        await SharedAsync(1);
        await service.RestartAsync(gracefully);
        await SharedAsync(2);
        await ProgressAsync(500);

        await AssertExactlyOnceAsync();
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Rejected_WebSocket_falls_back_to_HTTP_and_backs_off()
    {
        _seen.RejectsSockets = true;

        await SharedAsync(2);

        // The second attempt follows after two seconds. A timer may fire a tick early.
        Assert.True(_seen.SocketTimes[1] - _seen.SocketTimes[0] > TimeSpan.FromSeconds(1.9));
        await ProgressAsync(500);
        await AssertExactlyOnceAsync();
    }

    [Fact]
    public async Task Single_fast_caller_opens_a_WebSocket()
    {
        await _stop.CancelAsync();
        await _flood;
        using var client = new SeenRequests();
        // The manual clock puts all requests into one second, however slow the machine is.
        using var alone = new ServiceCaller(
            new LockServiceOptions
            {
                Url = service.Address,
                Handler = client,
                Key = "secret",
            },
            new ManualClock(),
            NullLogger.Instance
        );
        var counters = new Counters(alone);

        await Eventually.TrueAsync("a socket is opened", async () =>
        {
            for (int i = 0; i < 20; i++)
            {
                await counters.IncrementAsync(_name);
            }

            return client.SocketTimes.Length > 0;
        });
    }

    [Fact]
    public async Task Renewals_have_a_connection_of_their_own()
    {
        await SharedAsync(1);
        int before = _seen.Count("/v1/leases/renew");

        await using LockHandle? held = await _client.Locks.TryAcquireAsync(_name, new LockOptions { Ttl = TimeSpan.FromSeconds(3) });

        await Eventually.TrueAsync("it is renewed", () => _seen.Count("/v1/leases/renew") > before);
        Assert.True(held!.IsHeld);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Waiters_cancelled_over_the_WebSocket_hold_nothing_afterwards()
    {
        await SharedAsync(1);
        LockHandle? held = await _client.Locks.TryAcquireAsync(_name);
        using var leave = new CancellationTokenSource();
        Task<LockHandle?>[] waiting =
        [
            .. Enumerable
                .Range(0, 40)
                .Select(_ => _client.Locks.TryAcquireAsync(_name, new LockOptions { Wait = Timeout.InfiniteTimeSpan }, leave.Token)),
        ];
        await Eventually.TrueAsync("all wait", async () => (await _client.Locks.GetAsync(_name)).QueueLength == 40);

        await leave.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));
        await held!.DisposeAsync();
        await Eventually.TrueAsync("the lock is free", async () => await _client.Locks.GetAsync(_name) is { Held: false, QueueLength: 0 });
    }

    [Fact]
    public async Task Malformed_body_is_rejected_without_affecting_other_requests()
    {
        await SharedAsync(1);

        LockServiceException refused = await Assert.ThrowsAsync<LockServiceException>(() =>
            _client.Queues.EnqueueAsync(_name, new JsonText("1}},{\"id\":1"u8.ToArray()))
        );

        Assert.Equal(ErrorCodes.InvalidRequest, refused.Code);
        await ProgressAsync(500);
        await AssertExactlyOnceAsync();
    }

    private async Task CountAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            _counted.Enqueue(await _client.Counters.IncrementAsync(_name));
        }
    }

    /// <summary>Waits until the given number of WebSockets have been opened or rejected.</summary>
    private Task SharedAsync(int times) =>
        Eventually.TrueAsync($"socket {times} is opened", () => _seen.SocketTimes.Length >= times, TimeSpan.FromSeconds(60));

    private async Task ProgressAsync(int changes)
    {
        int before = _counted.Count;
        await Eventually.TrueAsync(
            $"{changes} more increments are applied",
            () => _counted.Count >= before + changes,
            TimeSpan.FromSeconds(60)
        );
    }

    /// <summary>Checks that every caller got a distinct value, and that the counter has no extra increments.</summary>
    private async Task AssertExactlyOnceAsync()
    {
        await _stop.CancelAsync();
        await _flood;
        Assert.Equal(Enumerable.Range(1, _counted.Count), _counted.Select(one => (int)one.Value).Order());
        Assert.Equal(_counted.Count, (await _client.Counters.GetAsync(_name))!.Value);
    }

    /// <summary>Records the HTTP requests and the times of WebSocket handshakes.</summary>
    private sealed class SeenRequests() : DelegatingHandler(new SocketsHttpHandler())
    {
        private readonly ConcurrentQueue<(string Path, string? Credentials)> _requests = new();
        private readonly ConcurrentQueue<TimeSpan> _sockets = new();

        internal bool RejectsSockets { get; set; }

        internal TimeSpan[] SocketTimes => _sockets.ToArray();

        internal IEnumerable<string?> Credentials => _requests.Select(one => one.Credentials);

        internal int Count(string end) => _requests.Count(one => one.Path.EndsWith(end, StringComparison.Ordinal));

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string path = request.RequestUri!.AbsolutePath;
            _requests.Enqueue((path, request.Headers.Authorization?.ToString()));
            bool isSocket = path == "/v1/socket";
            HttpResponseMessage response =
                isSocket && RejectsSockets
                    ? new HttpResponseMessage(HttpStatusCode.BadRequest)
                    : await base.SendAsync(request, cancellationToken);
            if (isSocket && response.StatusCode == (RejectsSockets ? HttpStatusCode.BadRequest : HttpStatusCode.SwitchingProtocols))
            {
                _sockets.Enqueue(TimeProvider.System.GetElapsedTime(0));
            }

            return response;
        }
    }
}
