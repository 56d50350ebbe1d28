namespace LockService.Recipes.Queues;

/// <summary>The state of a message.</summary>
public enum MessageState
{
    /// <summary>The message can be leased.</summary>
    Ready,

    /// <summary>The message is hidden until its delay elapses.</summary>
    Delayed,

    /// <summary>The message is leased to a consumer.</summary>
    Leased,

    /// <summary>The message has reached its maximum number of deliveries and is a dead letter.</summary>
    Dead,
}
