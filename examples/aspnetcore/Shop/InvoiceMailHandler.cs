using LockService.Client;

namespace Shop;

public sealed record InvoiceMail(int Order)
{
    public const string Queue = "invoice-mails";
}

/// <summary>Runs in a new scope for each message. If it throws, the message is delivered again later.</summary>
public sealed class InvoiceMailHandler(InvoiceStore store, Mailer mailer) : IQueueMessageHandler<InvoiceMail>
{
    public async Task HandleAsync(QueueMessage<InvoiceMail> message, CancellationToken cancellationToken)
    {
        Invoice invoice = store.Find(message.Body.Order) ?? throw new RejectMessageException("The order has no invoice.");

        // A message can arrive twice.
        if (!invoice.IsMailed)
        {
            await mailer.SendAsync(invoice, cancellationToken);
            store.MarkMailed(invoice.Order);
        }
    }
}

/// <summary>Stands for a scoped service, such as a connection to a mail server.</summary>
public sealed class Mailer(ILogger<Mailer> logger)
{
    public Task SendAsync(Invoice invoice, CancellationToken cancellationToken)
    {
        logger.LogInformation("Mailed invoice {Number} for order {Order}", invoice.Number, invoice.Order);
        return Task.CompletedTask;
    }
}
