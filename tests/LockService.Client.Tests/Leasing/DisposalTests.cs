using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace LockService.Client.Tests.Leasing;

/// <summary><c>LeaseService</c> and <see cref="LeaseHandle"/> release no lease while the work under it is running.</summary>
public sealed class DisposalTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncDisposable
{
    private static readonly TimeSpan s_ttl = TimeSpan.FromHours(1);

    private readonly string _name = $"disposal-{Guid.NewGuid():n}";
    private readonly LockServiceClient _observer = service.NewClient();
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ValueTask DisposeAsync() => _observer.DisposeAsync();

    [Theory]
    [InlineData("lock")]
    [InlineData("leader")]
    [InlineData("partition")]
    [InlineData("message")]
    public async Task Work_that_disposes_the_client_keeps_its_lease_until_it_returns(string kind)
    {
        ServiceProvider services = new ServiceCollection().AddLockService(options => options.Url = service.Address).BuildServiceProvider();
        bool wasHeld = false;

        Task running = RunAsync(services.GetRequiredService<LockServiceClient>(), kind, async stop =>
        {
            await services.DisposeAsync();
            await Eventually.TrueAsync("the work is asked to stop", () => stop.IsCancellationRequested);
            wasHeld = await IsHeldAsync(kind);
            _finish.SetResult();
        });

        await Eventually.CompletesAsync("the work ends", Task.WhenAll(_finish.Task, Task.WhenAny(running)));
        Assert.True(wasHeld);
        await Eventually.TrueAsync("the lease is released", async () => !await IsHeldAsync(kind));
    }

    [Theory]
    [Trait("Category", "Integration")]
    [InlineData("handle")]
    [InlineData("message")]
    public async Task Work_that_outlasts_the_disposal_keeps_its_lease_until_it_returns(string kind)
    {
        LockServiceClient client = service.NewClient();
        Task running = RunAsync(client, kind, WorkUntilFinishedAsync);
        await Eventually.CompletesAsync("the work starts", _started.Task);

        await Eventually.CompletesAsync("the client is disposed", client.DisposeAsync().AsTask());

        Assert.True(await IsHeldAsync(kind));
        _finish.SetResult();
        await Eventually.TrueAsync("the lease is released", async () => !await IsHeldAsync(kind));
        await running;
    }

    [Fact]
    [Trait("Category", "Integration")]
    public async Task Disposal_with_a_held_handle_logs_one_warning_that_names_the_lock()
    {
        var logger = new FakeLogger<LockServiceClient>();
        var client = new LockServiceClient(new() { Url = service.Address }, logger);
        await (await client.Locks.AcquireAsync($"{_name}-released")).DisposeAsync();
        await using LockHandle held = await client.Locks.AcquireAsync(_name, new() { Ttl = s_ttl });

        await client.DisposeAsync();

        string warning = Assert.Single(logger.Collector.GetSnapshot()).Message;
        Assert.Contains($": locks/{_name}. It keeps renewing", warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_disposable_can_be_disposed_repeatedly_in_either_way(bool startsAsync)
    {
        LockServiceClient client = service.NewClient();
        object[] disposables =
        [
            await client.Locks.AcquireAsync(_name),
            await client.Semaphores.AcquireAsync(_name, new PermitOptions { Limit = 1 }),
            await client.Elections.CampaignAsync(_name, new CampaignOptions { Candidate = "me" }),
            await client.Groups.JoinAsync(_name, "me"),
            await new DistributedLockProvider(client).CreateLock($"{_name}-adapted").AcquireAsync(),
            new LockHandle(_name, 7),
            new DistributedRateLimiter(client.RateLimits, _name, new DistributedRateLimiterOptions { PermitLimit = 1, Window = s_ttl }),
            client,
            new ConfigurationBuilder().AddLockService(_name, new LockServiceOptions { Url = service.Address }).Build(),
        ];

        foreach (bool prefersAsync in new[] { startsAsync, startsAsync, !startsAsync })
        {
            foreach (object disposable in disposables)
            {
                if (disposable is IAsyncDisposable asynchronous && (prefersAsync || disposable is not IDisposable))
                {
                    await asynchronous.DisposeAsync();
                }
                else
                {
                    await Task.Run(((IDisposable)disposable).Dispose);
                }
            }
        }

        Assert.False(await IsHeldAsync("lock"));
    }

    [Fact]
    public async Task Member_that_is_disposed_leaves_only_after_its_partition_work_has_returned()
    {
        MemberHandle member = await _observer.Groups.JoinAsync(_name, "ann", new() { Ttl = s_ttl });
        Task sharing = member.ShareWorkAsync(1, async (_, stop) =>
        {
            await member.DisposeAsync();
            await WorkUntilFinishedAsync(stop);
        });
        await Eventually.CompletesAsync("the member is disposed", _started.Task);

        Assert.True(await IsHeldAsync("partition"));
        _finish.SetResult();
        await Assert.ThrowsAsync<LeaseLostException>(() => sharing);
        await Eventually.TrueAsync("the member leaves", async () => !await IsHeldAsync("partition"));
    }

    [Fact]
    public async Task Disposing_the_client_withdraws_its_waiters()
    {
        await using LockHandle held = await _observer.Locks.AcquireAsync(_name);
        LockServiceClient client = service.NewClient();
        Task waiting = client.Locks.AcquireAsync(_name, new() { Wait = Timeout.InfiniteTimeSpan });
        await Eventually.TrueAsync("it waits", async () => (await _observer.Locks.GetAsync(_name)).QueueLength == 1);

        await client.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting);
        Assert.Empty((await _observer.Locks.GetAsync(_name)).Waiters);
    }

    [Fact]
    public async Task Disposing_the_client_ends_a_watcher_whose_stream_is_open()
    {
        LockServiceClient client = service.NewClient();
        await using IAsyncEnumerator<object> events = client.Locks.WatchAsync(_name).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Task next = events.MoveNextAsync().AsTask();

        await client.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => Eventually.CompletesAsync("the watcher ends", next));
    }

