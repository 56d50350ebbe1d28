using LockService.Client;
using LockService.Contracts.Counters;
using Xunit;

namespace Shop.Tests;

public sealed class CheckoutTests
{
    [Fact]
    public async Task Request_that_stalls_and_loses_its_lock_cannot_replace_the_order()
    {
        var store = new OrderStore();
        var number = new TaskCompletionSource<IncrementReply>();
        var checkout = new Checkout(new FakeLocks(fencingToken: 7), new FakeCounters(number.Task), new UnusedQueues(), store);
        Task stalled = checkout.TryPlaceOrderAsync(cart: 1, "ada@example.com", CancellationToken.None);

        // The next holder places the order, and then the first request continues.
        store.Save(new Order(Cart: 1, Number: 42, "ada@example.com"), fencingToken: 8);
        number.SetResult(new IncrementReply("orders", Value: 41, Previous: 40));

        await Assert.ThrowsAsync<StaleTokenException>(() => stalled);
        Assert.Equal(42, store.Find(cart: 1)?.Number);
    }

    private sealed class FakeLocks(long fencingToken) : LockClient
    {
        public override Task<LockHandle?> TryAcquireAsync(string name, LockOptions? options, CancellationToken cancellationToken) =>
            Task.FromResult<LockHandle?>(new LockHandle(name, fencingToken));
    }

    private sealed class FakeCounters(Task<IncrementReply> reply) : CounterClient
    {
        public override Task<IncrementReply> IncrementAsync(string name, CancellationToken cancellationToken) => reply;
    }

    /// <summary>Any call throws <see cref="NotSupportedException"/>.</summary>
    private sealed class UnusedQueues : QueueClient;
}
