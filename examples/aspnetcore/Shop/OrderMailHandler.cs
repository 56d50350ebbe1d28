using LockService.Client;

namespace Shop;

public sealed record OrderMail(int Cart)
{
    public const string Queue = "order-mails";
}

/// <summary>Runs in a new scope for each message. If it throws, the message is delivered again later.</summary>
public sealed class OrderMailHandler(OrderStore store, Mailer mailer) : IQueueMessageHandler<OrderMail>
{
    public async Task HandleAsync(QueueMessage<OrderMail> message, CancellationToken cancellationToken)
    {
        Order order = store.Find(message.Body.Cart) ?? throw new RejectMessageException("The cart has no order.");

        // A message can arrive twice.
        if (!order.IsMailed)
        {
            await mailer.SendAsync(order, cancellationToken);
            store.MarkMailed(order.Cart);
        }
    }
}

/// <summary>Stands for a scoped service, such as a connection to a mail server.</summary>
public sealed class Mailer(ILogger<Mailer> logger)
{
    public Task SendAsync(Order order, CancellationToken cancellationToken)
    {
        logger.LogInformation("Mailed the confirmation of order {Number} for cart {Cart}", order.Number, order.Cart);
        return Task.CompletedTask;
    }
}
