using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>What is refused when ZooKeeper stores as much as it may, and what is not. The limits are those of a server with 1 MiB.</summary>
public sealed class StoreBudgetTests : IAsyncLifetime
{
    private static readonly AcquireOptions s_try = new() { Owner = "me", Ttl = TimeSpan.FromMinutes(5) };
    private static readonly NewMessage[] s_message = [new(Encoding.ASCII.GetBytes($"\"{new string('x', 10_000)}\""))];
    private TestServer _server = null!;
    private Instances _instances = null!;

    public async Task InitializeAsync()
    {
        _server = await TestServer.StartAnyAsync();
        _instances = Instances.On(_server);
    }

    public async Task DisposeAsync()
    {
        await _instances.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task While_there_is_no_room_what_exists_can_be_used_and_ended()
    {
        Coordination instance = Start();
        LockGrant lease = await Instances.GrantedAsync(instance.Locks.AcquireAsync("held", s_try, default));
        Task<AcquireResult> waiter = instance.Locks.AcquireAsync("held", s_try with { Wait = TimeSpan.FromMinutes(5) }, default);
        await _instances.QueueIsAsync("held", 2);
        await instance.Counters.IncrementAsync("old", new IncrementOptions(), default);
        await instance.Queues.EnqueueAsync("old", [.. Enumerable.Range(0, 3).Select(_ => new NewMessage("1"u8.ToArray()))], null, default);

        QuotaExceededException refusal = await FillAsync(instance);

        Assert.Equal(("stored bytes", 209_715), (refusal.What, refusal.Limit));
        Assert.InRange(refusal.Used, refusal.Limit - 15_000, refusal.Limit);
        await RefusedAsync(() => instance.Queues.EnqueueAsync("old", s_message, null, default));
        Assert.NotNull(await instance.Locks.RenewAsync("held", lease.LeaseId, null, Key("renew"), default));
        Assert.Equal(2, (await instance.Counters.IncrementAsync("old", new IncrementOptions(), default)).Value);
        IReadOnlyList<LeasedMessage> messages = await instance.Queues.DequeueAsync(
            "old",
            3,
            TimeSpan.Zero,
            TimeSpan.FromMinutes(1),
            null,
            default
        );
        Assert.Equal(3, messages.Count);
        Assert.Empty(await instance.Queues.ExtendAsync("old", [messages[0].LeaseId], TimeSpan.FromMinutes(2), null, default));
        Assert.Empty(await instance.Queues.NackAsync("old", [messages[0].LeaseId], TimeSpan.Zero, null, default, "It takes room."));
        Assert.Null((await instance.Queues.Messages.FindAsync("old", messages[0].MessageId, default))!.Deliveries[0].Reason);
        Assert.Empty(await instance.Queues.AckAsync("old", [messages[1].LeaseId], null, default));
        Assert.True(await instance.Locks.ReleaseAsync("held", lease.LeaseId, null));
        await Instances.GrantedAsync(waiter);
    }

    [Fact]
    public async Task While_everything_else_is_full_there_are_new_locks()
    {
        Coordination instance = Start();
        await FillAsync(instance);
        // Small things fill what large ones have left.
        int counters = 0;
        while (await TryAsync(() => instance.Counters.IncrementAsync($"c{counters}", new IncrementOptions(), default)) is null)
        {
            counters++;
        }

        for (int i = 0; i < 10; i++)
        {
            LockGrant lease = await Instances.GrantedAsync(
                instance.Locks.AcquireAsync($"new{i}", s_try with { Key = Key($"acquire{i}") }, default)
            );
            Assert.NotNull(await instance.Locks.RenewAsync($"new{i}", lease.LeaseId, null, Key($"renew{i}"), default));
            Assert.True(await instance.Locks.ReleaseAsync($"new{i}", lease.LeaseId, Key($"release{i}")));
        }

        await RefusedAsync(() => instance.Counters.IncrementAsync("another", new IncrementOptions(), default));
    }

    [Fact]
    public async Task Leases_that_were_renewed_are_not_answered_as_if_they_were_not_when_there_is_no_room_for_the_record()
    {
        Coordination instance = Start();
        LockGrant lease = await Instances.GrantedAsync(instance.Locks.AcquireAsync("held", s_try, default));
        LockGrant other = await Instances.GrantedAsync(instance.Locks.AcquireAsync("other", s_try, default));
        await FillAsync(instance);
        // Records use up the reserve.
        int renewals = 0;
        while (await TryAsync(() => instance.Locks.RenewAsync("other", other.LeaseId, null, Key($"renew{renewals}"), default)) is null)
        {
            renewals++;
        }

        Exception? renewing = await Record.ExceptionAsync(() =>
            instance.Leases.RenewAsync([lease.LeaseId], TimeSpan.FromHours(1), Key("renew"), default)
        );
        LockGrant? renewed = await instance.Locks.RenewAsync("held", lease.LeaseId, null, null, default);

        Assert.Equal(TimeSpan.FromHours(1), renewed!.Ttl);
        Assert.IsNotType<QuotaExceededException>(renewing);
    }

    [Fact]
    public async Task When_something_is_removed_there_is_room_again()
    {
        Coordination instance = Start();
        await FillAsync(instance);
        await RefusedAsync(() => instance.Queues.EnqueueAsync("new", s_message, null, default));

        await instance.Queues.RemoveAsync("full", StateCondition.None, null, default);

        await Eventually.TrueAsync("there is room", async () =>
            await TryAsync(() => instance.Queues.EnqueueAsync("new", s_message, null, default)) is null
        );
    }

    [Fact]
    public async Task Instances_share_the_room()
    {
        Coordination[] instances = [.. Enumerable.Range(0, 3).Select(_ => Start())];

        QuotaExceededException[] refusals = await Task.WhenAll(instances.Select(FillAsync));

        // Each knows what the others have stored a moment ago, but not what they are about to store.
        Assert.All(refusals, refusal => Assert.InRange(refusal.Used, refusal.Limit - 15_000, refusal.Limit + 100_000));
    }

    [Fact]
    public async Task Names_of_one_kind_are_refused_when_there_are_as_many_as_can_be_listed()
    {
        Coordination instance = Start();

        QuotaExceededException? refusal = null;
        for (int i = 0; refusal is null; i++)
        {
            refusal = await TryAsync(() => instance.Counters.IncrementAsync($"c{i}", new IncrementOptions(), default));
        }

        Assert.Equal(("names of counters", 205), (refusal.What, refusal.Limit));
        Assert.InRange(refusal.Used, 205, 260);
        Assert.Equal(2, (await instance.Counters.IncrementAsync("c0", new IncrementOptions(), default)).Value);
        await Instances.GrantedAsync(instance.Locks.AcquireAsync("another-kind", s_try, default));
    }

    [Fact]
    public async Task Limits_that_are_full_again_make_room_for_those_of_other_clients()
    {
        Coordination instance = Start();
        var quick = new TakeOptions
        {
            Limit = 10,
            Burst = 10,
            Window = TimeSpan.FromMilliseconds(100),
        };

        for (int client = 0; client < 500; client++)
        {
            await Eventually.TrueAsync($"client {client} is served", async () =>
                await TryAsync(() => instance.RateLimits.TakeAsync($"client{client}", quick, null, default)) is null
            );
        }
    }

    private static KeyedRequest Key(string key) => new("test", key, new byte[32]);

    private Coordination Start() => _instances.Start(change: options => options with { ZooKeeperMegabytes = 1 });

    /// <summary>Stores messages until one is refused.</summary>
    private static async Task<QuotaExceededException> FillAsync(Coordination instance)
    {
        while (true)
        {
            if (await TryAsync(() => instance.Queues.EnqueueAsync("full", s_message, null, default)) is { } refusal)
            {
                return refusal;
            }
        }
    }

    private static Task<QuotaExceededException> RefusedAsync<T>(Func<Task<T>> call) => Assert.ThrowsAsync<QuotaExceededException>(call);

    private static async Task<QuotaExceededException?> TryAsync<T>(Func<Task<T>> call)
    {
        try
        {
            await call();
            return null;
        }
        catch (QuotaExceededException e)
        {
            return e;
        }
    }
}
