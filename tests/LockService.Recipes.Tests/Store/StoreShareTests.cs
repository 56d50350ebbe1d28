using System.Text;
using LockService.Testing;
using Xunit;

namespace LockService.Recipes.Tests;

/// <summary>One caller stores as much as it can, and the others have room all the same. The limits are those of a server with 1 MiB.</summary>
public sealed class StoreShareTests : IAsyncLifetime
{
    private static readonly byte[] s_body = Encoding.ASCII.GetBytes($"\"{new string('x', 5_000)}\"");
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

    [Theory]
    [InlineData("counters")]
    [InlineData("transactions")]
    [InlineData("messages")]
    [InlineData("queues")]
    [InlineData("configuration")]
    [InlineData("values")]
    [InlineData("keys")]
    public async Task Whoever_has_stored_his_share_stores_no_more_and_others_do(string what)
    {
        Coordination[] instances = [Start(), Start()];

        QuotaExceededException refusal = await FillAsync(instances, what);

        Assert.Equal("stored bytes of one caller", refusal.What);
        Assert.InRange(refusal.Used, refusal.Limit, refusal.Limit * 1.5);
        // Another instance knows it, too, as one that has just started would.
        await RefusedAsync("greedy", () => StoreAsync(Start(), what, int.MaxValue));
        for (int i = 0; i < 10; i++)
        {
            await AsAsync("modest", () => instances[i % 2].Counters.IncrementAsync($"modest{i}", new IncrementOptions(), default));
        }
    }

    [Fact]
    public async Task Whoever_has_his_share_can_use_and_end_what_he_has_and_gets_room_when_he_removes_it()
    {
        Coordination instance = Start();
        LockGrant lease = await AsAsync("greedy", () =>
            Instances.GrantedAsync(
                instance.Locks.AcquireAsync("held", new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromMinutes(5) }, default)
            )
        );
        await AsAsync("greedy", () => instance.Counters.IncrementAsync("old", new IncrementOptions(), default));
        await FillAsync([instance], "messages");

        Assert.Equal(2, (await AsAsync("greedy", () => instance.Counters.IncrementAsync("old", new IncrementOptions(), default))).Value);
        Assert.NotNull(await AsAsync("greedy", () => instance.Locks.RenewAsync("held", lease.LeaseId, null, Key("renew"), default)));
        Assert.True(await AsAsync("greedy", () => instance.Locks.ReleaseAsync("held", lease.LeaseId, Key("release"))));
        await AsAsync("greedy", () => instance.Queues.RemoveAsync("messages", StateCondition.None, null, default));

        await Eventually.TrueAsync("there is room", async () =>
            await TryAsync("greedy", () => StoreAsync(instance, "counters", 0)) is null
        );
    }

    [Fact]
    public async Task Whoever_has_too_many_records_can_end_what_he_has_under_keys_and_begin_nothing()
    {
        Coordination instance = Start();
        var options = new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromMinutes(5) };
        LockGrant lease = await AsAsync("greedy", () => Instances.GrantedAsync(instance.Locks.AcquireAsync("held", options, default)));
        await FillAsync([instance], "keys");

        await RefusedAsync("greedy", () => instance.Locks.AcquireAsync("another", options, default));
        Assert.True(await AsAsync("greedy", () => instance.Locks.ReleaseAsync("held", lease.LeaseId, Key("release"))));
        Assert.Equal(
            RemoveResult.Removed,
            await AsAsync("greedy", () => instance.Counters.RemoveAsync("old", StateCondition.None, Key("remove"), default))
        );
        await AsAsync("modest", () => Instances.GrantedAsync(instance.Locks.AcquireAsync("held", options, default)));
    }

    [Fact]
    public async Task Whoever_holds_his_share_of_locks_gets_no_more_and_others_do()
    {
        Coordination instance = Start();
        var options = new AcquireOptions
        {
            Owner = "me",
            Principal = "greedy",
            Ttl = TimeSpan.FromHours(1),
        };
        QuotaExceededException? refusal = null;
        int held = 0;
        for (; refusal is null; held++)
        {
            refusal = await TryAsync("greedy", () => instance.Locks.AcquireAsync($"l{held}", options, default));
        }

        Assert.Equal(("names that one caller holds", 102), (refusal.What, refusal.Limit));
        Assert.InRange(held, 102, 130);
        for (int i = 0; i < 10; i++)
        {
            await Instances.GrantedAsync(instance.Locks.AcquireAsync($"modest{i}", options with { Principal = "modest" }, default));
        }
    }

    private Coordination Start() => _instances.Start(change: options => options with { ZooKeeperMegabytes = 1 });

    private static KeyedRequest Key(string key) => new("test", key, new byte[32]);

    /// <summary>A directory for each record would take as much room as the record.</summary>
    private static KeyedRequest KeyInOneShard(int number) =>
        Enumerable
            .Range(0, int.MaxValue)
            .Select(i => Key($"{number} {i}"))
            .First(key => key.Shard.StartsWith("00", StringComparison.Ordinal));

    /// <summary>Stores things of one kind until one is refused.</summary>
    private static async Task<QuotaExceededException> FillAsync(Coordination[] instances, string what)
    {
        for (int i = 0; ; i++)
        {
            if (await TryAsync("greedy", () => StoreAsync(instances[i % instances.Length], what, i)) is { } refusal)
            {
                return refusal;
            }
        }
    }

    private static async Task StoreAsync(Coordination instance, string what, int number)
    {
        switch (what)
        {
            case "counters":
                await instance.Counters.IncrementAsync($"c{number}", new IncrementOptions(), default);
                break;
            case "transactions":
                TransactionOperation[] two =
                [
                    .. "ab".Select(c => new TransactionOperation.Increment($"{c}{number}", new IncrementOptions())),
                ];
                await instance.Transactions.RunAsync([], two, [], null, default);
                break;
            case "messages":
                await instance.Queues.EnqueueAsync("messages", [new NewMessage(s_body)], null, default);
                break;
            case "queues":
                await instance.Queues.SetAsync($"q{number}", new QueueSettings(), StateCondition.None, null, default);
                break;
            case "configuration":
                await instance.Configuration.PutAsync(
                    $"k{number}",
                    new NewConfig(s_body, "application/json", "greedy", null),
                    StateCondition.None,
                    null
                );
                break;
            case "values":
                var loader = (OnceResult.Loader)
                    await instance.Once.GetAsync($"v{number}", new AcquireOptions { Owner = "me", Ttl = TimeSpan.FromMinutes(1) }, default);
                await instance.Once.PublishAsync($"v{number}", loader.Grant.LeaseId, s_body, TimeSpan.FromHours(1), null, default);
                break;
            default:
                await instance.Counters.IncrementAsync("old", new IncrementOptions { Key = KeyInOneShard(number) }, default);
                break;
        }
    }

    private static async Task<T> AsAsync<T>(string caller, Func<Task<T>> call)
    {
        StoreAccount.Current = caller;
        return await call();
    }

    private static async Task RefusedAsync(string caller, Func<Task> call) => Assert.NotNull(await TryAsync(caller, call));

    private static async Task<QuotaExceededException?> TryAsync(string caller, Func<Task> call)
    {
        StoreAccount.Current = caller;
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
