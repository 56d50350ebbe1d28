namespace LockService.Recipes.Queues.Storage;

/// <summary>The state of a message that has a delivery record.</summary>
internal enum DeliveryState
{
    /// <summary>The message is leased to a consumer.</summary>
    Leased,

    /// <summary>The message is ready again.</summary>
    Returned,

    /// <summary>The message is hidden until its delay elapses.</summary>
    Delayed,

    /// <summary>The message is a dead letter: it was rejected, or has reached its maximum number of deliveries.</summary>
    Dead,
}
