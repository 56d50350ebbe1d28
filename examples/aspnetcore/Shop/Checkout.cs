using LockService.Client;
using LockService.Contracts.Counters;

namespace Shop;

/// <summary>Places one order for each cart, however many requests and servers try at once.</summary>
public sealed class Checkout(LockClient locks, CounterClient counters, QueueClient queues, OrderStore store)
{
    private static readonly LockOptions s_options = new() { Wait = TimeSpan.FromSeconds(30) };

    /// <returns>The cart's order, or null if the cart was still locked when the wait ended.</returns>
    public async Task<Order?> TryPlaceOrderAsync(int cart, string email, CancellationToken cancellationToken)
    {
        await using LockHandle? handle = await locks.TryAcquireAsync($"carts/{cart}", s_options, cancellationToken);
        if (handle is null)
        {
            return null;
        }

        Order? order = store.FindForUpdate(cart, handle.FencingToken);
        if (order is null)
        {
            // Numbers are unique. A failure before the order is saved leaves a gap.
            IncrementReply number = await counters.IncrementAsync("orders", handle.Lost);
            order = new Order(cart, number.Value, email);
            store.Save(order, handle.FencingToken);
        }

        // Also for an existing order, because the earlier request may have failed just before this step.
        var once = new EnqueueOptions { DeduplicationKey = $"order-{order.Number}" };
        await queues.EnqueueAsync(OrderMail.Queue, new OrderMail(cart), once, handle.Lost);
        return order;
    }
}
