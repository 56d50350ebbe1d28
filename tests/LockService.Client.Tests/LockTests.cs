using System.Net.Sockets;
using LockService.Contracts;
using LockService.Testing;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>Locks of a real service, over a network that fails.</summary>
[Collection(SharedService.Name)]
public sealed class LockTests(BrittleService service)
{
    private static readonly LockOptions s_short = new() { Ttl = TimeSpan.FromSeconds(2) };

    [Fact]
    public async Task A_lock_is_one_holders_until_it_is_disposed()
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
    public async Task Whoever_needs_a_lock_that_is_held_learns_by_whom()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle held = await client.Locks.AcquireAsync("needed");

        LockServiceException refusal = await Assert.ThrowsAsync<LockServiceException>(() => client.Locks.AcquireAsync("needed"));

        Assert.Equal(held.FencingToken, Assert.Single(Assert.IsType<LockHeldProblem>(refusal.Problem).Holders!).FencingToken);
    }

    [Fact]
    public async Task What_a_client_held_is_lost_once_the_client_has_given_it_back()
    {
        LockServiceClient client = service.NewClient();
        LockHandle held = await client.Locks.AcquireAsync("outlived");

        await client.DisposeAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.False(held.IsHeld);
        await held.DisposeAsync();
    }

    [Fact]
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
    public async Task A_waiter_gets_the_lock_when_it_is_given_back()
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
    public async Task A_holder_shares_its_lock_and_takes_it_alone_when_the_others_have_left()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockServiceClient other = service.NewClient();
        await using LockHandle held = (await client.Locks.TryAcquireAsync("converted"))!;
        long token = held.FencingToken;

        Assert.True(await held.TryConvertAsync(LockMode.Shared));
        LockHandle reader = (await other.Locks.TryAcquireAsync("converted", new LockOptions { Mode = LockMode.Shared }))!;
        Assert.False(await held.TryConvertAsync(LockMode.Exclusive));
        await reader.DisposeAsync();
        Assert.True(await held.TryConvertAsync(LockMode.Exclusive, TimeSpan.FromSeconds(20)));

        Assert.True(held.FencingToken > token);
        Assert.Equal(held.FencingToken, Assert.Single((await client.Locks.GetAsync("converted")).Holders).FencingToken);
    }

    [Fact]
    public async Task A_lock_with_a_minimum_hold_is_closed_after_its_release_unless_it_is_reopened()
    {
        await using LockServiceClient client = service.NewClient();
        var once = new LockOptions { MinHold = TimeSpan.FromDays(1) };
        LockHandle first = (await client.Locks.TryAcquireAsync("reopened", once))!;
        await first.ReopenAsync();

        LockHandle second = (await client.Locks.TryAcquireAsync("reopened", once))!;
        await second.DisposeAsync();

        Assert.False(first.IsHeld);
        Assert.Null(await client.Locks.TryAcquireAsync("reopened"));
    }

    [Fact]
    public async Task A_lock_whose_grant_comes_too_late_to_be_of_use_is_not_closed_for_its_minimum_hold()
    {
        var ttl = TimeSpan.FromSeconds(10);
        using var late = new LateAnswer("/acquire", ttl * 0.55);
        await using LockServiceClient client = service.NewClient(late);

        await using LockHandle? held = await client.Locks.TryAcquireAsync(
            "late",
            new LockOptions
            {
                MinHold = TimeSpan.FromDays(1),
                Ttl = ttl,
                Margin = ttl / 2,
                Wait = TimeSpan.FromSeconds(30),
            }
        );

        Assert.True(late.HasCome);
        Assert.NotNull(held);
    }

    [Fact]
    public async Task All_that_a_process_holds_is_renewed_in_one_request()
    {
        using var renewals = new SeenRenewals();
        await using LockServiceClient client = service.NewClient(renewals);
        var held = new List<LockHandle>();
        for (int i = 0; i < 20; i++)
        {
            held.Add((await client.Locks.TryAcquireAsync($"many:{i}", new LockOptions { Ttl = TimeSpan.FromSeconds(15) }))!);
        }

        await Eventually.TrueAsync("all are renewed", () =>
            held.TrueForAll(one => renewals.Bodies.Any(body => body.Contains(one.LeaseId, StringComparison.Ordinal)))
        );

        Assert.InRange(renewals.Bodies.Count, 1, 7);
        Assert.All(held, one => Assert.True(one.IsHeld));
    }

    [Fact]
    public async Task A_holder_that_is_cut_off_knows_it_before_anybody_else_can_have_the_lock()
    {
        await using LockServiceClient client = service.NewClient();
        await using var other = new LockServiceClient(new LockServiceOptions { Url = service.Process.Address });
        await using LockHandle held = (await client.Locks.TryAcquireAsync("cut", s_short))!;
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
        await using LockServiceClient client = service.NewClient();
        // A restart that takes longer than the lease loses the lock, and rightly so.
        await using LockHandle held = (await client.Locks.TryAcquireAsync("restart", new LockOptions { Ttl = TimeSpan.FromHours(1) }))!;

        await service.RestartAsync();

        LockReply state = await client.Locks.GetAsync("restart");
        Assert.True(held.IsHeld);
        Assert.Equal(held.FencingToken, Assert.Single(state.Holders).FencingToken);
    }

    [Fact]
    public async Task Whoever_leaves_the_line_holds_nothing_afterwards()
    {
        await using LockServiceClient client = service.NewClient();
        LockHandle held = (await client.Locks.TryAcquireAsync("leave"))!;
        using var stop = new CancellationTokenSource();
        Task<LockHandle?> waiting = client.Locks.TryAcquireAsync("leave", new LockOptions { Wait = Timeout.InfiniteTimeSpan }, stop.Token);
        await Eventually.TrueAsync("it waits", async () => (await client.Locks.GetAsync("leave")).QueueLength == 1);

        // At the same moment: it may have been granted already.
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
    public async Task A_broken_lock_is_lost()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle held = (await client.Locks.TryAcquireAsync("broken", s_short))!;

        await client.Locks.ForceReleaseAsync("broken", "a test");

        await Eventually.TrueAsync("the holder knows", () => held.Lost.IsCancellationRequested);
        Assert.Equal(TimeSpan.Zero, held.Remaining > TimeSpan.Zero ? held.Remaining : TimeSpan.Zero);
    }

    [Fact]
    public async Task Holders_hear_at_once_that_something_was_taken_from_them_through_one_stream_for_all()
    {
        // The next renewal is hours away.
        var day = new LockOptions { Ttl = TimeSpan.FromHours(24) };
        using var streams = new SeenStreams();
        await using LockServiceClient client = service.NewClient(streams);
        await using LockHandle kept = (await client.Locks.TryAcquireAsync("taken:kept", day))!;
        await using LockHandle one = (await client.Locks.TryAcquireAsync("taken:one", day))!;
        await using LockHandle several = (await client.Locks.TryAcquireAllAsync(["taken:2", "taken:3"], day))!;
        await using PermitHandle permit = (
            await client.Semaphores.TryAcquireAsync("taken:permits", new PermitOptions { Limit = 1, Ttl = day.Ttl })
        )!;

        await client.Locks.ForceReleaseAsync("taken:one");
        await Eventually.TrueAsync("the holder of one lock knows", () => one.Lost.IsCancellationRequested);
        service.Link.Cut();
        await client.Locks.ForceReleaseAsync("taken:3");
        await Eventually.TrueAsync("the holder of several locks knows, although the stream was cut", () =>
            several.Lost.IsCancellationRequested
        );

        Assert.True(kept.IsHeld && permit.IsHeld);
        Assert.InRange(streams.Count, 1, 3);
    }

    [Fact]
    public async Task Several_locks_are_held_together()
    {
        await using LockServiceClient client = service.NewClient();
        await using LockHandle? held = await client.Locks.TryAcquireAllAsync(["a:1", "a:2"]);

        Assert.Equal(["a:1", "a:2"], held!.Names);
        Assert.Null(await client.Locks.TryAcquireAllAsync(["a:2", "a:3"]));
        Assert.NotNull(await client.Locks.TryAcquireAsync("a:3"));
    }

    [Fact]
    public async Task Events_begin_with_the_state_and_outlive_a_broken_connection()
    {
        await using LockServiceClient client = service.NewClient();
        await using IAsyncEnumerator<ServiceEvent<LockReply, LockEventReply>> events = client
            .Locks.FollowAsync("told")
            .GetAsyncEnumerator();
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
    public async Task A_service_that_stays_away_is_an_exception_that_says_so()
    {
        await using var client = new LockServiceClient(
            new LockServiceOptions { Url = new Uri($"http://127.0.0.1:{FreePort.Next()}"), RetryTimeout = TimeSpan.FromSeconds(1) }
        );

        LockServiceException failure = await Assert.ThrowsAsync<LockServiceException>(() => client.Locks.TryAcquireAsync("away"));

        Assert.Equal(LockServiceException.Unreachable, failure.Code);
    }

    [Fact]
    public async Task A_connection_that_is_reset_as_soon_as_it_is_made_does_not_end_a_call()
    {
        using var reset = new ResetOnce();
        await using LockServiceClient client = service.NewClient(reset);

        await using LockHandle? held = await client.Locks.TryAcquireAsync("reset");

        Assert.NotNull(held);
    }

    /// <summary>Fails the first request as .NET does then.</summary>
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

    /// <summary>Keeps what is sent to renew leases.</summary>
    /// <summary>Holds back the first answer to such a request.</summary>
    private sealed class LateAnswer(string path, TimeSpan time) : DelegatingHandler(new SocketsHttpHandler())
    {
        internal bool HasCome { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            HttpResponseMessage answer = await base.SendAsync(request, cancellationToken);
            if (!HasCome && request.RequestUri!.AbsolutePath.EndsWith(path, StringComparison.Ordinal))
            {
                HasCome = true;
                await Task.Delay(time, TimeProvider.System, cancellationToken);
            }

            return answer;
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
