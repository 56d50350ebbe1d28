namespace LockService.Recipes.Queues.Storage;

/// <summary>
/// The directories below a queue's <see cref="QueueTree.Backlog"/> znode, named in lower case. Each contains segments
/// (<see cref="SegmentName"/>), whose children are named after messages.
/// </summary>
internal enum QueueFolder
{
    /// <summary>The immutable messages, with header and body.</summary>
    Messages,

    /// <summary>The <see cref="DeliveryRecord"/> of each message that has been leased or delayed.</summary>
    Deliveries,

    /// <summary>An empty marker znode for each leased message.</summary>
    Leased,

    /// <summary>An empty marker znode for each message that is ready after a lease or a delay, and is not a retry.</summary>
    Returned,

    /// <summary>
    /// An empty marker znode for each retry (<see cref="DeliveryRecord.IsRetry"/>) that is ready. With a separate folder, a dequeue finds
    /// the next first delivery without reading the retries before it.
    /// </summary>
    Retryable,

    /// <summary>An empty marker znode for each delayed message that has never been delivered.</summary>
    Delayed,

    /// <summary>
    /// An empty marker znode for each message that is delayed after a delivery. Unlike a reminder for tomorrow it is unfinished work, and
    /// the separate folder finds it without reading the record of every delayed message.
    /// </summary>
    Retrying,

    /// <summary>An empty marker znode for each dead letter.</summary>
    Dead,
}