    [Fact]
    public async Task While_disposal_waits_for_a_handler_other_leases_stay_held_and_no_consumer_starts()
    {
        LockServiceClient client = service.NewClient();
        LockHandle held = await client.Locks.AcquireAsync(_name, new() { Ttl = s_ttl });
        await client.Queues.EnqueueAsync(_name, 1);
        Task consuming = client.Queues.ConsumeAsync(_name, (_, _) =>
        {
            _started.SetResult();
            return _finish.Task;
        });
        await Eventually.CompletesAsync("the handler starts", _started.Task);

        Task disposing = client.DisposeAsync().AsTask();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.Queues.ConsumeAsync(_name, (_, _) => Task.CompletedTask));
        Assert.True(held.IsHeld);
        _finish.SetResult();
        await Eventually.CompletesAsync("all work ends", Task.WhenAll(consuming, disposing, held.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Disposal_gives_up_an_ack_after_ten_seconds()
    {
        using var down = new FakeService();
        down.Next = (_, cancellationToken) =>
        {
            if (down.Addresses.Count > 1)
            {
                return FakeService.HangAsync(cancellationToken);
            }

            const string Reply = """{"messages":[{"messageId":"m","leaseId":"id","body":1}]}""";
            return Task.FromResult(new HttpResponseMessage { Content = new StringContent(Reply) });
        };
        var client = new FakeTimeClient(new LockServiceOptions { Handler = down });
        using var stop = new CancellationTokenSource();
        _ = client.Queues.ConsumeAsync(_name, (_, _) => stop.CancelAsync(), new() { Lease = s_ttl, ShutdownTimeout = s_ttl }, stop.Token);
        await Eventually.TrueAsync("the ack is sent", () => down.Addresses.Count > 1);
        Task disposing = client.DisposeAsync().AsTask();

        client.Clock.Advance(TimeSpan.FromSeconds(10));

        await Eventually.CompletesAsync("the client is disposed", disposing);
        Assert.StartsWith("Could not acknowledge", client.Logger.LatestRecord.Message, StringComparison.Ordinal);
    }

    private async Task WorkUntilFinishedAsync(CancellationToken stop)
    {
        _started.SetResult();
        await Eventually.TrueAsync("the work is asked to stop", () => stop.IsCancellationRequested);
        await _finish.Task;
    }

    private async Task RunAsync(LockServiceClient client, string kind, Func<CancellationToken, Task> work)
    {
        switch (kind)
        {
            case "lock":
                await client.Locks.WithLockAsync(_name, (_, stop) => work(stop), new() { Ttl = s_ttl });
                break;
            case "leader":
                await client.Elections.RunWhileLeaderAsync(_name, (_, stop) => work(stop), new() { Ttl = s_ttl });
                break;
            case "message":
                await client.Queues.EnqueueAsync(_name, 1);
                await client.Queues.ConsumeAsync(_name, (_, stop) => work(stop), new() { Lease = s_ttl, ShutdownTimeout = TimeSpan.Zero });
                break;
            case "partition":
                await using (MemberHandle member = await client.Groups.JoinAsync(_name, "ann", new() { Ttl = s_ttl }))
                {
                    await member.ShareWorkAsync(1, (_, stop) => work(stop));
                }

                break;
            default:
                await using (LockHandle handle = await client.Locks.AcquireAsync(_name, new() { Ttl = s_ttl }))
                {
                    await work(handle.Lost);
                }

                break;
        }
    }

    private async Task<bool> IsHeldAsync(string kind) =>
        kind switch
        {
            "leader" => (await _observer.Elections.GetAsync(_name)).Leader is not null,
            "message" => (await _observer.Queues.GetAsync(_name))!.Ready == 0,
            "partition" => (await _observer.Groups.GetAsync(_name)).Members.Count == 1,
            _ => (await _observer.Locks.GetAsync(_name)).Held,
        };
}
