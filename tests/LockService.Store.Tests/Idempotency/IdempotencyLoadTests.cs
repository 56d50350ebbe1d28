using System.Globalization;
using LockService.Recipes.Counters;
using LockService.Recipes.Testing;
using LockService.Store.Idempotency;
using LockService.Testing;
using Xunit;

namespace LockService.Store.Tests.Idempotency;

/// <summary>
/// Tests <see cref="IdempotentRequests"/> with many keyed increments, each sent several times through two instances whose connections keep
/// breaking.
/// </summary>
public sealed class IdempotencyLoadTests(ZooKeeperFixture zookeeper, ITestOutputHelper output) : IClassFixture<ZooKeeperFixture>
{
    [Fact]
    public Task Counter_is_incremented_once_per_idempotency_key_despite_duplicates_and_faults() =>
        IncrementAsync(keys: 500, keysPerFault: 50);

    [Fact]
    [Trait("Category", "Long")]
    public Task Counter_is_incremented_once_per_idempotency_key_for_100000_keys() => IncrementAsync(keys: 100_000, keysPerFault: 2_000);

    private async Task IncrementAsync(int keys, int keysPerFault)
    {
        int seed = Seeds.Draw(output.WriteLine);
        var random = new Random(seed);
        await using TestInstance one = await TestInstance.StartAsync(zookeeper);
        await using TestInstance two = await TestInstance.StartAsync(zookeeper, one.Chroot, sequenceZnodeVersions: 100);
        TestInstance[] instances = [one, two];
        int[] sendings = [.. Enumerable.Range(0, keys).Select(_ => random.Next(2, 6))];
        int next = -1;
        int answered = 0;
        long[] values = new long[keys];

        Task done = Task.WhenAll(
            Enumerable
                .Range(0, 64)
                .Select(async worker =>
                {
                    for (int key; (key = Interlocked.Increment(ref next)) < keys; )
                    {
                        IncrementResult[] responses = await Task.WhenAll(
                            Enumerable.Range(0, sendings[key]).Select(i => SendAsync(instances[(worker + i) % 2], key))
                        );
                        Assert.Single(responses.Distinct());
                        values[key] = responses[0].Value;
                        Interlocked.Increment(ref answered);
                    }
                })
        );
        int faults = 0;
        while (!done.IsCompleted)
        {
            int before = Volatile.Read(ref answered);
            await StrikeAsync(instances[random.Next(2)], random, done);
            faults++;
            await Eventually.TrueAsync(
                "the increments continue",
                () => done.IsCompleted || Volatile.Read(ref answered) > before + keysPerFault,
                TimeSpan.FromMinutes(2)
            );
        }

        await Eventually.CompletesAsync("all calls complete", done);
        output.WriteLine($"{keys} keys, {sendings.Sum()} sendings, {faults} faults, seed {seed}");
        Assert.Equal(keys.ToString(CultureInfo.InvariantCulture), await one.TextAsync("/lockservice/counters/c"));
        Assert.Equal(Enumerable.Range(1, keys), values.Select(value => (int)value).Order());
    }

    private static async Task StrikeAsync(TestInstance victim, Random random, Task done)
    {
        Task struck = random.Next(5) switch
        {
            0 => victim.Proxy.DropNextReply(RequestKind.Multi),
            1 => victim.Proxy.CutBeforeForwarding(RequestKind.Multi),
            2 => victim.Proxy.ResetInMidReply(RequestKind.Multi),
            3 => victim.Proxy.DropNextReply(RequestKind.GetData),
            _ => victim.EndSessionAsync(),
        };
        await Eventually.CompletesAsync("the fault strikes", Task.WhenAny(struck, done));
    }

    /// <summary>Retries with the same key until there is a result, as a client does.</summary>
    private static async Task<IncrementResult> SendAsync(TestInstance instance, int key)
    {
        while (true)
        {
            try
            {
                return await instance.Counters.IncrementAsync(
                    "c",
                    new IncrementOptions { Key = TestKeys.Request($"{key}") },
                    CancellationToken.None
                );
            }
            catch (IdempotencyInProgressException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System);
            }
            catch (Exception e) when (e is StoreUnavailableException or OutcomeUnknownException)
            {
                // Retry.
            }
        }
    }
}
