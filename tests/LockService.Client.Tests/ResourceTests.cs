using System.Collections.Concurrent;
using System.Text;
using LockService.Contracts;
using LockService.Contracts.Counters;
using LockService.Contracts.Elections;
using LockService.Contracts.Preview.Groups;
using LockService.Contracts.Preview.RateLimits;
using LockService.Contracts.Queues;
using LockService.Testing;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace LockService.Client.Tests;

/// <summary>The primitives other than locks, against a real service.</summary>
public sealed class ResourceTests(ServiceFixture service) : IClassFixture<ServiceFixture>, IAsyncLifetime
{
    private readonly LockServiceClient _client = service.NewClient();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Semaphore_grants_at_most_its_limit()
    {
        var two = new PermitOptions { Limit = 2 };
        await using PermitHandle? first = await _client.Semaphores.TryAcquireAsync("gate", two);
        await using PermitHandle? second = await _client.Semaphores.TryAcquireAsync("gate", two);

        Assert.Null(await _client.Semaphores.TryAcquireAsync("gate", two));
        Assert.Equal(0, (await _client.Semaphores.GetAsync("gate"))!.Available);
    }

    [Fact]
    public async Task A_leader_proclaims_and_resigns()
    {
        await using LeadershipHandle? lead = await _client.Elections.TryCampaignAsync("chief", new CampaignOptions { Candidate = "a" });
        Task<LeadershipHandle?> second = _client.Elections.TryCampaignAsync(
            "chief",
            new CampaignOptions { Candidate = "b", Wait = Timeout.InfiniteTimeSpan }
        );
        await Eventually.TrueAsync("b is a candidate", async () => (await _client.Elections.GetAsync("chief")).Candidates.Contains("b"));

        await lead!.ProclaimAsync(new JsonText("{\"port\":7001}"u8.ToArray()));
        ElectionReply seen = await _client.Elections.GetAsync("chief");
        await lead.DisposeAsync();

        await using LeadershipHandle? next = await Eventually.CompletesAsync("b leads", second);
        Assert.Equal("{\"port\":7001}", seen.Leader!.Value.ToString());
        Assert.True(next!.Term > lead.Term);
        Assert.False(lead.IsHeld);
    }

    [Fact]
    public async Task Members_share_partitions_and_hand_them_over_without_overlap()
    {
        var working = new ConcurrentDictionary<int, string>();
        var shares = new ConcurrentDictionary<string, int>();
        bool overlap = false;
        using var stop = new CancellationTokenSource();

        async Task WorkAsync(string member, AssignedPartition one, CancellationToken end)
        {
            overlap |= !working.TryAdd(one.Partition, member);
            shares.AddOrUpdate(member, 1, (_, count) => count + 1);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            shares.AddOrUpdate(member, 0, (_, count) => count - 1);
            working.TryRemove(one.Partition, out _);
        }

        await using MemberHandle first = await _client.Groups.JoinAsync("crew", "first");
        Task one = first.ShareWorkAsync(8, (partition, end) => WorkAsync("first", partition, end), stop.Token);
        await Eventually.TrueAsync("the first one has all", () => shares.GetValueOrDefault("first") == 8);
        await using MemberHandle second = await _client.Groups.JoinAsync("crew", "second");
        Task two = second.ShareWorkAsync(8, (partition, end) => WorkAsync("second", partition, end), stop.Token);
        await Eventually.TrueAsync("they share", () => shares.GetValueOrDefault("first") == 4 && shares.GetValueOrDefault("second") == 4);
        await stop.CancelAsync();
        await Task.WhenAll(one, two);

        Assert.False(overlap);
        Assert.Empty(working);
    }

