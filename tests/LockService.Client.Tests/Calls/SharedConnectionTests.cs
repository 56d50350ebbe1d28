using System.Collections.Concurrent;
using System.Net;
using LockService.Client.Calls;
using LockService.Contracts;
using LockService.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace LockService.Client.Tests.Calls;

/// <summary>A process that has much to say, on a network that fails.</summary>
[Collection(SharedService.Name)]
public sealed class SharedConnectionTests(BrittleService service) : IAsyncLifetime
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
    public async Task Many_requests_at_a_time_go_through_one_connection()
    {
        await SharedAsync(1);

        await Eventually.TrueAsync("a thousand changes are made, and none on a connection of its own", async () =>
        {
            int before = _seen.Count("/increment");
            await GoesOnAsync(1_000);
            return _seen.Count("/increment") == before;
        });
        Assert.All(_seen.Credentials, one => Assert.Equal("Bearer secret", one));
    }

    [Fact]
    public async Task Each_change_happens_once_although_the_connection_is_cut_again_and_again()
    {
        for (int cuts = 1; cuts <= 2; cuts++)
        {
            await SharedAsync(cuts);
            await GoesOnAsync(500);
            service.Link.Cut();
            await GoesOnAsync(500);
        }

        await EachHappenedOnceAsync();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_change_happens_once_although_the_service_is_restarted(bool inOrder)
    {
        await SharedAsync(1);
        await service.RestartAsync(inOrder);
        await SharedAsync(2);
        await GoesOnAsync(500);

        await EachHappenedOnceAsync();
    }

    [Fact]
    public async Task Where_no_socket_can_be_opened_requests_go_on_and_attempts_are_rare()
    {
        _seen.RefusesSockets = true;

        await SharedAsync(2);

        // The second attempt is made two seconds after the first one, by a timer that may be early by a tick.
        Assert.True(_seen.SocketTimes[1] - _seen.SocketTimes[0] > TimeSpan.FromSeconds(1.9));
        await GoesOnAsync(500);
        await EachHappenedOnceAsync();
    }

    [Fact]
    public async Task What_a_busy_process_has_done_is_forgotten_a_thousand_at_a_time()
    {
        await SharedAsync(1);
        await GoesOnAsync(3_000);

        await Eventually.TrueAsync("the service is told twice", () => _seen.Count("/v1/idempotency/forget") >= 2);
        await EachHappenedOnceAsync();
    }

    [Fact]
    public async Task A_quick_caller_gets_a_socket_although_it_is_alone()
    {
        await _stop.CancelAsync();
        await _flood;
        using var client = new SeenRequests();
        // By this clock all its requests come in one second, however slow the machine is.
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
    public async Task Whoever_leaves_a_line_among_many_holds_nothing_afterwards()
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
    public async Task A_message_that_is_no_JSON_is_refused_and_harms_no_other_request()
    {
        await SharedAsync(1);

        LockServiceException refused = await Assert.ThrowsAsync<LockServiceException>(() =>
            _client.Queues.EnqueueAsync(_name, new JsonText("1}},{\"id\":1"u8.ToArray()))
        );

        Assert.Equal(ErrorCodes.InvalidRequest, refused.Code);
        await GoesOnAsync(500);
        await EachHappenedOnceAsync();
    }

    private async Task CountAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            _counted.Enqueue(await _client.Counters.IncrementAsync(_name));
        }
    }

    /// <summary>Waits until a socket has been opened, or refused, so often.</summary>
    private Task SharedAsync(int times) =>
        Eventually.TrueAsync($"socket {times} is opened", () => _seen.SocketTimes.Length >= times, TimeSpan.FromSeconds(60));

    private async Task GoesOnAsync(int changes)
    {
        int before = _counted.Count;
        await Eventually.TrueAsync($"{changes} more changes are made", () => _counted.Count >= before + changes, TimeSpan.FromSeconds(60));
    }

    /// <summary>Nobody has the answer of another one, and the counter knows of no change that nobody was told of.</summary>
    private async Task EachHappenedOnceAsync()
    {
        await _stop.CancelAsync();
        await _flood;
        Assert.Equal(Enumerable.Range(1, _counted.Count), _counted.Select(one => (int)one.Value).Order());
        Assert.Equal(_counted.Count, (await _client.Counters.FindAsync(_name))!.Value);
    }

    /// <summary>Keeps what is sent in the usual way, and when sockets were opened.</summary>
    private sealed class SeenRequests() : DelegatingHandler(new SocketsHttpHandler())
    {
        private readonly ConcurrentQueue<(string Path, string? Credentials)> _requests = new();
        private readonly ConcurrentQueue<TimeSpan> _sockets = new();

        internal bool RefusesSockets { get; set; }

        internal TimeSpan[] SocketTimes => _sockets.ToArray();

        internal IEnumerable<string?> Credentials => _requests.Select(one => one.Credentials);

        internal int Count(string end) => _requests.Count(one => one.Path.EndsWith(end, StringComparison.Ordinal));

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string path = request.RequestUri!.AbsolutePath;
            _requests.Enqueue((path, request.Headers.Authorization?.ToString()));
            bool isSocket = path == "/v1/socket";
            HttpResponseMessage response =
                isSocket && RefusesSockets
                    ? new HttpResponseMessage(HttpStatusCode.BadRequest)
                    : await base.SendAsync(request, cancellationToken);
            if (isSocket && response.StatusCode == (RefusesSockets ? HttpStatusCode.BadRequest : HttpStatusCode.SwitchingProtocols))
            {
                _sockets.Enqueue(TimeProvider.System.GetElapsedTime(0));
            }

            return response;
        }
    }
}
