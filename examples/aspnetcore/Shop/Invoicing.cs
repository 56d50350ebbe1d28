using LockService.Client;
using LockService.Contracts.Counters;

namespace Shop;

/// <summary>Issues one invoice for each order, however many requests and servers try at once.</summary>
public sealed class Invoicing(LockClient locks, CounterClient counters, QueueClient queues, InvoiceStore store)
{
    private static readonly LockOptions s_options = new() { Wait = TimeSpan.FromSeconds(30) };

    /// <returns>The order's invoice, or null if the order was still locked when the wait ended.</returns>
    public async Task<Invoice?> TryIssueAsync(int order, string email, CancellationToken cancellationToken)
    {
        await using LockHandle? handle = await locks.TryAcquireAsync($"orders/{order}", s_options, cancellationToken);
        if (handle is null)
        {
            return null;
        }

        Invoice? invoice = store.FindForUpdate(order, handle.FencingToken);
        if (invoice is null)
        {
            // Numbers are unique. A failure before the invoice is saved leaves a gap.
            IncrementReply number = await counters.IncrementAsync("invoices", handle.Lost);
            invoice = new Invoice(order, number.Value, email);
            store.Save(invoice, handle.FencingToken);
        }

        // Also for an existing invoice, because the earlier request may have failed just before this step.
        var once = new EnqueueOptions { DeduplicationKey = $"invoice-{invoice.Number}" };
        await queues.EnqueueAsync(InvoiceMail.Queue, new InvoiceMail(order), once, handle.Lost);
        return invoice;
    }
}