    [Fact]
    public async Task Message_is_redelivered_after_a_failure_and_acknowledged_after_a_success()
    {
        await _client.Queues.EnqueueAsync("mail", new JsonText("{\"to\":\"ada\"}"u8.ToArray()));
        var deliveries = new ConcurrentQueue<(int Count, string Body)>();
        using var stop = new CancellationTokenSource();

        Task work = _client.Queues.ConsumeAsync(
            "mail",
            (message, _) =>
            {
                deliveries.Enqueue((message.DeliveryCount, message.Body.ToString()));
                return message.DeliveryCount == 1 ? throw new InvalidOperationException("The first attempt fails.") : Task.CompletedTask;
            },
            new ConsumerOptions { Concurrency = 3, RetryDelay = TimeSpan.FromMilliseconds(50) },
            stop.Token
        );
        await Eventually.TrueAsync("the queue is empty", async () =>
            await _client.Queues.GetAsync("mail") is { Ready: 0, Delayed: 0, Leased: 0 }
        );
        await stop.CancelAsync();
        await Eventually.CompletesAsync("the worker ends", work);

        Assert.Equal([(1, "{\"to\":\"ada\"}"), (2, "{\"to\":\"ada\"}")], deliveries);
    }

    [Fact]
    public async Task Message_lease_is_extended_while_the_handler_runs()
    {
        await _client.Queues.SetAsync("long", new SetQueueRequest { MaxDeliveries = 1_000, BackoffMs = 0 });
        await _client.Queues.EnqueueAsync("long", new JsonText("1"u8.ToArray()));
        int deliveries = 0;
        var undisturbed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var stop = new CancellationTokenSource();
        var options = new ConsumerOptions { Concurrency = 2, Lease = TimeSpan.FromSeconds(1) };

        // A stall of the machine can lose so short a lease, and the next delivery then takes over. Without extensions, all would be lost.
        Task work = _client.Queues.ConsumeAsync(
            "long",
            async (_, lost) =>
            {
                int delivery = Interlocked.Increment(ref deliveries);
                await Task.Delay(options.Lease * 2.5, TimeProvider.System, lost);
                Assert.Equal(delivery, Volatile.Read(ref deliveries));
                undisturbed.TrySetResult();
            },
            options,
            stop.Token
        );

        await Eventually.CompletesAsync("a handler outlasts its first lease without a redelivery", undisturbed.Task);
        await Eventually.TrueAsync("it is done", async () => await _client.Queues.GetAsync("long") is { Ready: 0, Delayed: 0, Leased: 0 });
        await stop.CancelAsync();
        await work;
    }

    [Fact]
    public async Task Consumer_survives_an_outage_longer_than_the_retry_timeout()
    {
        var retryTimeout = TimeSpan.FromSeconds(1);
        await using var client = new LockServiceClient(new LockServiceOptions { Url = service.Address, RetryTimeout = retryTimeout });
        var handled = new TaskCompletionSource();
        using var stop = new CancellationTokenSource();
        service.Link.Refuse();

        Task work = client.Queues.ConsumeAsync(
            "patient",
            (_, _) =>
            {
                handled.TrySetResult();
                return Task.CompletedTask;
            },
            cancellationToken: stop.Token
        );
        long start = TimeProvider.System.GetTimestamp();
        await Eventually.TrueAsync("a call has given up", () => TimeProvider.System.GetElapsedTime(start) > retryTimeout * 3);
        service.Link.Admit();
        await _client.Queues.EnqueueAsync("patient", new JsonText("1"u8.ToArray()));

        await Eventually.CompletesAsync("the message is handled", handled.Task);
        await stop.CancelAsync();
        await work;
    }

    [Fact]
    public async Task Increment_whose_response_is_lost_applies_once()
    {
        for (int i = 0; i < 20; i++)
        {
            Task<IncrementReply> call = _client.Counters.IncrementAsync("lossy");
            service.Link.Cut();
            await call;
        }

        Assert.Equal(20, (await _client.Counters.GetAsync("lossy"))!.Value);
    }

    [Fact]
    public async Task Rate_limit_supports_take_give_back_and_reset()
    {
        var ten = new TakeRateLimitRequest
        {
            Limit = 10,
            WindowMs = 600_000,
            Cost = 10,
        };
        Assert.True((await _client.RateLimits.TakeAsync("calls", ten)).Allowed);
        TakeRateLimitReply refused = await _client.RateLimits.TakeAsync("calls", ten with { Cost = 1 });
        Assert.Equal((false, 0), (refused.Allowed, refused.Remaining));
        Assert.InRange(refused.RetryAfterMs, 1, 600_000);

        await _client.RateLimits.GiveBackAsync("calls", 3);
        Assert.Equal(3, (await _client.RateLimits.GetAsync("calls"))!.Remaining);
        Assert.Contains(await _client.RateLimits.ListAsync("calls").ToListAsync(), item => item.Name == "calls");

        await _client.RateLimits.ResetAsync("calls", "a test");
        Assert.Null(await _client.RateLimits.GetAsync("calls"));
    }

