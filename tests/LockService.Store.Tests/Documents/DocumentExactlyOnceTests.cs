using System.Text;
using LockService.Recipes.Counters;
using LockService.Recipes.Leases;
using LockService.Recipes.Preview.Configuration.Storage;
using LockService.Recipes.Preview.Once;
using LockService.Recipes.Preview.RateLimits;
using LockService.Recipes.Preview.Transactions;
using LockService.Recipes.Queues;
using LockService.Recipes.Testing;
using LockService.Store.Documents;
using LockService.Store.Requests;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Documents;

/// <summary>
/// Tests that <see cref="DocumentWriter{T, TOutcome}"/> applies every kind of write to rate limits, once values and configuration keys
/// exactly once when its request, reply or session is lost.
/// </summary>
public abstract class DocumentExactlyOnceTests(ZooKeeperFixture zookeeper, LossRunner underLosses) : IClassFixture<ZooKeeperFixture>
{
    private static readonly TakeOptions s_slow = new()
    {
        Limit = 5,
        Burst = 5,
        Window = TimeSpan.FromDays(30),
    };

    public enum Change
    {
        Take,
        Publish,
        Put,
        RollBack,
        RemoveKey,
        Transaction,
    }

    [Theory]
    [InlineData(Change.Take, false)]
    [InlineData(Change.Take, true)]
    [InlineData(Change.Publish, false)]
    [InlineData(Change.Publish, true)]
    [InlineData(Change.Put, false)]
    [InlineData(Change.Put, true)]
    [InlineData(Change.RollBack, true)]
    [InlineData(Change.RemoveKey, false)]
    [InlineData(Change.RemoveKey, true)]
    [InlineData(Change.Transaction, false)]
    [InlineData(Change.Transaction, true)]
    public Task Write_is_applied_exactly_once_despite_a_lost_request_reply_or_session(Change change, bool isKeyed) =>
        underLosses(
            async (loss, sequenceZnodeVersions) =>
            {
                await using TestInstance instance = await TestInstance.StartAsync(zookeeper, sequenceZnodeVersions: sequenceZnodeVersions);
                await using TestInstance elsewhere = await TestInstance.StartAsync(zookeeper, instance.Chroot);
                instance.Time.Start(() => true);
                elsewhere.Time.Start(() => false);
                KeyedRequest? key = isKeyed ? TestKeys.Request("k") : null;
                await instance.Counters.IncrementAsync(
                    "other",
                    new IncrementOptions { Key = TestKeys.Request("k", scope: "shard") },
                    default
                );
                await elsewhere.RateLimits.TakeAsync("a", s_slow, null, default);
                var asked = new AcquireOptions { Owner = "loader", Ttl = TimeSpan.FromMinutes(5) };
                string lease = Assert.IsType<OnceResult.Loader>(await elsewhere.Once.GetAsync("v", asked, default)).Grant.LeaseId;
                await instance.Time.EnsureSynchronizedAsync(default);
                await elsewhere.Configuration.PutAsync("c", Text("old"), StateCondition.None, null);

                Func<Task?, Task> lose = Losses.Arrange(instance, loss);
                Task<bool> call = CallAsync(instance, change, lease, key);
                await lose(null);

                Assert.True(await Eventually.CompletesAsync("the call completes", call), "the call was rejected");
                switch (change)
                {
                    case Change.Take:
                        Assert.Equal(3, (await elsewhere.RateLimits.GetAsync("a", default))!.Remaining);
                        break;
                    case Change.Publish:
                        var reader = Assert.IsType<OnceResult.Reader>(await elsewhere.Once.GetAsync("v", asked, default));
                        Assert.Equal("1", Encoding.UTF8.GetString(reader.Json.Span));
                        break;
                }

                if (change == Change.Transaction)
                {
                    Assert.Equal(1, (await elsewhere.Counters.GetAsync("t", default))!.Value);
                    Assert.Equal(1, (await elsewhere.Queues.GetAsync("q", default))!.Ready);
                }
                else if (change >= Change.Put)
                {
                    IReadOnlyList<ConfigState>? versions = await elsewhere.Configuration.ListVersionsAsync("c", default);
                    Assert.Equal(change == Change.RemoveKey ? null : [2, 1], versions?.Select(version => version.Version));
                    Assert.Equal(
                        change switch
                        {
                            Change.RemoveKey => 0,
                            Change.RollBack => 1,
                            _ => 2,
                        },
                        (await elsewhere.Direct.GetChildrenAsync("/lockservice/bodies"))!.Names.Count
                    );
                }

                if (isKeyed)
                {
                    KeyedRequest retry = TestKeys.Request("k");
                    Assert.True(await CallAsync(elsewhere, change, lease, retry), "a retry was rejected");
                    Assert.True(retry.Replayed, "a retry was applied again");
                    Assert.Equal(change is Change.Take ? 3 : 4, (await elsewhere.RateLimits.GetAsync("a", default))!.Remaining);
                }
            }
        );

    private static async Task<bool> CallAsync(TestInstance instance, Change change, string lease, KeyedRequest? key) =>
        change switch
        {
            Change.Take => (await instance.RateLimits.TakeAsync("a", s_slow, key, default)).IsAllowed,
            Change.Publish => await instance.Once.PublishAsync("v", lease, "1"u8.ToArray(), TimeSpan.FromHours(1), key, default),
            Change.Put => await instance.Configuration.PutAsync("c", Text("new"), StateCondition.None, key) is { Version: 2 },
            Change.RollBack => await instance.Configuration.RollBackAsync("c", 1, "me", StateCondition.None, key)
                is RollBackResult.Done { State.Version: 2 },
            Change.Transaction => await instance.Transactions.RunAsync(
                [new TransactionCondition.Lease(lease)],
                [
                    new TransactionOperation.Increment("t", new IncrementOptions()),
                    new TransactionOperation.Enqueue("q", [new NewMessage(TestMessages.Bodies(1)[0])]),
                    new TransactionOperation.PutConfig("c", Text("new")),
                    new TransactionOperation.Release(lease),
                ],
                [],
                key,
                default
            )
                is TransactionAnswer.Done { Succeeded: true, Results: [_, { Enqueued.Count: 1 }, ..] },
            _ => await instance.Configuration.RemoveAsync("c", StateCondition.None, key) == RemoveResult.Removed,
        };

    private static NewConfig Text(string text) => new(Encoding.UTF8.GetBytes(text), "text/plain", "me", null);

    public sealed class Sampled(ZooKeeperFixture zookeeper, ITestOutputHelper output)
        : DocumentExactlyOnceTests(zookeeper, Losses.Sample(output));

    [Trait("Category", "Long")]
    public sealed class Exhaustive(ZooKeeperFixture zookeeper) : DocumentExactlyOnceTests(zookeeper, Losses.OfEveryKindAsync);
}
