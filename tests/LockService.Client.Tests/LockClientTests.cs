using System.Net.Sockets;
using LockService.Client.Calls;
using LockService.Contracts.Locks;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Locks against a real service, over a network that fails.</summary>
public sealed class LockClientTests(ServiceFixture service) : IClassFixture<ServiceFixture>
{
    /// <summary>An acquire that is too slow for this TTL is retried, and may have to wait for its own earlier lease.</summary>
    private static readonly LockOptions s_short = new() { Ttl = TimeSpan.FromSeconds(2), Wait = TimeSpan.FromMinutes(1) };

    [Fact]
    public async Task Lock_is_exclusive_until_its_handle_is_disposed()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockServiceClient other = service.NewClient();

        LockHandle held = (await client.Locks.TryAcquireAsync("one"))!;
        Assert.Null(await other.Locks.TryAcquireAsync("one"));
        await held.DisposeAsync();
        await using LockHandle? next = await other.Locks.TryAcquireAsync("one");

        Assert.False(held.IsHeld);
        Assert.Throws<LeaseLostException>(held.ThrowIfLost);
        Assert.True(next!.FencingToken > held.FencingToken);
    }

    [Fact]
    public async Task Acquire_of_a_held_lock_reports_the_holder()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle held = await client.Locks.AcquireAsync("needed");

        LockServiceException refusal = await Assert.ThrowsAsync<LockServiceException>(() =>
            client.Locks.AcquireAsync("needed", new() { Wait = TimeSpan.Zero })
        );

        Assert.Equal(held.FencingToken, Assert.Single(Assert.IsType<LockHeldProblem>(refusal.Problem).Holders!).FencingToken);
    }

    [Fact]
    public async Task Disposing_the_client_marks_its_handles_as_lost()
    {
        LockServiceClient client = service.NewClient();
        LockHandle held = await client.Locks.AcquireAsync("outlived");

        ValueTask disposal = client.DisposeAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.False(held.IsHeld);
        await held.DisposeAsync();
        await disposal;
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task A_handle_that_was_lost_can_be_disposed_after_its_client()
    {
        LockServiceClient client = service.NewClient();
        LockHandle held = await client.Locks.AcquireAsync("lost-late", s_short);
        service.Link.Stall();
        await Eventually.TrueAsync("it is lost", () => !held.IsHeld);
        service.Link.Resume();

        await client.DisposeAsync();
        await held.DisposeAsync();
    }

    [Fact]
    public async Task Waiter_acquires_the_lock_when_it_is_released()
    {
        await using LockServiceClient client = service.NewClient();
        LockHandle held = (await client.Locks.TryAcquireAsync("wait"))!;

        Task<LockHandle?> waiting = client.Locks.TryAcquireAsync("wait", new LockOptions { Wait = Timeout.InfiniteTimeSpan });
        await Eventually.TrueAsync("it waits", async () => (await client.Locks.GetAsync("wait")).QueueLength == 1);
        await held.DisposeAsync();

        await using LockHandle? next = await Eventually.CompletesAsync("the waiter has the lock", waiting);
        Assert.True(next!.IsHeld);
    }

    [Fact]
    public async Task Grant_that_arrives_too_late_is_requested_again()
    {
        var ttl = TimeSpan.FromSeconds(10);
        using var late = new LateResponse("/acquire", ttl * 0.55);
        await using LockServiceClient client = service.NewClient(late);

        await using LockHandle? held = await client.Locks.TryAcquireAsync(
            "late",
            new LockOptions
            {
                Ttl = ttl,
                Margin = ttl / 2,
                Wait = TimeSpan.FromSeconds(30),
            }
        );

        Assert.True(late.WasDelayed);
        Assert.NotNull(held);
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Wait_is_resent_after_nine_minutes_without_a_warning()
    {
        await using LockServiceClient holder = service.NewClient();
        LockHandle held = await holder.Locks.AcquireAsync("resent");
        using var network = new HttpMessageInvoker(DefaultHandler.Create(new LockServiceOptions()));
        int responses = 0;
        using var requests = new FakeService();
        requests.Next = async (request, cancellationToken) =>
        {
            HttpResponseMessage response = await network.SendAsync(request, cancellationToken);
            Interlocked.Increment(ref responses);
            return response;
        };
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = service.Address, Handler = requests });
        Task<LockHandle> waiting = client.Locks.AcquireAsync(
            "resent",
            new() { Wait = Timeout.InfiniteTimeSpan, Ttl = TimeSpan.FromHours(1) }
        );

        client.Clock.Advance(TimeSpan.FromMinutes(9));
        await Eventually.TrueAsync("the resent wait has a response", () => Volatile.Read(ref responses) > 1);
        await held.DisposeAsync();
        await Eventually.TrueAsync("the lock is granted", () =>
        {
            client.Clock.Advance(TimeSpan.FromSeconds(1));
            return waiting.IsCompleted;
        });

        await using LockHandle next = await waiting;
        Assert.Empty(client.Logger.Collector.GetSnapshot());
    }

    [Fact]
    public async Task Calls_reuse_their_connection_after_results_and_errors()
    {
        using var link = new Link(service.DirectAddress.Port);
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = new Uri($"http://127.0.0.1:{link.Port}") });
        LockHandle held = await client.Locks.AcquireAsync("reused");
        byte[] first = Assert.Single(link.Greetings);

        Assert.Null(await client.Locks.TryAcquireAsync("reused"));
        await held.DisposeAsync();

        Assert.Same(first, Assert.Single(link.Greetings));
    }

    [Fact]
    public async Task Leases_of_one_client_are_renewed_in_batches()
    {
        using var renewals = new SeenRenewals();
        await using var client = new FakeTimeClient(new LockServiceOptions { Url = service.Address, Handler = renewals });
        var ttl = TimeSpan.FromHours(1);
        var held = new List<LockHandle>();
        for (int i = 0; i < 20; i++)
        {
            held.Add(await client.Locks.AcquireAsync($"many:{i}", new LockOptions { Ttl = ttl }));
        }

        client.Clock.Advance(ttl / 2);
        await Eventually.TrueAsync("all are renewed", () =>
            held.TrueForAll(handle => renewals.Bodies.Any(body => body.Contains(handle.LeaseId, StringComparison.Ordinal)))
        );

        Assert.InRange(renewals.Bodies.Count, 1, 7);
        Assert.All(held, handle => Assert.True(handle.IsHeld));
        await Task.WhenAll(held.Select(handle => handle.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Partitioned_holder_is_notified_before_another_client_acquires_the_lock()
    {
        await using LockServiceClient client = service.NewClient();
        await using var other = new LockServiceClient(new LockServiceOptions { Url = service.DirectAddress });
        await using LockHandle held = await client.Locks.AcquireAsync("cut", s_short);
        bool wasLost = false;
        Task<LockHandle?> next = other.Locks.TryAcquireAsync("cut", new LockOptions { Wait = Timeout.InfiniteTimeSpan });
        Task taken = next.ContinueWith(_ => wasLost = held.Lost.IsCancellationRequested, TaskScheduler.Default);

        service.Link.Stall();
        try
        {
            await Eventually.CompletesAsync("the other one has it", taken);
        }
        finally
        {
            service.Link.Resume();
        }

        Assert.True(wasLost);
        Assert.False(held.IsHeld);
        await (await next)!.DisposeAsync();
    }

    [Fact]
    public async Task A_lock_outlives_a_restart_of_the_service()
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("lockservice-client-");
        Dictionary<string, string?> settings = new() { ["LockService:Store"] = null, ["LockService:DataDirectory"] = data.FullName };
        await using var first = new ConfiguredHost(settings);
        using var link = new Link(first.Url.Port);
        await using var client = new LockServiceClient(new LockServiceOptions { Url = new Uri($"http://127.0.0.1:{link.Port}") });
        // The TTL is long, because a restart that outlasts it would correctly lose the lock.
        await using LockHandle held = (await client.Locks.TryAcquireAsync("restart", new LockOptions { Ttl = TimeSpan.FromHours(1) }))!;

        await first.DisposeAsync();
        await using var second = new ConfiguredHost(settings);
        link.Retarget(second.Url.Port);

        LockReply state = await client.Locks.GetAsync("restart");
        Assert.True(held.IsHeld);
        Assert.Equal(held.FencingToken, Assert.Single(state.Holders).FencingToken);
        await held.DisposeAsync();
        await second.DisposeAsync();
        data.Delete(recursive: true);
    }

    [Fact]
    public async Task Cancellation_that_races_with_the_grant_leaves_the_lock_free()
    {
        await using LockServiceClient client = service.NewClient();
        LockHandle held = (await client.Locks.TryAcquireAsync("leave"))!;
        using var stop = new CancellationTokenSource();
        Task<LockHandle?> waiting = client.Locks.TryAcquireAsync("leave", new LockOptions { Wait = Timeout.InfiniteTimeSpan }, stop.Token);
        await Eventually.TrueAsync("it waits", async () => (await client.Locks.GetAsync("leave")).QueueLength == 1);

        // The cancellation races with the grant.
        Task released = held.DisposeAsync().AsTask();
        await stop.CancelAsync();

        await released;
        if (await Task.WhenAny(waiting) is { IsCompletedSuccessfully: true })
        {
            await (await waiting)!.DisposeAsync();
        }

        await Eventually.TrueAsync(
            "the lock is free",
            async () => await client.Locks.GetAsync("leave") is { Held: false, QueueLength: 0 },
            TimeSpan.FromSeconds(20)
        );
    }

    [Fact]
    public async Task Force_released_lock_is_lost()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle held = await client.Locks.AcquireAsync("broken");

        await client.Locks.ForceReleaseAsync("broken", "a test", force: true);

        await Eventually.TrueAsync("the holder is notified", () => held.Lost.IsCancellationRequested);
        Assert.Equal(TimeSpan.Zero, held.Remaining > TimeSpan.Zero ? held.Remaining : TimeSpan.Zero);
    }

    [Fact]
    public async Task One_revocation_stream_notifies_all_holders_immediately()
    {
        // The next renewal is hours away, so only the revocation stream can notify the holders.
        var day = new LockOptions { Ttl = TimeSpan.FromHours(24) };
        using var streams = new SeenStreams();
        await using LockServiceClient client = service.NewClient(streams);
        await using LockHandle kept = (await client.Locks.TryAcquireAsync("taken:kept", day))!;
        await using LockHandle one = (await client.Locks.TryAcquireAsync("taken:one", day))!;
        await using LockHandle two = (await client.Locks.TryAcquireAsync("taken:two", day))!;
        await using PermitHandle permit = (
            await client.Semaphores.TryAcquireAsync("taken:permits", new PermitOptions { Limit = 1, Ttl = day.Ttl })
        )!;

        await client.Locks.ForceReleaseAsync("taken:one", force: true);
        await Eventually.TrueAsync("the holder of one lock knows", () => one.Lost.IsCancellationRequested);
        service.Link.Cut();
        await client.Locks.ForceReleaseAsync("taken:two", force: true);
        await Eventually.TrueAsync("the holder of another lock knows, although the stream was cut", () => two.Lost.IsCancellationRequested);

        Assert.True(kept.IsHeld && permit.IsHeld);
        Assert.InRange(streams.Count, 1, 3);
    }

    [Fact]
    public async Task Events_begin_with_the_state_and_outlive_a_broken_connection()
    {
        await using LockServiceClient client = service.NewClient();
        await using IAsyncEnumerator<ServiceEvent<LockReply, LockEventReply>> events = client.Locks.WatchAsync("told").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.False(events.Current.State!.Held);

        service.Link.Cut();
        await using LockHandle? held = await client.Locks.TryAcquireAsync("told");

        while (events.Current.Change?.FencingToken != held!.FencingToken && events.Current.State?.Held != true)
        {
            Assert.True(await Eventually.CompletesAsync("there is another event", events.MoveNextAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Refused_connection_fails_as_unreachable()
    {
        await using var client = new LockServiceClient(
            new LockServiceOptions { Url = new Uri($"http://127.0.0.1:{FreePort.Next()}"), RetryTimeout = TimeSpan.FromSeconds(1) }
        );

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => client.Locks.TryAcquireAsync("away"));

        Assert.Equal(LockServiceException.Unreachable, failure.Code);
    }

    [Fact]
    public async Task Connection_reset_during_connect_is_retried()
    {
        using var reset = new ResetOnce();
        await using LockServiceClient client = service.NewClient(reset);

        await using LockHandle? held = await client.Locks.TryAcquireAsync("reset");

        Assert.NotNull(held);
    }

    /// <summary>Fails the first request with the exception that .NET throws for a reset during connect.</summary>
    private sealed class ResetOnce() : DelegatingHandler(new SocketsHttpHandler())
    {
        private int _requests;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Interlocked.Increment(ref _requests) == 1
                ? throw new SocketException((int)SocketError.NotConnected)
                : base.SendAsync(request, cancellationToken);
    }

    /// <summary>Counts the streams that are opened.</summary>
    private sealed class SeenStreams() : DelegatingHandler(new SocketsHttpHandler())
    {
        private int _count;

        internal int Count => _count;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.Headers.Accept.ToString() == "text/event-stream")
            {
                Interlocked.Increment(ref _count);
            }

            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Delays the first response to requests with the given path.</summary>
    private sealed class LateResponse(string path, TimeSpan time) : DelegatingHandler(new SocketsHttpHandler())
    {
        internal bool WasDelayed { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
            if (!WasDelayed && request.RequestUri!.AbsolutePath.EndsWith(path, StringComparison.Ordinal))
            {
                WasDelayed = true;
                await Task.Delay(time, TimeProvider.System, cancellationToken);
            }

            return response;
        }
    }

    private sealed class SeenRenewals() : DelegatingHandler(new SocketsHttpHandler())
    {
        internal System.Collections.Concurrent.ConcurrentQueue<string> Bodies { get; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath == "/v1/leases/renew")
            {
                Bodies.Enqueue(await request.Content!.ReadAsStringAsync(cancellationToken));
            }

            return await base.SendAsync(request, cancellationToken);
        }
    }
}
