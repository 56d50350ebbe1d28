using LockService.Recipes.Queues.Storage;

namespace LockService.Recipes.Queues.Reading;

/// <summary>
/// A message with its delivery record as last read. Dequeues use this type for ready messages; expiry and administrative changes also use
/// it for messages in other states.
/// </summary>
/// <param name="Delivery">The delivery record; null if the message has never been leased or delayed.</param>
internal readonly record struct ReadyMessage(MessageName Name, VersionedDelivery? Delivery)
{
    /// <summary>Whether the message blocks the other messages of its group.</summary>
    internal bool BlocksGroup => Delivery is { Record.BlocksGroup: true };

    /// <inheritdoc cref="DeliveryRecord.IsRetry"/>
    internal bool IsRetry => Delivery is { Record.IsRetry: true };

    /// <summary>Selects the ready messages of a segment, except the retries.</summary>
    /// <param name="messages">All its messages.</param>
    /// <param name="withRecord">The messages that have a delivery record.</param>
    /// <param name="returned">The records of the messages that were listed in <see cref="QueueFolder.Returned"/>.</param>
    internal static IEnumerable<ReadyMessage> FirstDeliveries(
        IEnumerable<MessageName> messages,
        IReadOnlyCollection<MessageName> withRecord,
        IEnumerable<VersionedDelivery> returned
    )
    {
        IEnumerable<ReadyMessage> readyAgain = returned
            .Where(delivery => delivery.Record.MarkerFolder == QueueFolder.Returned)
            .Select(delivery => new ReadyMessage(delivery.Name, delivery));
        return messages.Where(name => !withRecord.Contains(name)).Select(name => new ReadyMessage(name, null)).Concat(readyAgain);
    }

    /// <summary>
    /// Whether the message's last two leases expired, so that it may be crashing its consumers. One expiry is enough if the next failure
    /// would make the message a dead letter.
    /// </summary>
    internal bool MayBePoison(QueueSettings settings) =>
        Delivery?.Record.Deliveries switch
        {
            [.., { Ended: DeliveryEnd.Expired }, { Ended: DeliveryEnd.Expired }] => true,
            [.., { Ended: DeliveryEnd.Expired }] => settings.MaxDeliveries > 0
                && Delivery.Record.DeliveryCount + 1 >= settings.MaxDeliveries,
            _ => false,
        };
}
