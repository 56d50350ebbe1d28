namespace LockService.Recipes.Queues;

/// <summary>How a delivery ended. An acknowledged message is deleted, so it has no history.</summary>
public enum DeliveryEnd
{
    /// <summary>The delivery has not ended: the message is still leased.</summary>
    Leased,

    /// <summary>The consumer failed to process the message.</summary>
    Failed,

    /// <summary>The consumer returned the message untried, so the delivery does not count.</summary>
    Released,

    /// <summary>The consumer made the message a dead letter.</summary>
    Rejected,

    /// <summary>The lease ended without an acknowledgement.</summary>
    Expired,
}