    [Fact]
    public async Task Unicode_names_with_slashes_need_no_escaping()
    {
        const string Name = "équipe/ключ:1/x";
        await using LockHandle? held = await _client.Locks.TryAcquireAsync(Name);
        await using (LockHandle? other = await _client.Locks.TryAcquireAsync($"{Name}/2"))
        {
            Assert.Equal(Name, (await _client.Locks.GetAsync(Name)).Name);
            Assert.Equal([Name, $"{Name}/2"], await _client.Locks.ListAsync("équipe/").Select(item => item.Name).ToListAsync());
        }

        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => _client.Counters.IncrementAsync(Name)));
        Assert.Equal(50, (await _client.Counters.GetAsync(Name))!.Value);
        await Assert.ThrowsAsync<ArgumentException>(() => _client.Counters.GetAsync("a/../b"));
    }

    [Fact]
    public async Task One_level_of_names_is_listed_like_a_folder()
    {
        foreach (string name in new[] { "level/a", "level/b/1", "level/b/2", "level/c" })
        {
            await _client.Counters.SetAsync(name, 1);
        }

        Assert.Equal(4, await _client.Counters.ListAsync("level/").CountAsync());
        Assert.Equal(
            ["level/b/", "level/a", "level/c"],
            await _client.Counters.ListAsync("level/").OneLevelAsync().Select(item => item.Prefix ?? item.Item!.Name).ToListAsync()
        );
    }

    [Fact]
    public async Task Configuration_provider_reloads_after_a_change()
    {
        await _client.Configuration.TryPutAsync("shop", Encoding.UTF8.GetBytes("""{"mail":{"host":"a","ports":[25,587]}}"""));
        await _client.Configuration.TryPutAsync("shop.banner", Encoding.UTF8.GetBytes("Hello"), contentType: "text/plain");
        IConfigurationRoot read = new ConfigurationBuilder()
            .AddLockService("shop", new LockServiceOptions { Url = service.Address })
            .Build();
        using var end = (IDisposable)read;
        Assert.Equal(("a", "587", "Hello"), (read["mail:host"], read["mail:ports:1"], read["banner"]));

        service.Link.Cut();
        await _client.Configuration.TryPutAsync("shop", Encoding.UTF8.GetBytes("""{"mail":{"host":"b"}}"""));

        await Eventually.TrueAsync("the new value is loaded", () => read["mail:host"] == "b" && read["mail:ports:1"] is null);
    }

    [Fact]
    public async Task Value_of_half_a_megabyte_round_trips()
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"text":"{{new string('x', 500_000)}}","last":7}""");

        Assert.Equal(body.Length, (await _client.Configuration.TryPutAsync("large", body))!.Size);

        Assert.Equal(body, (await _client.Configuration.GetAsync("large"))!.Bytes);
        IConfigurationRoot read = new ConfigurationBuilder()
            .AddLockService("large", new LockServiceOptions { Url = service.Address })
            .Build();
        using var end = (IDisposable)read;
        Assert.Equal(("7", 500_000), (read["last"], read["text"]!.Length));
    }

    [Fact]
    public async Task Conditional_put_requires_a_matching_ETag()
    {
        Assert.NotNull(await _client.Configuration.TryPutAsync("flag", "1"u8.ToArray(), condition: ""));
        Assert.Null(await _client.Configuration.TryPutAsync("flag", "2"u8.ToArray(), condition: ""));
        ConfigBody body = (await _client.Configuration.GetAsync("flag"))!;

        Assert.NotNull(await _client.Configuration.TryPutAsync("flag", "3"u8.ToArray(), condition: body.ETag));
        Assert.Null(await _client.Configuration.TryPutAsync("flag", "4"u8.ToArray(), condition: body.ETag));
        Assert.True(await _client.Configuration.RemoveAsync("flag"));
        Assert.Null(await _client.Configuration.GetAsync("flag"));
    }
}
